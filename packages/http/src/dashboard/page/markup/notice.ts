const SHOWN_MS = 4_000;
const FAILURE_SHOWN_MS = 30_000;
/** A long message stays until it can have been read. */
const MS_PER_CHARACTER = 70;
let timer = 0;

/** Briefly shows a status message, which screen readers announce. A failure stays longer, and looks like one. */
export function notice(text: string, isFailure = false): void {
  const box = document.getElementById('notice');
  if (box === null) return;
  box.textContent = text;
  box.toggleAttribute('data-failure', isFailure);
  clearTimeout(timer);
  timer = setTimeout(
    () => {
      box.textContent = '';
    },
    Math.max(isFailure ? FAILURE_SHOWN_MS : SHOWN_MS, text.length * MS_PER_CHARACTER),
  );
}
