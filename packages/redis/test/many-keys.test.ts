// Tier: short
import assert from 'node:assert/strict';
import { rootPrincipal } from '@holdfast/frontend';
import { limits, RequestError } from '@holdfast/protocol';
import type { Call } from '../src/commands/call.ts';
import { databases } from '../src/commands/databases.ts';
import type { Database } from '../src/commands/definition.ts';
import { deleteMany, setMany } from '../src/commands/many-keys.ts';

/** A call whose cluster loses its quorum after some steps. */
function callFailingAfter(steps: number): Call {
  let done = 0;
  const write = async (): Promise<number> => {
    if (done++ === steps) throw new RequestError({ code: 'NO_QUORUM', problem: 'nothing was written' });
    return 0;
  };
  const keys = Array.from({ length: 2 * limits.idsPerCommandMax }, (_, i) => `k${i}`);
  const items = keys.map((id) => ({ id, metadata: { sizeBytes: 1, user: null } }));
  const service = { audit: { action() {} }, state: { committed: () => ({ version: 11 }) } };
  // The announcement of a flush deletes nothing.
  const request = async ({ type }: { readonly type: string }) =>
    type === 'list' ? { items, cursor: null } : type === 'flush' ? {} : write();
  const requester = { delete: write, request, service, principal: rootPrincipal('test') };
  return { keys, args: { length: 1 + 2 * keys.length }, bytes: () => Buffer.from('v'), requester } as unknown as Call;
}

function flush(name: string): (call: Call) => Promise<unknown> {
  const { run } = databases.find((command) => command.name === name) ?? assert.fail();
  return async ({ requester }) => run({ requester, number: 0 } as Database, [Buffer.from(name)]);
}

describe('a Redis command that runs in steps', () => {
  for (const [name, command, keys] of [
    ['MSET', setMany, limits.idsPerCommandMax],
    ['DEL', deleteMany, limits.idsPerCommandMax],
    ['FLUSHDB', flush('flushdb'), 500],
    ['FLUSHALL', flush('flushall'), 500],
  ] as const) {
    it(`${name} reports a partial write as partial`, async () => {
      await assert.rejects(command(callFailingAfter(0)), { code: 'NO_QUORUM' });
      await assert.rejects(command(callFailingAfter(1)), new RegExp(`ERR only the first ${keys} keys`));
    });
  }
});
