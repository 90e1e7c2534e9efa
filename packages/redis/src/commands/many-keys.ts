/** MSET and DEL are split into several writes (steps) if they have too many keys for one atomic write. */

import { checkCommand, IdMap, isRequestError, isShed, isUnfinished, limits, storeCommand } from '@holdfast/protocol';
import { isResultDropped, PartlyDone } from '../execution/problems.ts';
import { writeEffects } from '../execution/requests.ts';
import { ok, type Reply } from '../protocol/reply.ts';
import { encodeText } from '../values/text-value.ts';
import { type Call, wrongArity } from './call.ts';

type Store = ReturnType<typeof storeCommand>;

/** Approximate size of the values in one step. */
const STEP_BYTES_MAX = 524_288;

export async function deleteMany({ requester, keys: ids }: Call): Promise<Reply> {
  let deleted = 0;
  for (let from = 0; from < ids.length; from += limits.idsPerCommandMax) {
    deleted += await requester.delete(ids.slice(from, from + limits.idsPerCommandMax)).catch(failAfter(from));
  }
  return deleted;
}

export async function setMany(call: Call): Promise<Reply> {
  if (call.args.length % 2 === 0) throw wrongArity(call.command.name);
  let step: Store[] = [];
  let stepBytes = 0;
  let written = 0;
  // For a repeated key, the last value wins.
  const values = new IdMap<Buffer>();
  for (const [i, id] of call.keys.entries()) values.set(id, call.bytes(2 + i * 2));
  // Validate large values before the first write, so that an oversized value cannot leave the command half done.
  for (const [id, bytes] of values)
    if (bytes.length > STEP_BYTES_MAX) checkCommand(storeCommand(id, encodeText(bytes), {}));
  // A node refuses a proxy's write that has queued too long. Retry that step, rather than leave MSET half done.
  const write = (): Promise<void> =>
    writeEffects(call.requester, step).catch((error) =>
      isRequestError(error) && isShed(error.failure) ? write() : failAfter(written)(error),
    );
  for (const [id, bytes] of values) {
    if (step.length === limits.idsPerCommandMax || (step.length > 0 && stepBytes + bytes.length > STEP_BYTES_MAX)) {
      await write();
      written += step.length;
      step = [];
      stepBytes = 0;
    }
    step.push(storeCommand(id, encodeText(bytes), {}));
    stepBytes += id.length + bytes.length;
  }
  await write();
  return ok;
}

/** Returns an error handler that reports how many keys were done. The original error would say that nothing was written. */
export function failAfter(keys: number): (error: unknown) => never {
  return (error) => {
    if (!isRequestError(error) || error.code === 'OUTCOME_UNKNOWN' || isResultDropped(error)) throw error;
    // `Requester.delete` splits a deletion of large values further, so even the first batch may be partly done.
    if (isUnfinished(error.failure)) throw new PartlyDone('ERR only some keys were processed: repeat the command');
    if (keys === 0) throw error;
    throw new PartlyDone(`ERR only the first ${keys} keys were processed (${error.code}): repeat the command`);
  };
}
