import assert from 'node:assert/strict';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
const TTL_MS = 30 * MINUTE_MS;
/** Longer than a leader needs to record a step. */
const RECORDED_MS = 15_000;

describe('clocks that disagree', () => {
  let cluster: ScriptedCluster;
  /** When each key must expire, in the simulator's time. */
  const endsAtMs = new Map<string, number>();

  const send = ({ machine }: ScriptedNode, ...args: unknown[]) =>
    cluster.complete(connectRedis(machine).send(...args.map(String)));
  const logged = () => cluster.nodes.flatMap(({ log }) => log).join('\n');

  function jump(errorsMs: readonly number[]): void {
    for (const [index, errorMs] of errorsMs.entries()) cluster.node(index + 1).machine.clock.jump(errorMs);
  }

  async function begin(errorsMs: readonly number[]): Promise<void> {
    cluster = new ScriptedCluster({ redis: true });
    jump(errorsMs);
    await cluster.grow(errorsMs.length);
    await store('old');
  }

  async function store(key: string): Promise<void> {
    await send(cluster.needLeader(), 'SET', key, 1, 'PX', TTL_MS);
    endsAtMs.set(key, cluster.nowMs + TTL_MS);
  }

  async function stopAll(downMs: number): Promise<void> {
    for (const { machine } of cluster.live) machine.crash();
    await cluster.run(downMs);
  }

  async function start(...numbers: number[]): Promise<void> {
    await cluster.boot(...numbers.map((number) => cluster.node(number)));
    await cluster.converge();
  }

  async function correctClocks(): Promise<void> {
    for (const { clock } of cluster.machines) clock.setRight();
    await cluster.run(RECORDED_MS);
    const [seconds] = (await send(cluster.needLeader(), 'TIME')) as string[];
    assert.ok(Math.abs(Number(seconds) * 1_000 - WALL_START_MS - cluster.nowMs) < 2_000, 'TIME follows the clocks');
  }

  /** @param gainMs how much longer than its TTL the key must last */
  async function assertTtl(key: string, gainMs = 0): Promise<void> {
    for (const node of cluster.live) {
      const errorMs = Number(await send(node, 'PTTL', key)) - (Number(endsAtMs.get(key)) + gainMs - cluster.nowMs);
      assert.ok(Math.abs(errorMs) < 1_500, `on ${node.machine.name}, the TTL of "${key}" is off by ${errorMs} ms`);
    }
  }

  for (const errorMs of [-HOUR_MS, HOUR_MS]) {
    for (const apartMs of [3_000, MINUTE_MS]) {
      it(`change no TTL when they are corrected from ${errorMs} ms, ${apartMs} ms apart`, async () => {
        await begin([errorMs, errorMs - apartMs, errorMs + apartMs]);
        await stopAll(2_000);
        await start(1, 2, 3);
        await store('new');
        await correctClocks();
        await assertTtl('old');
        await assertTtl('new');
      });
    }
  }

  it('make a start wait for the third, which outvotes a slow one', async () => {
    await begin([0, 0, 0]);
    await stopAll(10 * MINUTE_MS);
    jump([-5 * MINUTE_MS]);
    await cluster.boot(cluster.node(1), cluster.node(2));
    await cluster.run(3_000);
    assert.equal(cluster.leader?.machine.name, undefined);
    await start(3);
    await assertTtl('old');
    assert.doesNotMatch(logged(), /no majority of the clocks/);
  });

  for (const errorsMs of [
    [DAY_MS, 0, 0],
    [-DAY_MS, 0, 0],
    [-30_000, 0, 0, 0, 0],
    [-DAY_MS, DAY_MS, 0, 0, 0],
  ]) {
    it(`change no TTL if they are off by ${errorsMs} ms, and only a quorum starts`, async () => {
      await begin(errorsMs.map(() => 0));
      await stopAll(MINUTE_MS);
      jump(errorsMs);
      await start(...(errorsMs.length === 3 ? [1, 2] : [1, 2, 3]));
      await assertTtl('old');
    });
  }

  it('make a start wait for the last two of five, which outvote two fast ones', async () => {
    await begin([0, 0, 0, 0, 0]);
    await stopAll(MINUTE_MS);
    jump([DAY_MS, 2 * DAY_MS]);
    await cluster.boot(cluster.node(1), cluster.node(2), cluster.node(3));
    await cluster.run(3_000);
    await start(4, 5);
    await assertTtl('old');
  });

  describe('if one of two is slow and no third comes', () => {
    const slowMs = 5 * MINUTE_MS;

    beforeEach(async () => {
      await begin([0, 0, 0]);
      await stopAll(10 * MINUTE_MS);
      jump([-slowMs]);
      await start(1, 2);
      await store('new');
    });

    it('forgive downtime, and the log says to correct the clock first', async () => {
      await assertTtl('old', slowMs);
      assert.match(logged(), /no majority of the clocks agrees.* 5m .*while the cluster runs/);
    });

    it('charge that time to new sessions at another full stop', async () => {
      await stopAll(1_000);
      await start(1, 2, 3);
      await assertTtl('old');
      await assertTtl('new', -slowMs);
    });

    for (const [remedy, apply] of [
      ['the clock is corrected', correctClocks],
      ['the third node is back', () => start(3).then(() => cluster.run(RECORDED_MS))],
    ] as const) {
      it(`charge nothing once ${remedy}`, async () => {
        await apply();
        await assertTtl('new');
        await stopAll(1_000);
        await start(1, 2, 3);
        await assertTtl('old', slowMs);
        await assertTtl('new');
      });
    }
  });

  it('change no TTL if an uptime jumps by a day', async () => {
    await begin([0, 0, 0]);
    for (const { machine } of cluster.live) {
      machine.clock.jumpUptime(DAY_MS);
      await cluster.run(2_000);
      await assertTtl('old');
    }
  });

  it('leave no follower ahead that was frozen while the others restarted with slow clocks', async () => {
    await begin([0, 0, 0]);
    const frozen = cluster.node(3);
    frozen.machine.incarnation?.pause();
    for (const number of [1, 2]) cluster.node(number).machine.crash();
    await cluster.run(20_000);
    jump([-HOUR_MS, -HOUR_MS]);
    await cluster.boot(cluster.node(1), cluster.node(2));
    await cluster.serve(cluster.node(1), cluster.node(2));
    await store('new');
    frozen.machine.incarnation?.resume();
    await cluster.converge();
    await assertTtl('new');
    await cluster.complete(frozen.replica.transferLeadership(frozen.nodeId));
    assert.equal(cluster.needLeader().nodeId, frozen.nodeId);
    await assertTtl('new');
  });
});
