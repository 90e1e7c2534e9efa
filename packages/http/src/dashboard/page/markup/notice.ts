const SHOWN_MS = 4_000;
/** A long message stays until it can have been read. */
const MS_PER_CHARACTER = 70;
let timer = 0;

/** Briefly shows a status message, which screen readers announce. */
export function notice(text: string): void {
  const box = document.getElementById('notice');
  if (box === null) return;
  box.textContent = text;
  clearTimeout(timer);
  timer = setTimeout(
    () => {
      box.textContent = '';
    },
    Math.max(SHOWN_MS, text.length * MS_PER_CHARACTER),
  );
}
