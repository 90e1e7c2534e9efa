import assert from 'node:assert/strict';
import { type Failure, RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MessageOutbox } from '../src/gateways/message-outbox.ts';
import type { PeerQueries } from '../src/rpc/peer-query.ts';

describe('a message outbox that closes after it has dropped a message', () => {
  const cases: readonly [name: string, failure: Failure | undefined, batchSizes: number[]][] = [
    ['announces the stop once it has reported the loss', undefined, [1, 0]],
    ['announces no stop if its report times out', { code: 'TIMEOUT', timeoutMs: 2_000 }, [1]],
  ];
  for (const [name, failure, expected] of cases) {
    it(name, async () => {
      const batchSizes: number[] = [];
      const query = async (_nodeId: number, { messages }: { messages?: unknown[] }): Promise<void> => {
        if (messages !== undefined) batchSizes.push(messages.length);
        else if (failure !== undefined) throw new RequestError(failure);
      };
      const queries = { query } as unknown as PeerQueries;
      const outbox = new MessageOutbox(2, { clock: new ManualClock(), queries, isPeerConnected: () => true }, 1);
      const publication = { channel: Buffer.from('news'), message: Buffer.from('a'), database: 0, isSharded: false };
      for (const number of [1, 2]) outbox.add({ ...publication, publisher: 'p', number });
      outbox.close();
      await outbox.flush();
      assert.deepEqual(batchSizes, expected);
    });
  }
});
