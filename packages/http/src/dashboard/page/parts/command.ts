import { notice } from '../markup/notice.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';

/** A command for a terminal, ready to copy. */
export function command(text: string): Child {
  return vnode(
    'div',
    { class: 'command' },
    vnode('code', { tabindex: 0 }, text),
    button('Copy', (event) => copy(event, text), { 'aria-label': `Copy: ${text}` }),
  );
}

async function copy({ currentTarget }: Event, text: string): Promise<void> {
  const code = (currentTarget as Element).previousElementSibling;
  try {
    await navigator.clipboard.writeText(text);
    notice('Copied to the clipboard.');
  } catch {
    // The browser may deny clipboard access. Select the text instead, so that the user can press Ctrl-C.
    if (code !== null) getSelection()?.selectAllChildren(code);
    notice('Command selected. Press Ctrl-C to copy it.');
  }
}
