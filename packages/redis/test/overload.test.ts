// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { FairQueue } from '@holdfast/frontend';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import type { RunDispatcher } from '../src/execution/run-dispatcher.ts';
import { SlowRuns } from '../src/execution/slow-runs.ts';
import { connect } from './scripted-connection.ts';

const SENT_PER_STEP = 6;
const STEPS = 60;

/** Each 100 ms, every connection receives 6 requests, and has 2 executed. Returns the reply lines of one connection. */
function overload(connections: number, requestOf: (key: number) => string): Promise<string[]> {
  return withThresholds({ 'redis.runUnits': 2 }, async () => {
    const clock = new ManualClock();
    const requests = testService(undefined, { clock });
    const runs: Parameters<RunDispatcher['submit']>[0][] = [];
    const dispatcher = { openUnits: 0, submit: runs.push.bind(runs) } as unknown as RunDispatcher;
    const clients = Array.from({ length: connections }, () => connect({ requests, dispatcher }));
    for (let step = 0, sent = 0; step < STEPS; step += 1) {
      for (const { units, done } of runs.splice(0)) done(units.map(({ calls }) => ({ reply: Number(calls[0]?.key) })));
      let text = '';
      for (let i = 0; i < SENT_PER_STEP; i += 1) text += requestOf(sent++);
      await Promise.all(clients.map((client) => client.send(text)));
      await clock.pass(100);
    }
    return clients.at(-1)?.lines() ?? [];
  });
}

describe('Redis connections that keep sending more than is served', () => {
  const increment = (key: number): string => `INCR ${key}\r\n`;
  const transaction = (key: number): string => `MULTI\r\nINCR ${key}\r\nEXEC\r\n`;

  const withEchoes = (key: number): string => increment(key) + (key % 2 === 1 ? 'ECHO a\r\n' : '');
  const kinds = { commands: increment, transactions: transaction, 'commands between those that run alone': withEchoes };

  for (const [name, requestOf] of Object.entries(kinds)) {
    it(`have their ${name} executed in order, and none refused`, async () => {
      const expected = Array.from({ length: 2 * (STEPS - 1) }, (_, at) => `:${at}`);
      assert.deepEqual(await overload(17, requestOf), expected);
    });
  }
});

describe('slow Redis runs', () => {
  function newQueue() {
    const clock = new ManualClock();
    const [runs, queue] = [new SlowRuns(), new FairQueue(clock)];
    const events: string[] = [];
    const add = (name: string, costMs: number | undefined, tookMs = costMs ?? 1, sizeBytes = 0): void =>
      queue.add({
        costMs: () => costMs,
        sizeBytes,
        refuse: () => assert.fail(),
        start(finish) {
          events.push(`${name} at ${clock.monotonicMs()}`);
          clock.after(tookMs, finish);
        },
      });
    return { clock, runs, queue, events, add };
  }

  it('take turns, and shorter or unknown ones go first', async () => {
    const { clock, events, add } = newQueue();
    for (const name of ['a', 'b', 'c']) add(name, 60);
    add('short', 10);
    add('short too', 10);
    add('new', undefined);
    await clock.pass(1_000);
    assert.deepEqual(events, ['a at 0', 'new at 60', 'short at 61', 'short too at 61', 'b at 71', 'c at 131']);
  });

  it('do not lose turns for one long measurement', async () => {
    const { clock, events, add } = newQueue();
    for (const [name, costMs] of Object.entries({ a: 60, b: 400, c: 60 })) add(name, costMs, 60);
    await clock.pass(1_000);
    assert.deepEqual(events, ['a at 0', 'b at 60', 'c at 120']);
  });

  it('do not wait for large writes, nor large writes for them', async () => {
    const { clock, events, add } = newQueue();
    for (const name of ['slow', 'slow too']) add(name, 60);
    for (const name of ['large', 'large too']) add(name, 0, 500, 8_000_000);
    await clock.pass(1_000);
    assert.deepEqual(events, ['slow at 0', 'large at 0', 'slow too at 60', 'large too at 500']);
  });

  it('pass a burst of slow, large writes that has begun', async () => {
    const { clock, events, add } = newQueue();
    for (let count = 0; count < 30; count += 1) add('large', 60, 100, 8_000_000);
    await clock.pass(250);
    add('short', 10);
    await clock.pass(100);
    assert.equal(events[3], 'short at 250');
  });

  it('wait for as long as it takes', async () => {
    const { clock, events, add } = newQueue();
    for (const name of ['a', 'b', 'c']) add(name, 60, 2_600);
    await clock.pass(10_000);
    assert.deepEqual(events, ['a at 0', 'b at 2600', 'c at 5200']);
  });

  it('stop taking turns once their new script proves fast', async () => {
    const { clock, runs, queue } = newQueue();
    const startsMs: number[] = [];
    for (let connection = 0; connection < 500; connection += 1) {
      const history = { lastRunMs: undefined };
      queue.add({
        costMs: () => runs.costMs(history, 'limiter'),
        sizeBytes: 0,
        refuse: () => assert.fail(),
        start(finish) {
          startsMs.push(clock.monotonicMs());
          clock.after(20, () => {
            runs.record(history, 'limiter', 0);
            finish();
          });
        },
      });
    }
    await clock.pass(6_000);
    assert.deepEqual(startsMs, [0, ...Array(499).fill(20)]);
  });

  it('join a long queue without a search of it', () => {
    const { queue } = newQueue();
    let estimates = 0;
    const costMs = (): number => {
      estimates += 1;
      return 60;
    };
    for (let count = 0; count < 1_000; count += 1) queue.add({ costMs, sizeBytes: 0, start() {}, refuse() {} });
    assert.ok(estimates < 10_000, `${estimates} estimates`);
  });

  it('are recognized by their connection or their script', () => {
    const { runs } = newQueue();
    const [known, fresh] = [{ lastRunMs: undefined }, { lastRunMs: undefined }];
    assert.deepEqual([runs.costMs(fresh, undefined), runs.costMs(fresh, 'job')], [0, undefined]);
    runs.record(known, 'job', 60);
    assert.deepEqual([runs.costMs(known, undefined), runs.costMs(fresh, 'job')], [60, 60]);
    runs.record(known, 'limiter', 1);
    assert.deepEqual([runs.costMs(known, 'generated'), runs.costMs(fresh, 'limiter')], [0, 0]);
  });
});
