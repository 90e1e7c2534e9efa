import { limits } from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { KEY_PREFIX_BYTES, readRoot } from '@holdfast/tables';
import { ClientTable } from './clients/client-table.ts';
import { clientRange } from './engine/keys.ts';
import { TableStore } from './engine/table-store.ts';
import { type LoadedEvents, loadEvents } from './events/event-codec.ts';
import { type HistoryLimits, loadHistory, type StoredHistory } from './history/stored-history.ts';
import { bootstrapState, decodeState, type MachineState } from './machine-state.ts';
import type { SessionMachineOptions } from './types.ts';

const DEFAULT_SHARDS = 64;
const defaultBootstrap = {
  index: 1,
  term: 1,
  conf: { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
};

export interface Loaded {
  readonly state: MachineState;
  readonly store: TableStore;
  readonly clients: ClientTable;
  readonly events: LoadedEvents | undefined;
  readonly history: StoredHistory;
}

export interface LoaderOptions extends SessionMachineOptions {
  /** Called once a checkpoint's tables are loaded, so that damage recovery can read the index of each user's sessions. */
  readonly onLoaded?: (store: TableStore) => void;
}

/**
 * Loads the last checkpoint of an engine, or starts a new state if it has none.
 * @throws {RequestError} UPGRADE_REQUIRED, VALIDATION; {StorageError} `ENGINE_DAMAGED`
 */
export async function loadMachine(engine: Engine, options: LoaderOptions): Promise<Loaded> {
  const root = readRoot(engine);
  if (root === undefined) {
    const { shards = DEFAULT_SHARDS, bootstrap = defaultBootstrap } = options;
    if (!Number.isInteger(shards) || shards < 1 || shards > limits.shardsMax) throw new Error(`${shards} shards`);
    // An interrupted snapshot install or first checkpoint may have left uncommitted blocks.
    await engine.clear();
    return loadSystem(bootstrapState(shards, bootstrap), new TableStore(engine, shards, options), options.history);
  }
  const state = decodeState(root.state.bytes, options.versions);
  const store = new TableStore(engine, state.counters.shards, options);
  await store.load(root);
  options.onLoaded?.(store);
  return loadSystem(state, store, options.history);
}

/** Reads the clients, the events and the history. @param kept the stored history, if it is in memory already */
export async function loadSystem(
  state: MachineState,
  store: TableStore,
  historyLimits: HistoryLimits | undefined,
  kept?: StoredHistory,
): Promise<Loaded> {
  const clients = new ClientTable(state, store.tables.spilledClients);
  const system = store.tables.system.openView();
  try {
    for await (const rows of system.scan(clientRange, store.pacer, ({ key, value }) => ({ key, value }))) {
      for (const { key, value } of rows) clients.load(key.subarray(KEY_PREFIX_BYTES), value.slice());
    }
    clients.sortLoaded();
    const events = await loadEvents(system, store.pacer);
    return { state, store, clients, events, history: kept ?? (await loadHistory(system, store.pacer, historyLimits)) };
  } finally {
    system.close();
  }
}
