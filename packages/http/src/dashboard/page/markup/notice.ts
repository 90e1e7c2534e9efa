const SHOWN_MS = 4_000;
let timer = 0;

/** Briefly shows a status message, which screen readers announce. */
export function notice(text: string): void {
  const box = document.getElementById('notice');
  if (box === null) return;
  box.textContent = text;
  clearTimeout(timer);
  timer = setTimeout(() => {
    box.textContent = '';
  }, SHOWN_MS);
}
