import { show } from '../markup/show.ts';
import { vnode } from '../markup/vnode.ts';

const REASON_BYTES_MAX = 100;

interface Confirmation {
  readonly title: string;
  readonly text: string;
  /** The label of the confirming button. */
  readonly yes: string;
}

/**
 * Asks the user to confirm a deletion. Escape cancels, and Cancel has the initial focus.
 * @returns the reason that was entered, which may be empty; undefined if the user has canceled
 */
export async function confirmDeletion({ title, text, yes }: Confirmation): Promise<string | undefined> {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  let reason = '';
  const oninput = (event: Event) => {
    const field = event.target as HTMLInputElement;
    reason = field.value.trim();
    const isTooLong = new TextEncoder().encode(reason).length > REASON_BYTES_MAX;
    field.setCustomValidity(isTooLong ? `A reason has at most ${REASON_BYTES_MAX} bytes. Shorten it.` : '');
  };
  // Enter would otherwise press the first button, which cancels.
  const onkeydown = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    dialog.querySelector<HTMLElement>('button[value=yes]')?.click();
  };
  const input = vnode('input', { autocomplete: 'off', placeholder: 'Such as a ticket’s number', oninput, onkeydown });
  show(dialog, [
    vnode(
      'form',
      { method: 'dialog' },
      vnode('h2', { id: 'question' }, title),
      vnode('p', {}, text),
      vnode('label', { class: 'reason' }, 'Reason (optional, kept in the history)', input),
      vnode(
        'div',
        { class: 'buttons' },
        vnode('button', { value: 'no', autofocus: true, formnovalidate: true }, 'Cancel'),
        vnode('button', { value: 'yes', class: 'danger' }, yes),
      ),
    ),
  ]);
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }));
  dialog.remove();
  return dialog.returnValue === 'yes' ? reason : undefined;
}
