/** The limits and caches of this package that follow the node's memory budget. */
import type { MemoryBudget } from '@holdfast/frontend';
import type { SharedState } from './cluster/shared-state.ts';
import { VALUE_BYTES_MAX, type ValueLimits } from './execution/memory-use.ts';
import { lua } from './lua/engine.ts';
import { limitLuaMemory } from './lua/lua-vm.ts';

const MEBIBYTE = 1_048_576;
/** Reading a value takes up to four copies: as loaded, decompressed, for the command, and in the reply. */
const COPIES_PER_VALUE = 4;

/**
 * Limits the values that one command, transaction or script reads, and its reply. Even with little memory, the limit is
 * above the maximum size of a transaction.
 */
export function valueBytesWithin(memory: MemoryBudget): ValueLimits {
  return {
    sizeBytesMax: memory.share(1 / 12, 20 * MEBIBYTE, VALUE_BYTES_MAX),
    affordableBytes: () => Math.floor(memory.measureFreeBytes() / COPIES_PER_VALUE),
  };
}

/** @returns a function that takes the caches out of the budget again */
export function limitRedisMemory(memory: MemoryBudget, shared: SharedState): () => void {
  limitLuaMemory(memory.share(1 / 8, 32 * MEBIBYTE, Number.POSITIVE_INFINITY));
  shared.backlog.bytesMax = memory.share(1 / 64, MEBIBYTE, Number.POSITIVE_INFINITY);
  const removals = [lua.images, shared.cursors.cache, ...shared.scripts.caches].map((cache) =>
    memory.addCache(cache, memory.share(cache.fullSize / (2_048 * MEBIBYTE), MEBIBYTE, cache.fullSize)),
  );
  return () => {
    for (const remove of removals) remove();
  };
}
