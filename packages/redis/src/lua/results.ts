/** Converts a script's result or error from the flat list that `prelude.ts` produces to a reply. */
import { parseDouble } from '../protocol/doubles.ts';
import { DoubleReply, MapReply, type Reply, ReplyError, Resp3Reply, SetReply, Status } from '../protocol/reply.ts';

export function replyOf(items: readonly (Buffer | bigint)[], interrupt: () => void): Reply {
  let at = 0;
  const next = (): Reply => {
    if (at % 1_024 === 1_022) interrupt();
    const kind = String.fromCharCode(Number(items[at++]));
    const value = items[at++] ?? 0n;
    if (kind === '$' || kind === ':') return value;
    if (kind === '_') return null;
    if (typeof value !== 'bigint') return textReply(kind, value);
    if (kind === '#') return new Resp3Reply(Buffer.from(value === 1n ? '#t' : '#f'), value);
    const list: Reply[] = [];
    for (let left = Number(value); left > 0; left -= 1) list.push(next());
    if (kind === '*') return list;
    return kind === '%' ? new MapReply(list) : new SetReply(list);
  };
  return next();
}

function textReply(kind: string, value: Buffer): Reply {
  if (kind === '=')
    return new Resp3Reply(Buffer.concat([Buffer.from(`=${value.length}\r\n`), value]), value.subarray(4));
  const double = kind === ',' ? parseDouble(value) : undefined;
  if (double !== undefined) return new DoubleReply(double);
  const line = lineOf(value);
  if (kind === '+') return new Status(line);
  return kind === '-' ? new ReplyError(line) : new Resp3Reply(Buffer.from(kind + line), line);
}

function lineOf(bytes: Buffer): string {
  for (let at = 0; at < bytes.length; at += 1) if (bytes[at] === 0x0d || bytes[at] === 0x0a) bytes[at] = 0x20;
  return bytes.toString();
}

/**
 * @param line the script line that failed. It is empty if the error came from a tail call such as `return
 *   redis.call(...)`, because Lua has then dropped the script's stack frame.
 */
export function errorOf(message: Buffer, line: string, source: Buffer, sha: string): ReplyError {
  const position = `user_script:${line || tailCallLine(source)}`;
  return new ReplyError(
    `${lineOf(message).replace(/^ERR prelude:\d+/, `ERR ${position}`)} script: ${sha}, on @${position}.`,
  );
}

/**
 * Guesses the line of a failed tail call by searching the source for `return f(`. Returns `?` unless exactly one line
 * matches.
 * @param name narrows the search to calls of this function
 */
export function tailCallLine(source: Buffer, name = ''): string {
  const lines = source.toString('latin1').split('\n');
  const calls = lines.flatMap((text, index) => (/\breturn\s+[\w.:]+\s*\(/.test(text) ? [index + 1] : []));
  const named = calls.filter((line) => lines[line - 1]?.includes(`${name}(`));
  const candidates = named.length > 0 ? named : calls;
  return candidates.length === 1 ? String(candidates[0]) : '?';
}
