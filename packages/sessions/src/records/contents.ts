import type { TableStore } from '../engine/table-store.ts';
import type { MachineState } from '../machine-state.ts';
import { AccessTable } from './access-table.ts';
import { RecordStore } from './record-store.ts';
import { UserIndexes } from './user-indexes.ts';

interface Generation {
  readonly records: RecordStore;
  readonly userIndexes: UserIndexes;
}

/** The sessions that are served, and those that a restore is staging. Making the staged ones live takes constant time. */
export class Contents {
  readonly live: Generation;
  readonly staged: Generation;
  readonly #store: TableStore;
  readonly #accesses: AccessTable;

  constructor(store: TableStore, state: Pick<MachineState, 'version'>) {
    const { sessions, userIndexes, stagedSessions, stagedUserIndexes } = store.tables;
    this.#store = store;
    this.#accesses = new AccessTable(store.tables.accesses);
    this.live = {
      records: new RecordStore(sessions, state, this.#accesses),
      userIndexes: new UserIndexes(userIndexes),
    };
    this.staged = { records: new RecordStore(stagedSessions, state), userIndexes: new UserIndexes(stagedUserIndexes) };
  }

  promoteStaged(): void {
    const store = this.#store;
    store.replace('sessions', store.tables.stagedSessions);
    store.replace('userIndexes', store.tables.stagedUserIndexes);
    store.replace('accesses');
    this.clearStaged();
  }

  clearStaged(): void {
    this.#store.replace('stagedSessions');
    this.#store.replace('stagedUserIndexes');
    this.#rebind();
  }

  clearLive(): void {
    this.#store.replace('sessions');
    this.#store.replace('userIndexes');
    this.#store.replace('accesses');
    this.#rebind();
  }

  #rebind(): void {
    const { tables } = this.#store;
    this.live.records.table = tables.sessions;
    this.#accesses.table = tables.accesses;
    this.live.userIndexes.table = tables.userIndexes;
    this.staged.records.table = tables.stagedSessions;
    this.staged.userIndexes.table = tables.stagedUserIndexes;
  }
}
