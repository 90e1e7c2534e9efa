/** Inspects the tables that a machine has stored. */

import type { TableStore } from '../src/engine/table-store.ts';
import { loadMachine } from '../src/machine-loader.ts';
import { options } from './harness.ts';
import type { TinyEngine } from './tiny-engine.ts';

/** Including separately stored data. */
function liveRows({ tables }: TableStore, name: keyof TableStore['tables']): number {
  const { stored, overflow } = tables[name];
  return [...stored.segments, ...overflow.segments].reduce((sum, segment) => sum + segment.liveRows, 0);
}

export async function storedRows(engine: TinyEngine, name: keyof TableStore['tables']): Promise<number> {
  return liveRows((await loadMachine(engine.copy(), options)).store, name);
}

/** The number of engine keys that the root accounts for, including itself. */
export async function reachableKeys(engine: TinyEngine): Promise<number> {
  const { store } = await loadMachine(engine.copy(), options);
  return Object.values(store.tables)
    .flatMap(({ stored, overflow }) => [...stored.segments, ...overflow.segments])
    .reduce((sum, { directory, liveRows }) => sum + directory.blocks + (liveRows < directory.rows ? 2 : 1), 1);
}
