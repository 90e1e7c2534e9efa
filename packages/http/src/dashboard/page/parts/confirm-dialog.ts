import { show } from '../markup/show.ts';
import { vnode } from '../markup/vnode.ts';

interface Confirmation {
  readonly title: string;
  readonly text: string;
  /** The label of the confirming button. */
  readonly yes: string;
}

/** Asks the user to confirm an irreversible action. Escape cancels, and Cancel has the initial focus. */
export async function confirmDialog({ title, text, yes }: Confirmation): Promise<boolean> {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  show(dialog, [
    vnode(
      'form',
      { method: 'dialog' },
      vnode('h2', { id: 'question' }, title),
      vnode('p', {}, text),
      vnode(
        'div',
        { class: 'buttons' },
        vnode('button', { value: 'no', autofocus: true }, 'Cancel'),
        vnode('button', { value: 'yes', class: 'danger' }, yes),
      ),
    ),
  ]);
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }));
  dialog.remove();
  return dialog.returnValue === 'yes';
}
