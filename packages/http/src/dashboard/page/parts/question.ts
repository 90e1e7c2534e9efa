import { piece } from '../markup/piece.ts';
import { show } from '../markup/show.ts';

interface Question {
  readonly title: string;
  readonly text: string;
  /** The label of the confirming button. */
  readonly yes: string;
}

/** Asks the user to confirm an irreversible action. Escape cancels, and Cancel has the initial focus. */
export async function question({ title, text, yes }: Question): Promise<boolean> {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  show(dialog, [
    piece(
      'form',
      { method: 'dialog' },
      piece('h2', { id: 'question' }, title),
      piece('p', {}, text),
      piece(
        'div',
        { class: 'buttons' },
        piece('button', { value: 'no', autofocus: true }, 'Cancel'),
        piece('button', { value: 'yes', class: 'danger' }, yes),
      ),
    ),
  ]);
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }));
  dialog.remove();
  return dialog.returnValue === 'yes';
}
