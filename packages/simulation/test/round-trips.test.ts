import assert from 'node:assert/strict';
import { encodeValue, saveCommand, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { withRequester } from '../src/redis/simulated-target.ts';

const ROUND_TRIP_MS = 20;
const KEYS = 20;

describe('writes in virtual time, with members 20 ms apart,', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;

  const redis = async (...args: string[]): Promise<void> => {
    const reply = await connectRedis(leader).send(...args);
    assert.ok(reply && !(reply instanceof Error), `${args[0]} returned ${reply}`);
  };
  const store = (id: string, machine = leader) =>
    withRequester(machine, (requester) => requester.execute(storeCommand(id, encodeValue({ n: 0 }), {})));
  const save = (id: string) =>
    withRequester(leader, (requester) =>
      requester.execute(saveCommand(id, leader.node?.replica.machine.revision ?? 0, { set: { n: 1 } }, {})),
    );
  const writes: Readonly<Record<string, (key: number) => Promise<unknown>>> = {
    SET: (key) => redis('SET', `set:${key}`, 'v', 'EX', '600'),
    EXPIRE: (key) => redis('EXPIRE', `expire:${key}`, '600'),
    GETEX: (key) => redis('GETEX', `getex:${key}`, 'EX', '600'),
    HSET: (key) => redis('HSET', `hash:${key}`, `f${cluster.world.scheduler.nowMs}`, 'v'),
    store: (key) => store(`store:${key}`),
    save: (key) => save(`save:${key}`),
  };

  before(async () => {
    cluster = await VirtualCluster.start();
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
    const created = Array.from({ length: KEYS }, (_, key) => [
      redis('MSET', `expire:${key}`, 'v', `getex:${key}`, 'v'),
      store(`save:${key}`),
    ]);
    await cluster.complete(Promise.all(created.flat()));
    const { network } = cluster.world;
    network.conditions = { ...network.conditions, delayMsMin: ROUND_TRIP_MS / 2, delayMsMax: ROUND_TRIP_MS / 2 };
  });

  /** Starts a write every 5 ms, of each kind in turn, and returns the most round trips that each kind took. */
  async function slowestOf(kinds: typeof writes, count: number): Promise<Record<string, number>> {
    const { scheduler } = cluster.world;
    const slowest: Record<string, number> = {};
    const running: Promise<unknown>[] = [];
    for (let key = 0; key < count; key += 1) {
      for (const [name, write] of Object.entries(kinds)) {
        const startMs = scheduler.nowMs;
        const record = (): void => {
          slowest[name] = Math.max(slowest[name] ?? 0, (scheduler.nowMs - startMs) / ROUND_TRIP_MS);
        };
        running.push(write(key % KEYS).then(record));
        await cluster.run(5);
      }
    }
    await cluster.complete(Promise.all(running));
    return slowest;
  }

  for (const [name, write] of Object.entries(writes)) {
    it(`take one round trip in a steady stream of ${name}`, async () => {
      const { [name]: roundTrips = 0 } = await slowestOf({ [name]: write }, 30);
      assert.ok(roundTrips >= 1 && roundTrips <= 1.3, `${roundTrips} round trips`);
    });
  }

  it('take one round trip in a mix of all these', async () => {
    const slowest = await slowestOf(writes, 8);
    assert.ok(Math.max(...Object.values(slowest)) <= 1.3, JSON.stringify(slowest));
  });

  it('take one round trip beside a hot counter, which stays exact', async () => {
    await cluster.complete(redis('SET', 'hot', '0'));
    const slowest = await slowestOf({ INCR: () => redis('INCR', 'hot'), HSET: writes.HSET ?? assert.fail() }, 30);
    assert.ok((slowest.HSET ?? 2) <= 1.3 && (slowest.INCR ?? 3) <= 2.3, JSON.stringify(slowest));
    assert.equal(await cluster.complete(connectRedis(leader).send('GET', 'hot')), '30');
  });

  it('count their reads once, even if a conflict makes the leader execute them again', async () => {
    const send = (...args: string[]) => connectRedis(leader).send(...args);
    const hits = async () =>
      Number(/keyspace_hits:(\d+)/.exec(`${await cluster.complete(send('INFO', 'stats'))}`)?.[1]);
    const script = "redis.call('GET', 'read') return redis.call('INCR', 'written')";
    await cluster.complete(send('EVAL', "return redis.call('SET', 'read', 'v')", '0'));
    await cluster.run(500);
    const hitsBefore = await hits();
    const pending = send('SET', 'written', '10');
    await cluster.run(5);
    assert.deepEqual(await cluster.complete(Promise.all([pending, send('EVAL', script, '0')])), ['OK', 11]);
    await cluster.run(2_000);
    assert.deepEqual([leader.node?.replica.machine.get('read')?.accessCount, (await hits()) - hitsBefore], [1, 1]);
  });

  it('take two round trips through a follower, which learns of their commit at once', async () => {
    const { store: roundTrips = 0 } = await slowestOf({ store: (key) => store(`store:${key}`, follower) }, 1);
    assert.ok(roundTrips >= 2 && roundTrips <= 2.2, `${roundTrips} round trips`);
  });

  it('are applied on idle followers within 5 ms of the earliest possible moment', async () => {
    await cluster.complete(store('last'));
    await cluster.run(ROUND_TRIP_MS / 2 + 5.5);
    assert.notEqual(follower.node?.replica.machine.get('last'), undefined);
  });
});
