import { ReplyError } from '../protocol/reply.ts';

/** `allow-key-locking` is Upstash's. It permits scripts to run in parallel, so it is safe to ignore. */
const knownFlags = [
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
  'allow-key-locking',
];

/** The flags of a first line `#!lua flags=a,b`; undefined without such a line. @throws {ReplyError} */
export function flagsOf(source: Buffer): readonly string[] | undefined {
  if (source.toString('latin1', 0, 2) !== '#!') return undefined;
  const end = source.indexOf('\n');
  if (end < 0) throw new ReplyError('ERR Invalid script shebang');
  const [engine, ...options] = source.toString('utf8', 0, end).trim().split(/\s+/);
  if (engine !== '#!lua') throw new ReplyError(`ERR Unexpected engine in script shebang: ${engine}`);
  return options.flatMap((option) => {
    // Upstash's libraries name their scripts for its metrics.
    if (option.startsWith('script_name=')) return [];
    if (!option.startsWith('flags=')) throw new ReplyError(`ERR Unknown lua shebang option: ${option}`);
    const flags = option.slice('flags='.length).split(',').filter(Boolean);
    const unknown = flags.find((flag) => !knownFlags.includes(flag));
    if (unknown !== undefined) throw new ReplyError(`ERR Unexpected flag in script shebang: ${unknown}`);
    return flags;
  });
}
