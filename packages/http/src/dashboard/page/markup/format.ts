/** Formats numbers and times for display. */

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const exactly = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'long' });

export function count(value: number): string {
  return whole.format(value);
}

/** Formats a rate. Rates below ten get one decimal place. */
export function rate(perSecond: number): string {
  return perSecond > 0 && perSecond < 9.95 ? perSecond.toFixed(1) : whole.format(perSecond);
}

export function percent(share: number): string {
  return share > 0 && share < 0.005 ? '<1%' : `${whole.format(share * 100)}%`;
}

/** `1 node`, `2 nodes`. */
export function many(value: number, what: string, plural = `${what}s`): string {
  return `${count(value)} ${value === 1 ? what : plural}`;
}

/** Formats a size in binary units, as the `holdfast` CLI does. */
export function bytes(value: number): string {
  if (value < 1_024) return `${whole.format(value)} B`;
  const power = Math.min(4, Math.floor(Math.log2(value) / 10));
  const size = value / 1_024 ** power;
  return `${size < 99.95 ? size.toFixed(1) : whole.format(size)} ${['', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export function millis(valueMs: number): string {
  const size = Math.abs(valueMs);
  if (size >= 10_000) return duration(valueMs);
  if (size >= 1_000) return `${(valueMs / 1_000).toFixed(1)} s`;
  return `${size >= 9.95 || size === 0 ? whole.format(valueMs) : valueMs.toFixed(1)} ms`;
}

/** Formats a duration or age in at most its two largest units. */
export function duration(valueMs: number): string {
  const ms = Math.max(0, valueMs);
  if (ms < MINUTE_MS) return `${Math.floor(ms / 1_000)} s`;
  if (ms < HOUR_MS) return `${Math.floor(ms / MINUTE_MS)} min`;
  if (ms < DAY_MS) return both(ms, HOUR_MS, 'h', MINUTE_MS, 'min');
  return both(ms, DAY_MS, 'd', HOUR_MS, 'h');
}

function both(ms: number, large: number, largeName: string, small: number, smallName: string): string {
  const rest = Math.floor((ms % large) / small);
  return `${Math.floor(ms / large)} ${largeName}${rest === 0 ? '' : ` ${rest} ${smallName}`}`;
}

/** Formats a time in the viewer's zone, with the date unless it is today. */
export function time(atMs: number, nowMs: number): string {
  const date = new Date(atMs);
  const isToday = date.toDateString() === new Date(nowMs).toDateString();
  return isToday ? clock.format(date) : `${day.format(date)} ${clock.format(date)}`;
}

/** Formats a time both in the viewer's zone and in ISO-8601, as logs print it. */
export function exactTime(atMs: number): string {
  return `${exactly.format(atMs)} = ${new Date(atMs).toISOString()}`;
}

/** `in 5 min`, `2 h ago`. The page's clock can lag behind a new session's by a moment. */
export function relative(atMs: number, nowMs: number): string {
  if (Math.abs(atMs - nowMs) < 2_000) return 'now';
  return atMs > nowMs ? `in ${duration(atMs - nowMs)}` : `${duration(nowMs - atMs)} ago`;
}
