/**
 * Arrow key navigation inside elements with `data-arrows`. Their descendants with tooltips share one tab stop, so
 * keyboard users can reach every tooltip without tabbing through all of them.
 */

const steps: Readonly<Record<string, readonly [right: number, down: number]>> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowDown: [0, 1],
  ArrowUp: [0, -1],
};

export function moveByArrows(): void {
  addEventListener('keydown', (event) => {
    const step = steps[event.key];
    const { target } = event;
    if (step === undefined || !(target instanceof HTMLElement) || !target.matches('[data-arrows] [data-hint]')) return;
    const all = target.closest('[data-arrows]')?.querySelectorAll<HTMLElement>('[data-hint]') ?? [];
    const next = nearest(target, [...all], step);
    if (next === undefined) return;
    event.preventDefault();
    next.focus();
  });
}

/** Finds the nearest element in a direction by its rendered position, because rows wrap differently on each screen. */
function nearest(from: Element, all: readonly HTMLElement[], [right, down]: readonly [number, number]) {
  const start = middleOf(from);
  let found: { readonly element: HTMLElement; readonly distance: number } | undefined;
  for (const element of all) {
    const { x, y } = middleOf(element);
    const along = (x - start.x) * right + (y - start.y) * down;
    const aside = Math.abs((x - start.x) * down) + Math.abs((y - start.y) * right);
    // Penalize sideways distance, to stay in the same row or column.
    const distance = along + aside * 4;
    if (along > 1 && aside <= along * 4 && distance < (found?.distance ?? Number.POSITIVE_INFINITY)) {
      found = { element, distance };
    }
  }
  return found?.element;
}

function middleOf(element: Element): { readonly x: number; readonly y: number } {
  const { left, top, width, height } = element.getBoundingClientRect();
  return { x: left + width / 2, y: top + height / 2 };
}
