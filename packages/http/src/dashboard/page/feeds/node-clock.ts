/** The time by the node's clock, because the browser's clock may be wrong. */
let offsetMs = 0;

export function nodeNowMs(): number {
  return Date.now() + offsetMs;
}

export function setNodeTime(nowMs: number): void {
  offsetMs = nowMs - Date.now();
}

/** A response's `Date` header has whole seconds, so it only corrects a larger error. */
export function noteDateHeader(header: string | null): void {
  const middleMs = Date.parse(header ?? '') + 500;
  if (Math.abs(middleMs - nodeNowMs()) > 1_000) setNodeTime(middleMs);
}
