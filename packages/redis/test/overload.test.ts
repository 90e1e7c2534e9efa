import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { testService } from '../../frontend/test/test-service.ts';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { Call } from '../src/commands/call.ts';
import { executableOf } from '../src/commands/table.ts';
import type { Dispatcher } from '../src/execution/dispatcher.ts';
import { Pipeline } from '../src/execution/pipeline.ts';
import { SlowRuns } from '../src/execution/slow-runs.ts';
import { ReplyError } from '../src/protocol/reply.ts';

/** Each 100 ms, every connection receives 6 commands, and has 2 executed. */
function overload(connections: number, options = {}): Promise<number> {
  return withThresholds({ 'redis.runUnits': 2 }, () => countRefusals(connections, options));
}

async function countRefusals(connections: number, { name = 'INCR', unparsedBytes = 0 }): Promise<number> {
  const clock = new ManualClock();
  const service = testService(undefined, { clock });
  const requester = new Requester(service, rootPrincipal('test'));
  const args = [Buffer.from(name), Buffer.from('a')];
  const calls = [new Call(requester, executableOf(Buffer.from(name)), args, ['a'], 0)];
  const runs: Parameters<Dispatcher['submit']>[0][] = [];
  const dispatcher = { openUnits: 0, overloaded: new Set(), submit: runs.push.bind(runs) };
  const input = { waitingBytes: unparsedBytes };
  const clients = Array.from({ length: connections }, () => ({
    pipeline: new Pipeline(dispatcher as unknown as Dispatcher, service, input),
    lastExecuted: -1,
  }));
  let refused = 0;
  for (let sent = 0; sent < 300; sent += 6) {
    for (const { done } of runs.splice(0)) done([{ reply: 1 }, { reply: 1 }]);
    for (const client of clients) {
      for (let number = sent; number < sent + 6; number += 1) {
        const settle = ({ reply }: { reply: unknown }): void => {
          if (reply instanceof ReplyError) {
            assert.match(reply.message, /^LOADING not executed/);
            refused += 1;
          } else {
            assert.ok(number > client.lastExecuted);
            client.lastExecuted = number;
          }
        };
        client.pipeline.add({ requester, calls, watched: undefined, version: 2, sizeBytes: 20, settle });
      }
      client.pipeline.advance();
    }
    await clock.pass(100);
  }
  assert.equal(service.meter.shedRequests, refused);
  return refused;
}

describe('Redis connections under overload', () => {
  it('are shed, in order, if many keep sending more than is served', async () => {
    assert.ok((await overload(17)) > 0);
  });

  it('get only backpressure if they are few, or have filled their buffer, or delete keys', async () => {
    assert.equal(await overload(16), 0);
    assert.equal(await overload(17, { unparsedBytes: 1_048_576 }), 0);
    assert.equal(await overload(17, { name: 'DEL' }), 0);
  });
});

describe('slow Redis runs', () => {
  function newQueue() {
    const clock = new ManualClock();
    const runs = new SlowRuns();
    const events: string[] = [];
    const add = (name: string, costMs: number | undefined, tookMs = costMs ?? 1): void =>
      runs.add(clock, {
        costMs: () => costMs,
        bypass: () => void events.push(`${name} bypassed`),
        start() {
          events.push(`${name} at ${clock.monotonicMs()}`);
          return new Promise<void>((resolve) => clock.after(tookMs, resolve));
        },
        refuse: () => void events.push(`${name} refused`),
      });
    return { clock, runs, events, add };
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

  it('are refused after waiting five seconds', async () => {
    const { clock, events, add } = newQueue();
    for (const name of ['a', 'b', 'c']) add(name, 60, 2_600);
    await clock.pass(10_000);
    assert.deepEqual(events, ['a at 0', 'b at 2600', 'c refused']);
  });

  it('stop taking turns once their new script proves fast', async () => {
    const { clock, runs } = newQueue();
    const counts = { started: 0, bypassed: 0, refused: 0 };
    for (let connection = 0; connection < 500; connection += 1) {
      const history = { lastRunMs: undefined };
      runs.add(clock, {
        costMs: () => runs.costMs(history, 'limiter'),
        async start() {
          counts.started += 1;
          await new Promise<void>((resolve) => clock.after(20, resolve));
          runs.record(history, 'limiter', 0);
        },
        bypass: () => void counts.bypassed++,
        refuse: () => void counts.refused++,
      });
    }
    await clock.pass(6_000);
    assert.deepEqual(counts, { started: 1, bypassed: 499, refused: 0 });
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
