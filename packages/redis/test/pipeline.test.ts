// Tier: short
import assert from 'node:assert/strict';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { notExecuted, RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { Call } from '../src/commands/call.ts';
import { idsOfKeys } from '../src/commands/key-positions.ts';
import { executableOf } from '../src/commands/table.ts';
import { Pipeline } from '../src/execution/pipeline.ts';
import { replyErrorOf } from '../src/execution/problems.ts';
import type { RunDispatcher } from '../src/execution/run-dispatcher.ts';
import type { Run } from '../src/execution/unit.ts';

describe('the pipeline of a client that has gone', () => {
  it('skips its reads, and keeps what others can observe', () => {
    const submitted: string[] = [];
    const submit: RunDispatcher['submit'] = ({ units }) => {
      submitted.push(...units.map(({ calls }) => String(calls[0]?.args[0])));
    };
    const dispatcher = { openUnits: 0, submit };
    const requester = new Requester(testService(), rootPrincipal('test'));
    const pipeline = new Pipeline(dispatcher as unknown as RunDispatcher, requester.service);
    const settled: string[] = [];
    for (const line of ['GET a', 'SET a 1', 'MGET a b', 'PUBLISH a 1', 'EVAL_RO return 1 a', 'GETDEL a']) {
      const args = line.split(' ').map((word) => Buffer.from(word));
      const command = executableOf(args[0] as Buffer);
      const calls = [new Call(requester, command, args, idsOfKeys(command, args, 0), 0)];
      pipeline.add({
        requester,
        calls,
        watched: undefined,
        version: 2,
        sizeBytes: 1,
        lastHold: 0,
        cost: calls[0]?.isRead ? 0 : 1,
        settle: () => settled.push(line),
      });
    }
    pipeline.skipReads();
    pipeline.advance();
    assert.deepEqual(settled, ['GET a', 'MGET a b']);
    assert.deepEqual([submitted, dispatcher.openUnits], [['SET', 'PUBLISH', 'EVAL_RO', 'GETDEL'], 4]);
  });

  it('counts no command as pending after it was discarded during a run that is executed in part', () => {
    const runs: Run[] = [];
    const dispatcher = { openUnits: 0, submit: (run: Run) => runs.push(run) };
    const requester = new Requester(testService(), rootPrincipal('test'));
    const pipeline = new Pipeline(dispatcher as unknown as RunDispatcher, requester.service);
    for (let i = 0; i < 3; i += 1)
      pipeline.add({
        requester,
        calls: [],
        watched: undefined,
        version: 2,
        sizeBytes: 1,
        cost: 0,
        lastHold: 0,
        settle: () => {},
      });
    pipeline.advance();
    pipeline.discard();
    runs[0]?.done([{ reply: 1 }]);
    assert.deepEqual([runs.map(({ units }) => units.length), dispatcher.openUnits], [[3], 0]);
  });
});

describe('a run that a node hands back', () => {
  it('is sent again, and later if it is large', async () => {
    const clock = new ManualClock();
    const requester = new Requester(testService(undefined, { clock }), rootPrincipal('test'));
    const reply = replyErrorOf(new RequestError(notExecuted('waiting')), false);
    const sentAtMs: number[] = [];
    const submit: RunDispatcher['submit'] = ({ done }) => {
      if (clock.monotonicMs() === 0) done([{ reply }]);
      else sentAtMs.push(clock.monotonicMs());
    };
    for (const sizeBytes of [128, 128_000, 8_000_000]) {
      const pipeline = new Pipeline({ openUnits: 0, submit } as unknown as RunDispatcher, requester.service);
      pipeline.add({
        requester,
        calls: [],
        watched: undefined,
        version: 2,
        sizeBytes,
        cost: 1,
        lastHold: 0,
        settle: () => assert.fail(),
      });
      pipeline.advance();
    }
    await clock.pass(5_000);
    assert.deepEqual(sentAtMs, [51, 1_050, 4_000]);
  });
});
