import { notice } from '../markup/notice.ts';
import { show } from '../markup/show.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';

const REASON_BYTES_MAX = 100;
const WAITING = 'Waiting for the cluster… Closing this does not cancel the request.';

interface Confirmation {
  readonly title: string;
  /** Names and values that say exactly what will be deleted. */
  readonly facts?: Readonly<Record<string, string>>;
  readonly text: string;
  /** The label of a checkbox that must be checked first. */
  readonly consent?: string | undefined;
  /** The label of the confirming button. */
  readonly yes: string;
  /** Deletes, and resolves to a message with the result. The reason may be empty. */
  readonly act: (reason: string) => Promise<string>;
  readonly describeFailure: (error: unknown) => string;
}

/**
 * Asks the user to confirm a deletion, and stays open until that has succeeded, so that it can be tried again. Escape and
 * leaving the page close it, and Cancel has the initial focus.
 * @returns whether a deletion was attempted
 */
export async function confirmDeletion(confirmation: Confirmation): Promise<boolean> {
  const { title, facts = {}, text, consent, yes, act, describeFailure } = confirmation;
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  let reason = '';
  let attempt: Promise<void> | undefined;
  let isBusy = false;

  const close = () => dialog.close();
  const oninput = (event: Event) => {
    const field = event.target as HTMLInputElement;
    reason = field.value.trim();
    const isTooLong = new TextEncoder().encode(reason).length > REASON_BYTES_MAX;
    field.setCustomValidity(isTooLong ? `A reason has at most ${REASON_BYTES_MAX} bytes. Shorten it.` : '');
  };
  const run = async () => {
    isBusy = true;
    draw(vnode('p', { role: 'status' }, WAITING));
    try {
      notice(await act(reason));
      close();
    } catch (error) {
      isBusy = false;
      if (dialog.open) draw(vnode('p', { class: 'refused', role: 'alert' }, describeFailure(error)));
      else notice(describeFailure(error), true);
    }
  };
  const onsubmit = (event: Event) => {
    event.preventDefault();
    if (!isBusy) attempt = run();
  };
  const draw = (outcome: Child) => {
    const rows = Object.entries(facts).flatMap(([name, value]) =>
      value === '' ? [] : [vnode('dt', {}, name), vnode('dd', {}, value)],
    );
    const input = vnode('input', { autocomplete: 'off', placeholder: 'Such as a ticket’s number', oninput });
    show(dialog, [
      vnode(
        'form',
        { onsubmit },
        vnode('h2', { id: 'question' }, title),
        rows.length > 0 && vnode('dl', { class: 'details' }, ...rows),
        vnode('p', {}, text),
        consent !== undefined &&
          vnode('label', { class: 'consent' }, vnode('input', { type: 'checkbox', required: true }), consent),
        vnode('label', { class: 'reason' }, 'Reason (optional, kept in the history)', input),
        vnode('div', {}, outcome),
        vnode(
          'div',
          { class: 'buttons' },
          button(attempt === undefined && !isBusy ? 'Cancel' : 'Close', close, { autofocus: true }),
          vnode('button', { class: 'danger', 'aria-disabled': `${isBusy}` }, yes),
        ),
      ),
    ]);
  };

  draw(null);
  document.body.append(dialog);
  dialog.showModal();
  addEventListener('popstate', close);
  await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }));
  removeEventListener('popstate', close);
  dialog.remove();
  await attempt;
  return attempt !== undefined;
}
