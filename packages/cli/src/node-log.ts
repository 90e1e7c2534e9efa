/** A node's log, on stderr: readable lines, or JSON lines. */
import { logLevels } from '@holdfast/base';
import { escapeUnicodeControls, printable } from './format.ts';
import type { Io, LogLevel, NodeSettings } from './io.ts';

/** Log lines are dropped while this many bytes await the reader of stderr, to bound the node's memory. */
const BACKLOG_BYTES_MAX = 1_048_576;
/** Deletions ignore the log level, because an operator needs them to explain a logout, or to restore from just before. */
const deletions: ReadonlySet<unknown> = new Set(['flushall', 'flushdb', 'delete-matching', 'delete-by-user', 'delete']);

/**
 * Whether an entry is printed at every log level. Audited actions are, but for unauthenticated callers (`local`) only
 * deletions.
 */
export function isAudited(fields: Readonly<Record<string, unknown>>): boolean {
  return fields.audit === 'action' && (fields.token !== 'local' || deletions.has(fields.action));
}

/** Returns a logger that prints messages of level `lowest` or higher, and those for which `isAudited` is true. */
export function nodeLogger(io: Pick<Io, 'stderr' | 'nowMs'>, lowest: LogLevel, json: boolean): NodeSettings['log'] {
  const from = logLevels.indexOf(lowest);
  let dropped = 0;
  const print: NodeSettings['log'] = (level, message, fields = {}) => {
    const time = new Date(io.nowMs()).toISOString();
    if (json) {
      io.stderr.write(`${escapeUnicodeControls(JSON.stringify({ ...fields, time, level, message }))}\n`);
      return;
    }
    const details = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`);
    io.stderr.write(`${time} ${level.padEnd(5)} ${printable(message + details.join(''))}\n`);
  };
  const reportDropped = (): void => {
    print('warn', 'log lines were dropped because the reader of stderr fell behind', { count: dropped });
    dropped = 0;
  };
  return (level, message, fields = {}) => {
    if (logLevels.indexOf(level) < from && !isAudited(fields)) return;
    if (dropped === 0 && (io.stderr.backlogBytes ?? 0) < BACKLOG_BYTES_MAX) print(level, message, fields);
    else if (++dropped === 1) void io.stderr.caughtUp().then(reportDropped);
  };
}
