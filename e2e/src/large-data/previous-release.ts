/** Large data with a client of version 0.1.0. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Client } from '@holdfast/client';
import type { NodeProcess } from '../cluster-process.ts';
import { MEBIBYTE } from './samples.ts';

const tooLarge = { code: 'TOO_LARGE' };

export async function previousClient(clone: string, node: NodeProcess): Promise<void> {
  const url = pathToFileURL(resolve(clone, 'packages/client/dist/index.js'));
  const previous = (await import(url.href)) as { Client: typeof Client };
  await using old = new previous.Client({ nodes: [node.address] });
  await using client = new Client({ nodes: [node.address] });
  await using watch = old.watch({ prefix: 'old:' });
  await watch.begin();
  const ids = ['old:large', 'old:small', ...['a', 'b', 'c'].map((end) => 'old:'.padEnd(32_767, 'k') + end)];
  for (const id of ids) await client.store(id, id === 'old:large' ? new Uint8Array(8 * MEBIBYTE) : 1);
  await assert.rejects(old.get('old:large'), tooLarge);
  await assert.rejects(old.take('old:large'), tooLarge);
  const loaded: string[] = [];
  for await (const { id } of old.loadAll({ prefix: 'old:' }, { pageSize: 1 })) loaded.push(id);
  assert.deepEqual(loaded.sort(), ids.slice(1).sort());
  for (const id of ids) await client.delete(id);
  for (const id of [...ids, ...ids]) assert.equal((await watch.next()).value?.id, id);
  console.log('ok: client of version 0.1.0');
}
