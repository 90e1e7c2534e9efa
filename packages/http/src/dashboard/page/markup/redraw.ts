/** Redraws are coalesced for this long, because sessions may change thousands of times a second. */
const WITHIN_MS = 20;

let draw = () => {};
let isDue = false;

export function drawWith(drawAll: () => void): void {
  draw = drawAll;
}

/** Schedules one redraw for all recent changes. A hidden tab redraws too, because its title is still visible. */
export function redraw(): void {
  if (isDue) return;
  isDue = true;
  setTimeout(() => {
    isDue = false;
    draw();
  }, WITHIN_MS);
}
