import assert from 'node:assert/strict';
import { limits, RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess } from '../../simulation/src/workload/native-client.ts';
import { untilServing } from '../src/start/serving.ts';
import { TestClient } from './client-fixtures.ts';

describe('a node that starts', () => {
  let clock: ManualClock;
  let attemptsMs: number[];
  let isVoter: boolean;
  let isLong: boolean;
  let stop: AbortController;

  beforeEach(() => {
    clock = new ManualClock();
    attemptsMs = [];
    isVoter = true;
    isLong = false;
    stop = new AbortController();
  });

  /** @param takesMs how long a commit takes now; Infinity: there is none */
  function start(takesMs: () => number): { isServing: boolean; failure: unknown } {
    const state = { isServing: false, failure: undefined as unknown };
    const commit = (timeoutMs: number) => {
      attemptsMs.push(timeoutMs);
      const wouldTakeMs = takesMs();
      return new Promise<boolean>(
        (resolve) => void clock.after(Math.min(timeoutMs, wouldTakeMs), () => resolve(wouldTakeMs <= timeoutMs)),
      );
    };
    const onLong = () => {
      isLong = true;
    };
    untilServing({ clock, commit, isVoter: () => isVoter, onLong }, stop.signal).then(
      () => {
        state.isServing = true;
      },
      (error: unknown) => {
        state.failure = error;
      },
    );
    return state;
  }

  it('serves once a commit succeeded, however long one takes', async () => {
    const quick = start(() => 5);
    await clock.pass(10);
    assert.equal(quick.isServing, true);
    const slow = start(() => 6_500);
    await clock.pass(13_000);
    assert.deepEqual([slow.isServing, attemptsMs], [false, [1_000, 1_000, 2_000, 4_000, 8_000]]);
    await clock.pass(1_000);
    assert.deepEqual([slow.isServing, isLong], [true, true]);
    assert.equal(clock.pending, 0);
  });

  it('retries soon after an immediate refusal, and after at most 16 s', async () => {
    let takesMs = Number.POSITIVE_INFINITY;
    const waiting = start(() => takesMs);
    await clock.pass(60_000);
    assert.deepEqual([Math.max(...attemptsMs), waiting.isServing], [16_000, false]);
    takesMs = 5;
    await clock.pass(16_100);
    assert.equal(waiting.isServing, true);

    attemptsMs = [];
    let isRefused = true;
    const commit = (timeoutMs: number) => {
      attemptsMs.push(timeoutMs);
      return Promise.resolve(!isRefused);
    };
    const refused = untilServing({ clock, commit, isVoter: () => true, onLong: () => {} }, stop.signal);
    await clock.pass(1_000);
    assert.ok(attemptsMs.length > 40 && attemptsMs.every((attemptMs) => attemptMs === 1_000), `${attemptsMs}`);
    isRefused = false;
    await clock.pass(20);
    await refused;
  });

  it('waits some seconds to become a voter', async () => {
    isVoter = false;
    const learner = start(() => 5);
    await clock.pass(4_900);
    assert.equal(learner.isServing, false);
    await clock.pass(200);
    assert.equal(learner.isServing, true);
    isVoter = false;
    const promoted = start(() => 5);
    await clock.pass(100);
    isVoter = true;
    await clock.pass(100);
    assert.equal(promoted.isServing, true);
  });

  it('can be cancelled at any moment, and then stops retrying', async () => {
    const given = start(() => Number.POSITIVE_INFINITY);
    await clock.pass(2_000);
    stop.abort();
    await clock.pass(0);
    assert.ok(given.failure instanceof RequestError && given.failure.code === 'NOT_READY', `${given.failure}`);
    const requested = attemptsMs.length;
    await clock.pass(120_000);
    assert.equal(attemptsMs.length, requested);
    assert.equal(clock.pending, 0);
  });

  it('whose clock is an hour fast does not pass that time to new clients, so their writes are accepted', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    for (const number of [1, 2, 3]) cluster.node(number).machine.kill();
    const fast = cluster.node(3);
    fast.machine.clock.jump(3_600_000);
    await cluster.boot(fast);
    const client = await TestClient.connect(cluster, 'm3:7400');
    const aheadMs = (client.welcome?.logTimeMs ?? Number.NaN) - cluster.node(1).machine.clock.wallMs;
    assert.ok(aheadMs <= 0, `${aheadMs} ms in the future`);
  });

  it('gives a client an ID with which it can retry a write, however long the cluster was down', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    const [first, second, third] = [cluster.node(1), cluster.node(2), cluster.node(3)];
    for (const { machine } of [first, second, third]) machine.kill();
    await cluster.run(2 * limits.clientIdleMs);
    await cluster.boot(third);
    const client = new ClientProcess(cluster.world, [third.machine]);
    await cluster.complete(client.call({ type: 'status' }, 1_000));
    const write = client.call({ type: 'delete', ids: ['session'] }, 20_000);
    third.machine.kill();
    await cluster.boot(first, second, third);
    const outcome = await cluster.complete(write);
    assert.ok(outcome.ok, JSON.stringify(outcome));
  });

  it('reports no lost quorum while it commits and only awaits its promotion', async () => {
    const clock = new ManualClock(0);
    let told = 0;
    const onLong = () => {
      told += 1;
    };
    const ports = { clock, commit: async () => true, isVoter: () => false, onLong };
    await Promise.all([untilServing(ports, new AbortController().signal), clock.pass(6_000)]);
    assert.equal(told, 0);
  });
});
