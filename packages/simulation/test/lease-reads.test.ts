import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { PREVIOUS_VERSION } from '@holdfast/sessions';
import { lua } from '../../redis/src/lua/engine.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { MachineClock } from '../src/cluster/machine-clock.ts';
import type { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { clientOn, inject, machineIn, startCluster, type TrialOptions } from './recovery-trial.ts';

const ROUND_TRIP_MS = 10;
/** The most that leases may add to the pause that a fault causes. */
const ADDED_PAUSE_MS = 350;

describe('lease reads, in virtual time,', () => {
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;
  let hasAsked: boolean;

  const send = (machine: Machine, ...args: string[]) => connectRedis(machine).send(...args);
  const holds = ({ node }: Machine): boolean => node?.replica.raft.leaseReadIndex !== undefined;

  /** Every node then has reads. */
  async function begin(options: TrialOptions = {}): Promise<void> {
    cluster = await startCluster({ leaseReads: true, roundTripMs: ROUND_TRIP_MS, ...options });
    [leader, follower] = [machineIn(cluster, 'leader'), machineIn(cluster, 'follower')];
    await cluster.complete(Promise.all(cluster.running.map(({ machine }) => send(machine, 'GET', 'first'))));
    await cluster.run(200);
  }

  /** The follower's reply, and whether it has not asked the leader since `writeUnannounced`. */
  async function read(...args: string[]): Promise<[unknown, boolean]> {
    return [await cluster.complete(send(follower, ...args)), !hasAsked];
  }

  /** Commits a write. The follower stores it, but for a while hears of no commit except in reply to a read. */
  async function writeUnannounced(...args: string[]): Promise<void> {
    const { network } = cluster.world;
    const { raft } = follower.node?.replica ?? assert.fail();
    hasAsked = false;
    network.interceptor = (messages, deliver, from, to) => {
      hasAsked ||= from === raft.id && messages.some(({ type }) => type === 'MsgReadIndex');
      const isNotice = messages.some(({ commit, entries }) => entries.length === 0 && commit > raft.commitIndex);
      if (to !== raft.id || hasAsked || !isNotice) deliver();
    };
    await cluster.complete(send(leader, ...args));
    assert.ok(raft.commitIndex < raft.lastIndex);
  }

  describe('beside a committed write that a follower has not applied,', () => {
    beforeEach(async () => {
      await begin();
      const writes = [
        ['MSET', 'text', 'v', 'weight:a', '1', 'weight:b', '2'],
        ['HSET', 'hash', 'field', 'v'],
        ['RPUSH', 'list', 'a', 'b'],
      ];
      for (const write of writes) await cluster.complete(send(leader, ...write));
      await cluster.run(100);
      await writeUnannounced('SET', 'weight:a', '3');
    });

    it('serve other keys at once, with any command', async () => {
      assert.deepEqual(await read('GET', 'text'), ['v', true]);
      assert.deepEqual(await read('MGET', 'text', 'weight:b'), [['v', '2'], true]);
      assert.deepEqual(await read('HGETALL', 'hash'), [['field', 'v'], true]);
      assert.deepEqual(await read('EVAL_RO', "return redis.call('LLEN', 'list')", '0'), [2, true]);
    });

    const conflicts: [string, string[], unknown][] = [
      ['the key', ['GET', 'weight:a'], '3'],
      ['several keys', ['MGET', 'text', 'weight:a'], ['v', '3']],
      ['a key that it does not name', ['SORT_RO', 'list', 'BY', 'weight:*'], ['b', 'a']],
      ['no key', ['DBSIZE'], 5],
    ];
    for (const [what, command, expected] of conflicts) {
      it(`ask the leader for a command that reads ${what}`, async () =>
        assert.deepEqual(await read(...command), [expected, false]));
    }

    it('count a read once although it ran twice', async () => {
      await read('MGET', 'text', 'weight:a');
      assert.match(String(await cluster.complete(send(follower, 'INFO', 'stats'))), /^keyspace_hits:2\r$/m);
      await cluster.run(3_000);
      assert.equal(leader.node?.replica.machine.get('text')?.accessCount, 1);
    });
  });

  it('run a slow script at most twice if its result under the lease is discarded', async () => {
    const [clockOf, run] = [MachineClock.prototype.of, lua.run];
    let [busyMs, runs] = [0, 0];
    mock.method(MachineClock.prototype, 'of', function (this: MachineClock, ...args: Parameters<typeof clockOf>) {
      const clock = clockOf.apply(this, args);
      return { ...clock, monotonicMs: () => clock.monotonicMs() + busyMs };
    });
    mock.method(lua, 'run', (...args: Parameters<typeof run>) => {
      [busyMs, runs] = [busyMs + 50, runs + 1];
      return run.apply(lua, args);
    });
    try {
      await begin();
      const reply = send(follower, 'EVAL_RO', 'return 1', '0');
      await cluster.run(1_000);
      assert.equal(runs, 2);
      assert.equal(await cluster.complete(reply), 1);
    } finally {
      mock.restoreAll();
    }
  });

  it('leave no ending out of the history, which depends on every key', async () => {
    await begin();
    await cluster.complete(cluster.requester(leader).store('login', {}, { user: 'ann' }));
    await writeUnannounced('DEL', 'login');
    const { items } = await cluster.complete(cluster.requester(follower).endedSessions('ann'));
    assert.equal(items.length, 1);
  });

  it("miss a key that has just expired on the leader, although the follower's time lags", async () => {
    await begin({ cleanupIntervalMs: 0 });
    const stored = await cluster.complete(cluster.requester(leader).store('short', 'v', { ttlMs: 200 }));
    const { clusterClock } = leader.node?.replica ?? assert.fail();
    await cluster.run((stored.expiresAt ?? 0) - clusterClock.nowMs() + 1);
    const reads = [send(follower, 'GET', 'short'), cluster.requester(follower).get('short')];
    assert.deepEqual(await cluster.complete(Promise.all(reads)), [null, undefined]);
  });

  it('miss a key that has expired since the last entry', async () => {
    await begin({ cleanupIntervalMs: 0 });
    await cluster.complete(send(leader, 'SET', 'short', 'v', 'PX', '300'));
    await cluster.run(400);
    assert.ok(holds(follower));
    assert.equal(await cluster.complete(send(follower, 'GET', 'short')), null);
  });

  // A node of the previous release neither knows the messages, nor waits for a follower's lease after a rollback.
  it("are only the leader's until the cluster has left the previous release's version", async () => {
    await begin({ firstVersion: PREVIOUS_VERSION });
    const types = new Set<string>();
    cluster.world.network.interceptor = (messages, deliver) => {
      for (const { type } of messages) types.add(type);
      deliver();
    };
    await cluster.run(500);
    assert.deepEqual([holds(leader), holds(follower), types.has('MsgLease')], [true, false, false]);
  });

  /** Writes one at a time through the nodes other than `victim`, and returns how long each write took. */
  async function timeWrites(victim: Machine, durationMs: number, disturb = (): void => {}): Promise<number[]> {
    const { scheduler } = cluster.world;
    const other = victim === leader ? follower : leader;
    const { client } = clientOn(cluster, other);
    const timesMs: number[] = [];
    await cluster.complete(client.store('k', 0));
    scheduler.after(cluster.world.random.clients.between(0, 100), disturb);
    for (const endMs = scheduler.nowMs + durationMs; scheduler.nowMs < endMs; await cluster.run(20)) {
      const startMs = scheduler.nowMs;
      await cluster.complete(client.store('k', 1));
      timesMs.push(scheduler.nowMs - startMs);
    }
    return timesMs;
  }

  const stall = (from: Machine, to: Machine): void => cluster.world.network.setLink(from.name, to.name, 'stalled');
  const faults: Record<string, [role: 'leader' | 'follower', disturb: () => void]> = {
    'a killed follower': ['follower', () => follower.kill()],
    'a frozen follower': ['follower', () => inject(cluster, follower, 'frozen')],
    'a follower that is cut off': ['follower', () => inject(cluster, follower, 'cut off')],
    "a follower's hung disk": ['follower', () => follower.diskHealth.hang()],
    'a follower that only sends': ['follower', () => stall(leader, follower)],
    'a follower that only receives': ['follower', () => stall(follower, leader)],
    'a killed leader': ['leader', () => leader.kill()],
    'a frozen leader': ['leader', () => inject(cluster, leader, 'frozen')],
  };
  for (const [what, [role, disturb]] of Object.entries(faults)) {
    it(`add at most ${ADDED_PAUSE_MS} ms to the pause of writes for ${what}`, async () => {
      const pausesMs: number[] = [];
      for (const leaseReads of [false, true]) {
        await begin({ leaseReads, roundTripMs: 2 });
        assert.equal(holds(follower), leaseReads);
        pausesMs.push(Math.max(...(await timeWrites(role === 'leader' ? leader : follower, 1_000, disturb))));
      }
      const [withoutMs = 0, withMs = 0] = pausesMs;
      assert.ok(withMs - withoutMs <= ADDED_PAUSE_MS, pausesMs.join(' ms, and with leases '));
    });
  }

  it('pause no write when a holder is stopped in order', async () => {
    await begin({ roundTripMs: 2 });
    const longestMs = Math.max(...(await timeWrites(follower, 1_000, () => void follower.stop())));
    assert.equal(follower.node, undefined);
    assert.ok(longestMs < 30, `${longestMs} ms`);
  });

  it('end for a follower with a slow disk, which then delays no write, and resume when it has recovered', async () => {
    await begin({ roundTripMs: 2 });
    follower.diskHealth.syncMs = () => 30;
    await timeWrites(follower, 1_000);
    const longestMs = Math.max(...(await timeWrites(follower, 1_000)));
    assert.ok(longestMs < 15 && !holds(follower), `${longestMs} ms`);
    follower.diskHealth.syncMs = undefined;
    await timeWrites(follower, 2_000);
    assert.ok(holds(follower));
  });
});
