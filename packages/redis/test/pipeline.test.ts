import assert from 'node:assert/strict';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { testService } from '../../frontend/test/test-service.ts';
import { Call } from '../src/commands/call.ts';
import { idsOfKeys } from '../src/commands/key-places.ts';
import { executableOf } from '../src/commands/table.ts';
import type { Dispatcher } from '../src/execution/dispatcher.ts';
import { Pipeline } from '../src/execution/pipeline.ts';

describe('the pipeline of a client that has gone', () => {
  it('skips its reads, and keeps what others can observe', () => {
    const submitted: string[] = [];
    const submit: Dispatcher['submit'] = ({ units }) => {
      submitted.push(...units.map(({ calls }) => String(calls[0]?.args[0])));
    };
    const dispatcher = { openUnits: 0, submit };
    const requester = new Requester(testService(), rootPrincipal('test'));
    const pipeline = new Pipeline(dispatcher as unknown as Dispatcher, requester.service);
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
        cost: calls[0]?.isRead ? 0 : 1,
        settle: () => settled.push(line),
      });
    }
    pipeline.skipReads();
    pipeline.advance();
    assert.deepEqual(settled, ['GET a', 'MGET a b']);
    assert.deepEqual([submitted, dispatcher.openUnits], [['SET', 'PUBLISH', 'EVAL_RO', 'GETDEL'], 4]);
  });
});
