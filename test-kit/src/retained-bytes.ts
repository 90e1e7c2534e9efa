import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
}

/** How many bytes of heap each call of `step` leaves reachable, on average. As many calls come first as a warm-up. */
export async function retainedBytesPerCall(calls: number, step: () => Promise<unknown>): Promise<number> {
  const heapAfterCalls = async (): Promise<number> => {
    for (let call = 0; call < calls; call += 1) await step();
    // The target of a WeakRef is freed only in a later task, and finalizers run after that.
    for (let round = 0; round < 3; round += 1) {
      await new Promise(setImmediate);
      collectGarbage();
    }
    return process.memoryUsage().heapUsed;
  };
  const beforeBytes = await heapAfterCalls();
  return ((await heapAfterCalls()) - beforeBytes) / calls;
}
