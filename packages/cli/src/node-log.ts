/** A node's log, on stderr: readable lines, or JSON lines. */
import { logLevels } from '@holdfast/base';
import { printable } from './format.ts';
import type { Io, LogLevel, NodeSettings } from './io.ts';

/** Prints what is at least as severe as `lowest`, and every action that was authorized by a token. */
export function nodeLogger(io: Io, lowest: LogLevel, json: boolean): NodeSettings['log'] {
  const from = logLevels.indexOf(lowest);
  return (level, message, fields = {}) => {
    const isAudited = fields.audit === 'action' && fields.token !== 'local';
    if (logLevels.indexOf(level) < from && !isAudited) return;
    const time = new Date(io.nowMs()).toISOString();
    if (json) {
      io.stderr.write(`${JSON.stringify({ ...fields, time, level, message })}\n`);
      return;
    }
    const details = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`);
    io.stderr.write(`${time} ${level.padEnd(5)} ${printable(message + details.join(''))}\n`);
  };
}
