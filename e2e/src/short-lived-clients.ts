/** Clients that write once or twice and leave, through the followers of a real cluster. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import { inParallel, until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from './cluster-process.ts';
import { print } from './stress-tests/output.ts';

const atOnce = 32;
const takes = 30;
const takeBytes = 3_000_000;
const longCallerWrites = 200;
const timeoutMs = 60_000;
const increment = { type: 'increment', id: 'counter', field: 'n', create: true };

interface Write {
  readonly path: string;
  readonly body?: string;
  readonly requestId: string;
}

/**
 * Every write has its own request id and is sent twice, with the leader killed in between.
 * @throws {AssertionError} if a write is refused or applied twice
 */
export async function serveShortLivedClients(count: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3, ['--http', '127.0.0.1:0']);
  await using observer = new Client({ nodes: cluster.addresses, timeoutMs });
  const leader = await until('a leader', () => cluster.leader());
  const followers = cluster.nodes.filter((node) => node !== leader);
  const origins = await Promise.all(followers.map((node) => node.httpOrigin()));
  const send = async ({ path, body, requestId }: Write, via: number) => {
    const url = new URL(`/v1/${path}?timeoutMs=${timeoutMs}&requestId=${requestId}`, origins[via % 2]);
    const response = await fetch(url, { method: 'POST', ...(body && { body }) });
    return { status: response.status, text: await response.text() };
  };
  const newCaller = () => `${randomBytes(16).toString('hex')}:${Date.now()}`;
  const txnOf = (operations: number, requestId: string): Write => {
    return { path: 'txn', body: `{"then":${JSON.stringify(Array(operations).fill(increment))}}`, requestId };
  };
  const succeed = async (write: Write, via: number): Promise<string> => {
    const { status, text } = await send(write, via);
    assert.equal(status, 200, text);
    return text;
  };

  const longCaller = newCaller();
  const writes = Array.from({ length: longCallerWrites }, (_, i) => txnOf(10, `${longCaller}:${i + 1}`));
  const replies: string[] = [];
  for (const [i, write] of writes.entries()) replies.push(await succeed(write, i));

  const taken: Write[] = [];
  for (let i = 0; i < takes; i += 1) {
    await observer.store(`large-${i}`, 'x'.repeat(takeBytes));
    const take = { path: `sessions/large-${i}/take`, requestId: `${newCaller()}:1` };
    await succeed(take, i);
    await observer.store(`large-${i}`, 'stored again');
    taken.push(take);
  }

  await inParallel(count, atOnce, async (i) => {
    const write = txnOf(1, `${newCaller()}:1`);
    writes[longCallerWrites + i] = write;
    replies[longCallerWrites + i] = await succeed(write, i);
  });
  const nativeIds = Array.from({ length: Math.ceil(count / 4) }, () => `${newCaller()}:1`);
  const incrementNatively = async (i: number): Promise<void> => {
    await using client = new Client({ nodes: [followers[i % 2]?.address ?? ''], timeoutMs });
    await client.increment('counter', 'n', { requestId: nativeIds[i] ?? '' });
  };
  await inParallel(nativeIds.length, atOnce, incrementNatively);

  await leader.kill();
  await until('a new leader', async () => ![undefined, leader].includes(await cluster.leader()));
  await inParallel(writes.length, atOnce, async (i) =>
    assert.equal(await succeed(writes[i] as Write, i + 1), replies[i]),
  );
  await inParallel(nativeIds.length, atOnce, incrementNatively);
  let droppedReplies = 0;
  for (const [i, take] of taken.entries()) {
    const { status, text } = await send(take, i + 1);
    if (status === 410 && text.includes('RESULT_DROPPED')) droppedReplies += 1;
    else assert.ok(status === 200 && text.length > takeBytes, text.slice(0, 200));
    assert.equal((await observer.get(`large-${i}`))?.data, 'stored again');
  }
  assert.ok(droppedReplies > 0, 'the large replies did not reach the limit');
  assert.deepEqual((await observer.get('counter'))?.data, { n: 10 * longCallerWrites + count + nativeIds.length });
  print(
    `three nodes: ${1 + takes + count} HTTP callers and ${nativeIds.length} native clients wrote through followers`,
  );
  print(`all retried after the leader was killed: none applied twice, ${droppedReplies} large replies dropped`);
}
