/** Durations (`500ms 30s 15m 12h 7d`) and sizes as people write them. */

export const durationUnits = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** The largest unit that leaves no remainder: 90,000 is `90s`, 3,600,000 is `1h`. */
export function formatDuration(durationMs: number): string {
  for (const unit of ['d', 'h', 'm', 's'] as const) {
    if (durationMs >= durationUnits[unit] && durationMs % durationUnits[unit] === 0) {
      return `${durationMs / durationUnits[unit]}${unit}`;
    }
  }
  return `${durationMs}ms`;
}

/** Formats a size for people, such as `512 B` or `1.5 KiB`. */
export function formatBytes(sizeBytes: number): string {
  if (sizeBytes < 1024) return `${sizeBytes} B`;
  let size = sizeBytes / 1024;
  let unit = 'KiB';
  for (const next of ['MiB', 'GiB', 'TiB']) {
    if (size < 1024) break;
    size /= 1024;
    unit = next;
  }
  return `${size.toFixed(1)} ${unit}`;
}

/** ISO-8601 in UTC with milliseconds; null stays null. */
export function formatTime(timeMs: number): string;
export function formatTime(timeMs: number | null): string | null;
export function formatTime(timeMs: number | null): string | null {
  return timeMs === null ? null : new Date(timeMs).toISOString();
}
