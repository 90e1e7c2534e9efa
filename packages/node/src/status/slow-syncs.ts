import type { Logger } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import type { LogOptions } from '@holdfast/storage';

const REPORT_INTERVAL_MS = 10_000;

/** Times the log's fsync calls, and reports slow ones at a limited rate. */
export function reportingSlowSyncs(
  stopwatch: Meters['logSyncs'],
  nowMs: () => number,
  log: Logger,
): NonNullable<LogOptions['syncs']> {
  const levels: { readonly level: 'warn' | 'info'; readonly fromMs: number; quietUntilMs: number }[] = [
    { level: 'warn', fromMs: 1_000, quietUntilMs: 0 },
    { level: 'info', fromMs: 100, quietUntilMs: 0 },
  ];
  return {
    start: () => stopwatch.start(),
    stop() {
      const tookMs = Math.round(stopwatch.runningMs);
      stopwatch.stop();
      const reached = levels.find(({ fromMs }) => tookMs >= fromMs);
      if (reached === undefined || nowMs() < reached.quietUntilMs) return;
      reached.quietUntilMs = nowMs() + REPORT_INTERVAL_MS;
      log(reached.level, 'slow fsync of the log; check for other load on this disk', { tookMs });
    },
  };
}
