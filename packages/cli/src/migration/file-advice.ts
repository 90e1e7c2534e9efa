import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { isFileName } from './migration-command.ts';

/** How to import the data of a file that was given in place of a URL. Undefined if the argument names no file. */
export async function adviceForFile(path: string): Promise<string | undefined> {
  const head = await stat(path)
    .then((file) => (file.isFile() ? text(createReadStream(path, { end: 8 })) : ''))
    .catch(() => '');
  if (head.startsWith('{') || /^[^:]*\.(nd)?jsonl?$/i.test(path))
    return 'nothing loads the output of export --json; to copy a cluster, use holdfast backup create and holdfast restore';
  if (!isFileName(path) && !/^(REDIS|VALKEY)\d/.test(head)) return undefined;
  // The RDB formats of Redis and Valkey diverged after version 11, and neither reads the other's later versions.
  const redis = /^REDIS/.test(head) && Number(head.slice(5)) > 11 ? 'a Redis, not a Valkey,' : 'a Redis or Valkey';
  const [server, program] = head.startsWith('VALKEY') ? ['a Valkey', 'valkey-server'] : [redis, 'redis-server'];
  const option = /\.aof$/i.test(path) ? '--appendonly yes --appendfilename' : '--dbfilename';
  return (
    `load the file into ${server} of the release that wrote it or a later one ` +
    `(${program} --port 6390 --dir DIRECTORY ${option} NAME), then import redis://127.0.0.1:6390`
  );
}
