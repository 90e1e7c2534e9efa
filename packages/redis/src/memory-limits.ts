/** The limits and caches of this package that follow the node's memory budget. */
import type { MemoryBudget } from '@holdfast/frontend';
import type { SharedState } from './cluster/shared-state.ts';
import { type ValueLimits, valueBytesMax } from './execution/memory-use.ts';
import { lua } from './lua/engine.ts';
import { limitLuaMemory } from './lua/lua-vm.ts';

const mebibyte = 1_048_576;
/** A value is loaded, decompressed, copied for the command, and copied into the reply. */
const copiesPerValue = 4;

/** Limits the values that one command, transaction or script reads, and its reply. The largest transaction still fits. */
export function valueBytesWithin(memory: MemoryBudget): ValueLimits {
  return {
    sizeBytesMax: memory.share(1 / 12, 20 * mebibyte, valueBytesMax),
    affordableBytes: () => Math.floor(memory.measureFreeBytes() / copiesPerValue),
  };
}

/** @returns a function that takes the caches out of the budget again */
export function limitRedisMemory(memory: MemoryBudget, shared: SharedState): () => void {
  limitLuaMemory(memory.share(1 / 8, 32 * mebibyte, Number.POSITIVE_INFINITY));
  shared.backlog.bytesMax = memory.share(1 / 64, mebibyte, Number.POSITIVE_INFINITY);
  const removals = [lua.images, shared.cursors.cache, ...shared.scripts.caches].map((cache) =>
    memory.addCache(cache, memory.share(cache.fullSize / (2_048 * mebibyte), mebibyte, cache.fullSize)),
  );
  return () => {
    for (const remove of removals) remove();
  };
}
