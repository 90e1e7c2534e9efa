import assert from 'node:assert/strict';
import type { Client, RequestOptions } from '@holdfast/client';
import type { Operations } from '@holdfast/client/internal';
import { type Failure, formatToken, isRequestError, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

type Deletion = (caller: Operations, options: RequestOptions) => Promise<unknown>;

describe('a deletion after a write of unknown outcome', () => {
  const brief = { timeoutMs: 200 };
  let cluster: ScriptedCluster;
  let leader: Machine;
  let original: Client;
  let other: Client;

  beforeEach(async () => {
    cluster = await new ScriptedCluster().grow(3);
    leader = cluster.needLeader().machine;
    await connect();
  });

  async function connect(token?: string): Promise<void> {
    original = new ClientProcess(cluster.world, [leader], token).client;
    other = new ClientProcess(cluster.world, [cluster.followers[0]?.machine ?? assert.fail()], token).client;
    await cluster.complete(original.store('shop:s', 0, { user: 'ann' }));
  }

  const setLink = (state: 'stalled' | 'open'): void => cluster.world.network.setLink('client', leader.name, state);
  const idOf = (failure: Failure): RequestOptions =>
    failure.code === 'OUTCOME_UNKNOWN' ? { requestId: failure.requestId } : {};
  const save = (caller: Operations, options: RequestOptions): Promise<unknown> =>
    caller.store('shop:s', 1, { user: 'ann', ...options });

  async function failureOf(call: Promise<unknown>): Promise<Failure> {
    const error: unknown = await cluster.complete(call.catch((thrown: unknown) => thrown));
    assert.ok(isRequestError(error), String(error));
    return error.failure;
  }

  async function abandon(): Promise<RequestOptions> {
    setLink('stalled');
    return idOf(await failureOf(save(original, brief)));
  }

  /** A retry stands in for a delayed copy of the write, which the cluster cannot tell from it. */
  async function assertFenced(write: RequestOptions): Promise<void> {
    assert.equal((await failureOf(save(other, write))).code, 'CLIENT_EXPIRED');
    assert.equal(await cluster.complete(other.meta('shop:s')), undefined);
  }

  const deletions: Record<string, Deletion> = {
    'by ID': (caller, options) => caller.delete('shop:s', options),
    'by take': (caller, options) => caller.take('shop:s', options),
    'by regenerate': (caller, options) => caller.execute({ type: 'regenerate', id: 'shop:s', newId: 'n' }, options),
    'by user': (caller, options) => caller.execute({ type: 'delete-by-user', user: 'ann' }, options),
    'by user and prefix': (caller, options) =>
      caller.execute({ type: 'revoke-sessions', user: 'ann', prefix: 'shop:' }, options),
    'in a transaction': (caller, options) =>
      caller.execute({ type: 'txn', guards: [], thenDo: [{ type: 'delete', ids: ['shop:s'] }], elseDo: [] }, options),
    "by a login's limit": (caller, options) =>
      caller.store('shop:new', 1, { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest' }, ...options }),
  };
  for (const [name, logOut] of Object.entries(deletions)) {
    it(`${name} has no request ID and no effect until the write is fenced`, async () => {
      await abandon();
      for (let call = 0; call < 2; call++) {
        const startMs = cluster.world.scheduler.nowMs;
        assert.equal((await failureOf(logOut(original, brief))).code, 'NO_QUORUM');
        assert.ok(cluster.world.scheduler.nowMs - startMs < 1.5 * brief.timeoutMs);
      }
      cluster.heal();
      await cluster.run(2_000);
      assert.notEqual(await cluster.complete(other.meta('shop:s')), undefined);
    });

    for (const protocol of ['native', 'HTTP'])
      it(`${name} is not undone if another ${protocol} caller completes it`, async () => {
        const write = await abandon();
        let deletion = idOf(await failureOf(logOut(original, brief)));
        if (deletion.requestId === undefined) {
          // Any successful write delivers the watermark, after which the deletion is sent.
          setLink('open');
          await cluster.complete(original.store('shop:t', 1));
          setLink('stalled');
          deletion = idOf(await failureOf(logOut(original, brief)));
        }
        assert.ok(deletion.requestId);
        await cluster.complete(logOut(protocol === 'native' ? other : cluster.requester(leader), deletion));
        await assertFenced(write);
      });
  }

  it("fences the client's own write if it retries another client's request ID", async () => {
    const write = await abandon();
    setLink('open');
    await cluster.complete(original.delete('shop:s', { requestId: `${'0a'.repeat(16)}:1` }));
    await assertFenced(write);
  });

  it('fences an older write that has failed since its first attempt, and no newer one', async () => {
    const logout = { type: 'delete-by-user', user: 'ann' } as const;
    setLink('stalled');
    const calls = [save(original, brief), original.execute(logout, brief), original.store('shop:t', 1, brief)];
    await cluster.complete(Promise.allSettled(calls));
    const ids: RequestOptions[] = [];
    for (const call of calls) ids.push(idOf(await failureOf(call)));
    setLink('open');
    await cluster.complete(original.execute(logout, ids[1]));
    await assertFenced(ids[0] ?? assert.fail());
    await cluster.complete(original.store('shop:t', 1, ids[2]));
  });

  it('works under a scoped token while the disks are full', async () => {
    const token = formatToken('shop', new Uint8Array(TOKEN_SECRET_BYTES));
    const rights = { name: 'shop', role: 'app', prefix: 'shop:', db: 0, validMs: null } as const;
    const creation = { type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) } as const;
    await cluster.complete(cluster.requester(leader).execute(creation));
    await cluster.converge();
    await connect(token);
    await abandon();
    setLink('open');
    for (const { machine } of cluster.live) machine.diskHealth.isLow = true;
    await cluster.run(3_000);
    assert.equal((await failureOf(original.store('shop:c', 1))).code, 'NO_SPACE');
    assert.equal(await cluster.complete(original.delete('shop:s')), 1);
  });
});
