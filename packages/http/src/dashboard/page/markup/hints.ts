/** Shows an element's `data-hint` as a tooltip while it is hovered or has keyboard focus. Escape hides it. */

const GAP_PX = 6;

export function showHints(box: HTMLElement): void {
  let shown: HTMLElement | null = null;
  let dismissed: HTMLElement | null = null;
  const hide = () => {
    box.hidden = true;
  };
  const tell = ({ target }: Event) => {
    const pointed = target instanceof Element ? target.closest<HTMLElement>('[data-hint]') : null;
    const told = pointed ?? document.querySelector<HTMLElement>('[data-hint]:focus-visible');
    if (told !== dismissed) dismissed = null;
    if (told === null || told === dismissed) return hide();
    shown = told;
    box.textContent = told.dataset.hint ?? '';
    box.hidden = false;
    placeBeside(told, box);
  };
  document.addEventListener('pointerover', tell);
  document.addEventListener('focusin', tell);
  document.addEventListener('focusout', hide);
  // The browser scrolls an element into view after focusing it, so the tooltip must follow.
  addEventListener('scroll', () => shown !== null && placeBeside(shown, box), { capture: true, passive: true });
  addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape') return;
    dismissed = shown;
    hide();
  });
}

function placeBeside(told: HTMLElement, box: HTMLElement): void {
  const { left, top, bottom, width } = told.getBoundingClientRect();
  const middle = left + width / 2 - box.offsetWidth / 2;
  const isRoomAbove = top > box.offsetHeight + GAP_PX;
  box.style.left = `${Math.max(GAP_PX, Math.min(middle, innerWidth - box.offsetWidth - GAP_PX))}px`;
  box.style.top = `${isRoomAbove ? top - box.offsetHeight - GAP_PX : bottom + GAP_PX}px`;
}
