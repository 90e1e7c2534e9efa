import assert from 'node:assert/strict';
import type { Client } from '@holdfast/client';
import { formatToken, isRequestError, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

describe("a deletion after a retry of another client's request ID", () => {
  const login = { user: 'ann', timeoutMs: 200 };
  let cluster: ScriptedCluster;
  /** The node that gets the original writes late. */
  let slow: Machine;
  let original: Client;
  let retrying: Client;

  beforeEach(async () => {
    cluster = await new ScriptedCluster().grow(3);
    slow = cluster.followers[0]?.machine ?? assert.fail();
    await connect();
  });

  async function connect(token?: string): Promise<void> {
    original = new ClientProcess(cluster.world, [slow], token).client;
    retrying = new ClientProcess(cluster.world, [cluster.needLeader().machine], token).client;
    await cluster.complete(Promise.all([original.store('shop:a', 1), retrying.store('shop:b', 1)]));
    cluster.world.network.setLink('client', slow.name, 'stalled');
  }

  async function unknown(write: Promise<unknown>): Promise<string> {
    const error: unknown = await cluster.complete(write.catch((thrown: unknown) => thrown));
    assert.ok(isRequestError(error) && error.failure.code === 'OUTCOME_UNKNOWN', String(error));
    return error.failure.requestId;
  }

  /** Stores a session by both clients under one request ID, which neither gets a result for. */
  async function abandon(id = 'shop:s'): Promise<string> {
    const requestId = await unknown(original.store(id, 1, login));
    const { name } = cluster.needLeader().machine;
    cluster.world.network.setLink('client', name, 'stalled');
    await unknown(retrying.store(id, 1, { ...login, requestId }));
    cluster.world.network.setLink('client', name, 'open');
    return requestId;
  }

  async function existsInTheEnd(id = 'shop:s'): Promise<boolean> {
    cluster.heal();
    await cluster.run(2_000);
    return (await cluster.complete(retrying.meta(id))) !== undefined;
  }

  const deletions: Record<string, () => Promise<unknown>> = {
    'by ID': () => retrying.delete('shop:s'),
    'by user': () => retrying.deleteByUser('ann'),
    'by filter': () => retrying.deleteMatching({ prefix: 'shop:s' }),
    "by a login's limit": () =>
      retrying.store('shop:new', 1, { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest' } }),
    'that is itself a retry': () => retrying.delete('shop:s', { requestId: `${'0a'.repeat(16)}:1` }),
  };
  for (const [name, logOut] of Object.entries(deletions))
    it(`${name} is not undone by a delayed copy`, async () => {
      await abandon();
      await cluster.complete(logOut());
      assert.equal(await existsInTheEnd(), false);
    });

  it('is not undone under a scoped token', async () => {
    const token = formatToken('shop', new Uint8Array(TOKEN_SECRET_BYTES));
    const rights = { name: 'shop', role: 'app', prefix: 'shop:', db: 0, validMs: null } as const;
    const creation = { type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) } as const;
    await cluster.complete(cluster.requester(slow).execute(creation));
    cluster.heal();
    await cluster.converge();
    await connect(token);
    await abandon();
    await cluster.complete(retrying.deleteByUser('ann'));
    assert.equal(await existsInTheEnd(), false);
  });

  it('works while the disks are full', async () => {
    await abandon();
    for (const { machine } of cluster.live) machine.diskHealth.isLow = true;
    await cluster.run(3_000);
    await assert.rejects(cluster.complete(retrying.store('shop:c', 1)), { code: 'NO_SPACE' });
    assert.equal(await cluster.complete(retrying.delete(['shop:s', 'shop:b'])), 1);
  });

  it('expires that request ID for native and HTTP callers, and no other ID of its client', async () => {
    const older = await unknown(original.increment('shop:older', 'n', { create: true, timeoutMs: 200 }));
    const requestId = await abandon();
    await cluster.complete(retrying.delete('shop:s'));
    assert.equal(await existsInTheEnd(), false);
    for (const caller of [original, retrying, cluster.requester(slow)])
      await assert.rejects(cluster.complete(caller.store('shop:s', 1, { requestId })), { code: 'CLIENT_EXPIRED' });
    const result = await cluster.complete(original.increment('shop:older', 'n', { create: true, requestId: older }));
    assert.equal(result?.value, 1);
  });

  it('leaves the original client its result if the write came first', async () => {
    const requestId = await abandon();
    assert.equal(await existsInTheEnd(), true);
    assert.equal(await cluster.complete(retrying.delete('shop:s')), 1);
    assert.equal((await cluster.complete(original.store('shop:s', 1, { requestId }))).user, 'ann');
    assert.equal(await existsInTheEnd(), false);
  });

  it('of another session leaves the write possible', async () => {
    await abandon();
    await cluster.complete(retrying.delete('shop:b'));
    assert.equal(await existsInTheEnd(), true);
  });

  it('waits for a retry that is pending, and keeps its place before later writes', async () => {
    const requestId = await unknown(original.store('shop:s', 1, login));
    const calls = [retrying.store('shop:s', 1, { requestId }), retrying.take('shop:s'), retrying.store('shop:s', 2)];
    const [, taken] = await cluster.complete(Promise.all(calls));
    assert.ok(taken !== undefined && 'data' in taken && taken.data === 1);
    assert.equal(await existsInTheEnd(), true);
  });
});
