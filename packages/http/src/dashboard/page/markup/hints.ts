/** Shows an element's `data-hint` as a tooltip while it is hovered or has keyboard focus. Escape hides it. */

const GAP_PX = 6;

export function showHints(box: HTMLElement): void {
  let shown: HTMLElement | null = null;
  let dismissed: HTMLElement | null = null;
  const hide = () => {
    box.hidden = true;
  };
  const update = ({ target }: Event) => {
    const pointed = target instanceof Element ? target.closest<HTMLElement>('[data-hint]') : null;
    const anchor = pointed ?? document.querySelector<HTMLElement>('[data-hint]:focus-visible');
    if (anchor !== dismissed) dismissed = null;
    if (anchor === null || anchor === dismissed) return hide();
    shown = anchor;
    box.textContent = anchor.dataset.hint ?? '';
    box.hidden = false;
    placeBeside(anchor, box);
  };
  document.addEventListener('pointerover', update);
  document.addEventListener('focusin', update);
  document.addEventListener('focusout', hide);
  // The browser scrolls an element into view after focusing it, so the tooltip must follow.
  addEventListener('scroll', () => shown !== null && placeBeside(shown, box), { capture: true, passive: true });
  addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape') return;
    dismissed = shown;
    hide();
  });
}

function placeBeside(anchor: HTMLElement, box: HTMLElement): void {
  const { left, top, bottom, width } = anchor.getBoundingClientRect();
  const middle = left + width / 2 - box.offsetWidth / 2;
  const fitsAbove = top > box.offsetHeight + GAP_PX;
  box.style.left = `${Math.max(GAP_PX, Math.min(middle, innerWidth - box.offsetWidth - GAP_PX))}px`;
  box.style.top = `${fitsAbove ? top - box.offsetHeight - GAP_PX : bottom + GAP_PX}px`;
}
