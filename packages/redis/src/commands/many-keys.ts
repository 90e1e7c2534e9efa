/** MSET and DEL with too many keys for one atomic write run in steps. Before state machine version 3 that limit is low. */
import { limits, storeCommand } from '@holdfast/protocol';
import { ok } from '../protocol/reply.ts';
import { encodeText } from '../values/text-value.ts';
import type { KeyCommand } from './call.ts';

type InParts = NonNullable<KeyCommand['inParts']>;

/** Data of one step, about: a command must fit with all that belongs to it. */
const stepBytesMax = 524_288;

export const deleteMany: InParts = {
  // In a transaction every key would be an operation; alone it takes more, and tells how many were there.
  isNeeded: ({ keys }) => keys.length > 1,
  run: async ({ requester, keys: ids }) => {
    let deleted = 0;
    for (let from = 0; from < ids.length; from += limits.idsPerCommandMax) {
      deleted += await requester.delete(ids.slice(from, from + limits.idsPerCommandMax));
    }
    return deleted;
  },
};

export const setMany: InParts = {
  // A key without a value is refused on the usual way.
  isNeeded: ({ keys, args }) =>
    args.length % 2 === 1 &&
    (keys.length > limits.txnOperationsMax || args.reduce((sum, { length }) => sum + length, 0) > stepBytesMax),
  run: async (call) => {
    let step: ReturnType<typeof storeCommand>[] = [];
    let stepBytes = 0;
    // Of a key that is named twice the last value counts.
    const values = new Map(call.keys.map((key, i) => [key, call.bytes(2 + i * 2)]));
    const write = () => call.requester.execute<'txn'>({ type: 'txn', guards: [], thenDo: step, elseDo: [] });
    for (const [id, bytes] of values) {
      if (step.length === limits.txnOperationsMax || (step.length > 0 && stepBytes + bytes.length > stepBytesMax)) {
        await write();
        step = [];
        stepBytes = 0;
      }
      step.push(storeCommand(id, encodeText(bytes), {}));
      stepBytes += bytes.length;
    }
    await write();
    return ok;
  },
};
