import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { MACHINE_VERSION_MAX, sinceVersion } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** Longer than a leader needs to record a step. */
const RECORDED_MS = 15_000;

describe('a start after the clocks went back', () => {
  let cluster: ScriptedCluster;
  let size: number;
  /** When the key `s` must expire if all downtime counts, in the simulator's time. */
  let endsAtMs: number;

  const send = (...args: unknown[]) =>
    cluster.complete(connectRedis(cluster.node(1).machine).send(...args.map(String)));
  const logged = () => cluster.nodes.flatMap(({ log }) => log).join('\n');

  function jump(byMs: number): void {
    for (const { clock } of cluster.machines) clock.jump(byMs);
  }

  async function step(byMs: number): Promise<void> {
    jump(byMs);
    await cluster.run(RECORDED_MS);
  }

  async function begin(nodes: number, firstVersion: number = MACHINE_VERSION_MAX): Promise<void> {
    cluster = new ScriptedCluster({ redis: true, hasDiskEngine: true, firstVersion });
    size = nodes;
    await cluster.grow(size);
    await send('SET', 's', 1, 'PX', DAY_MS);
    endsAtMs = cluster.nowMs + DAY_MS;
  }

  /** Stops all nodes, moves their clocks, and starts them again. */
  async function restart(byMs: number, { checkpoints = true, downMs = 0 } = {}): Promise<void> {
    if (checkpoints) for (const { replica } of cluster.live) await cluster.complete(replica.machine.flush());
    for (const { machine } of cluster.live) machine.crash();
    jump(byMs);
    await cluster.run(downMs);
    await cluster.boot(...cluster.nodes.slice(0, size));
    await cluster.converge();
  }

  /** @param gainMs how much longer than a day the key must last */
  async function assertTtl(gainMs = 0, slackMs = RECORDED_MS + 3_000): Promise<void> {
    const errorMs = Number(await send('PTTL', 's')) - (endsAtMs + gainMs - cluster.nowMs);
    assert.ok(errorMs > -1_500 && errorMs < slackMs, `the TTL is off by ${errorMs} ms`);
  }

  async function assertTimeIsRight(): Promise<void> {
    await cluster.run(1_000);
    const [seconds] = (await send('TIME')) as string[];
    assert.ok(Math.abs(Number(seconds) * 1_000 - WALL_START_MS - cluster.nowMs) < 2_000, 'TIME follows the clocks');
  }

  for (const version of [sinceVersion.wallOffset, MACHINE_VERSION_MAX]) {
    for (const nodes of [1, 3]) {
      describe(`with ${nodes} nodes at version ${version}`, () => {
        beforeEach(() => begin(nodes, version));

        for (const checkpoints of [true, false]) {
          it(`takes the correction for what it is, if the step is in the ${checkpoints ? 'state' : 'log'}`, async () => {
            await step(-2 * DAY_MS);
            await restart(2 * DAY_MS, { checkpoints });
            await assertTtl(0, 1_500);
            await assertTimeIsRight();
            assert.match(logged(), /2d of the apparent downtime counts as the correction/);
          });
        }

        it('does so if the clocks went back at a restart', async () => {
          await restart(-2 * DAY_MS);
          await cluster.run(RECORDED_MS);
          await restart(2 * DAY_MS);
          await assertTtl(0, 1_500);
        });

        it('does so if an earlier step went forward', async () => {
          await step(2 * DAY_MS);
          await step(-2 * DAY_MS);
          await restart(2 * DAY_MS);
          await assertTtl(0, 1_500);
        });

        it('forgives no more than the step over several starts', async () => {
          await step(-2 * DAY_MS);
          await restart(0, { downMs: MINUTE_MS });
          await assertTtl(MINUTE_MS);
          await restart(DAY_MS);
          await cluster.run(RECORDED_MS);
          await restart(DAY_MS, { downMs: MINUTE_MS });
          await assertTtl(0, 1_500);
          await cluster.run(RECORDED_MS);
          await restart(2 * DAY_MS);
          assert.equal(await send('EXISTS', 's'), 0);
        });

        it('counts all downtime once the clocks were corrected while it ran', async () => {
          await step(-2 * DAY_MS);
          await step(2 * DAY_MS);
          await assertTtl(0, 1_500);
          await restart(2 * DAY_MS);
          assert.equal(await send('EXISTS', 's'), 0);
        });

        it('does not take the time that it was idle for downtime', async () => {
          await step(-2 * DAY_MS);
          await cluster.run(MINUTE_MS);
          await restart(0);
          await assertTtl();
        });
      });
    }
  }

  it('counts all downtime once the step is no longer recent', () =>
    withThresholds({ 'sessions.recentStepMs': 30_000 }, async () => {
      await begin(1);
      await step(-2 * DAY_MS);
      await cluster.run(45_000);
      await restart(2 * DAY_MS);
      assert.equal(await send('EXISTS', 's'), 0);
    }));

  for (const checkpoints of [true, false]) {
    it(`counts an old step of version 5 as recent at a switch that is in the ${checkpoints ? 'state' : 'log'}`, () =>
      withThresholds({ 'sessions.recentStepMs': 30_000 }, async () => {
        await begin(1, sinceVersion.wallOffset);
        await step(-2 * DAY_MS);
        await cluster.run(45_000);
        cluster.node(1).machine.version = MACHINE_VERSION_MAX;
        await restart(0, { checkpoints });
        assert.equal(cluster.node(1).replica.machine.version, MACHINE_VERSION_MAX);
        await restart(2 * DAY_MS, { checkpoints });
        await assertTtl();
      }));
  }

  it('says how much time it skips and how many sessions end, and nothing after a short stop', async () => {
    await begin(3);
    await send('SET', 'short', 1, 'PX', 60 * MINUTE_MS);
    await restart(0, { downMs: 5_000 });
    await cluster.run(1_000);
    assert.doesNotMatch(logged(), /downtime/);
    await restart(120 * MINUTE_MS);
    await cluster.run(1_000);
    assert.match(logged(), /counts 2h as downtime, which ends 1 of 2 sessions/);
  });

  it('says so if a short stop ends many sessions', async () => {
    await begin(1);
    await send('EVAL', "for i = 1, 100 do redis.call('SET', 'k' .. i, 1, 'PX', 3000) end", 0);
    await restart(0, { downMs: 5_000 });
    await cluster.run(1_000);
    assert.match(logged(), /which ends 100 of 101 sessions/);
  });
});
