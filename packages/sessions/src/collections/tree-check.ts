import type { Row } from '../blocks/row.ts';
import { hiddenIdByte, textOf } from '../bytes.ts';
import type { MachineState } from '../machine-state.ts';
import { Pacer } from '../pacer.ts';
import { headFlags } from '../records/record-codec.ts';
import type { RecordStore } from '../records/record-store.ts';
import { hasFlag } from '../records/session-format.ts';
import { recordOf } from '../records/stored-record.ts';
import { isMoving } from '../restore/restore-state.ts';
import { CollectionAudit } from './collection-audit.ts';

/** Audits all collections on request, over a point-in-time view of the applied state. */
export class TreeCheck {
  /** What the last completed audit found. */
  problem: string | undefined;
  readonly #state: MachineState;
  readonly #records: RecordStore;
  readonly #yieldTurn: () => Promise<void>;
  #running: Promise<void> | undefined;

  constructor(state: MachineState, records: RecordStore, yieldTurn: () => Promise<void>) {
    this.#state = state;
    this.#records = records;
    this.#yieldTurn = yieldTurn;
  }

  /** Concurrent callers share one scan. */
  run(): Promise<void> {
    this.#running ??= this.#scan().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #scan(): Promise<void> {
    const { collections, restore } = this.#state;
    if (collections.nextId === 0 || isMoving(restore)) return;
    const { table } = this.#records;
    const view = table.openView();
    const pacer = new Pacer(this.#yieldTurn, table.stored.io.options.batchBytes);
    const audit = new CollectionAudit();
    const visit = (row: Row): undefined => {
      if (row.bytes[row.keyAt] !== hiddenIdByte && !hasFlag(row.view, row.valueAt, headFlags.collection)) return;
      const record = recordOf(row, textOf(row.key));
      audit.add({ id: record.id, collectionBytes: record.collectionBytes, data: view.overflowOf(row) ?? record.data });
      pacer.spend(1, record.sizeBytes);
    };
    try {
      for await (const _ of view.scan({}, pacer, visit));
      this.problem = audit.problem();
    } finally {
      view.close();
    }
  }
}
