import type { TableStore } from '../engine/table-store.ts';
import type { MachineState } from '../machine-state.ts';
import { AccessTable } from './access-table.ts';
import { RecordStore } from './record-store.ts';
import { UserRosters } from './user-rosters.ts';

interface Generation {
  readonly records: RecordStore;
  readonly rosters: UserRosters;
}

/** The sessions that are served, and those that a restore is staging. Switching takes constant time. */
export class Contents {
  readonly live: Generation;
  readonly staged: Generation;
  readonly #store: TableStore;
  readonly #accesses: AccessTable;

  constructor(store: TableStore, state: Pick<MachineState, 'version'>) {
    const { sessions, rosters, stagedSessions, stagedRosters } = store.tables;
    this.#store = store;
    this.#accesses = new AccessTable(store.tables.accesses);
    this.live = { records: new RecordStore(sessions, state, this.#accesses), rosters: new UserRosters(rosters) };
    this.staged = { records: new RecordStore(stagedSessions, state), rosters: new UserRosters(stagedRosters) };
  }

  promoteStaged(): void {
    const store = this.#store;
    store.replace('sessions', store.tables.stagedSessions);
    store.replace('rosters', store.tables.stagedRosters);
    store.replace('accesses');
    this.clearStaged();
  }

  clearStaged(): void {
    this.#store.replace('stagedSessions');
    this.#store.replace('stagedRosters');
    this.#rebind();
  }

  clearLive(): void {
    this.#store.replace('sessions');
    this.#store.replace('rosters');
    this.#store.replace('accesses');
    this.#rebind();
  }

  #rebind(): void {
    const { tables } = this.#store;
    this.live.records.table = tables.sessions;
    this.#accesses.table = tables.accesses;
    this.live.rosters.table = tables.rosters;
    this.staged.records.table = tables.stagedSessions;
    this.staged.rosters.table = tables.stagedRosters;
  }
}
