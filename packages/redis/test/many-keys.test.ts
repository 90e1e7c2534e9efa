import assert from 'node:assert/strict';
import { limits, RequestError } from '@holdfast/protocol';
import type { Call } from '../src/commands/call.ts';
import { deleteMany, setMany } from '../src/commands/many-keys.ts';

/** A call whose cluster loses its quorum after some steps. */
function callFailingAfter(steps: number): Call {
  let done = 0;
  const write = async (): Promise<number> => {
    if (done++ === steps) throw new RequestError({ code: 'NO_QUORUM', problem: 'nothing was written' });
    return 0;
  };
  const keys = Array.from({ length: 2 * limits.idsPerCommandMax }, (_, i) => `k${i}`);
  const requester = { delete: write, request: write };
  return { keys, args: { length: 1 + 2 * keys.length }, bytes: () => Buffer.from('v'), requester } as unknown as Call;
}

describe('a Redis command that runs in steps', () => {
  for (const [name, command, keys] of [
    ['MSET', setMany, limits.idsPerCommandMax],
    ['DEL', deleteMany, limits.idsPerCommandMax],
  ] as const) {
    it(`${name} reports a partial write as partial`, async () => {
      await assert.rejects(command(callFailingAfter(0)), { code: 'NO_QUORUM' });
      await assert.rejects(command(callFailingAfter(1)), new RegExp(`ERR only the first ${keys} keys`));
    });
  }
});
