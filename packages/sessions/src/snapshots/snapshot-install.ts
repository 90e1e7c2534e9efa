import { viewOf } from '@holdfast/base';
import { decodeArray, Fields, RequestError } from '@holdfast/protocol';
import type { Engine, EnginePair } from '@holdfast/storage';
import { keyOf } from '@holdfast/tables';
import { clientKey, stagedKey } from '../engine/keys.ts';
import { TableStore } from '../engine/table-store.ts';
import { decodeState, type MachineState } from '../machine-state.ts';
import { ACCESS_VALUE_BYTES } from '../records/access-table.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import { hasStoredChunks } from '../restore/restore-state.ts';
import { TOMBSTONE_BYTES, timedTombstoneBytesAt } from '../restore/tombstones.ts';
import type { SessionMachineOptions } from '../types.ts';
import { builtInVersions } from '../versions.ts';
import { BlockLoader } from './block-items.ts';
import { ItemLoader } from './row-items.ts';
import { damagedSnapshot, itemBatches, itemKinds } from './snapshot-items.ts';
import { checkPreamble, preambles } from './snapshot-preamble.ts';
import { generationsOf } from './state-audit.ts';

const CLIENT_ID_BYTES = 16;
/** Rows are buffered until they fill this many segments, then sorted and written. Older backups have them unsorted. */
const BUFFERED_SEGMENTS = 2;

/**
 * Replaces the contents of an engine by a snapshot. The engine counts as empty until the result is committed.
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED; the engine is empty then
 */
export async function stageSnapshot(
  engine: Engine,
  chunks: AsyncIterable<Uint8Array>,
  options: SessionMachineOptions,
): Promise<Pick<Installation, 'state' | 'commit'>> {
  await engine.clear();
  try {
    return await load(engine, chunks, options);
  } catch (error) {
    await engine.clear();
    if (error instanceof RequestError && error.code === 'VALIDATION') throw damagedSnapshot(error.message);
    throw error;
  }
}

async function load(
  engine: Engine,
  chunks: AsyncIterable<Uint8Array>,
  options: SessionMachineOptions,
): Promise<Installation> {
  const { hashBytes, versions = builtInVersions } = options;
  let installation: Installation | undefined;
  let hash = 0;
  let hasPreamble = false;
  let hasTrailer = false;
  for await (const items of itemBatches(chunks)) {
    for (const { kind, payload } of items) {
      if (hasTrailer) throw damagedSnapshot('unexpected items after the checksum trailer');
      if (!hasPreamble) {
        if (kind !== itemKinds.preamble) throw damagedSnapshot('invalid header');
        checkPreamble(preambles.state, payload, versions);
        hasPreamble = true;
      } else if (kind === itemKinds.state) {
        if (installation !== undefined) throw damagedSnapshot('duplicate state record');
        installation = new Installation(engine, decodeState(payload, versions), options);
      } else if (installation === undefined) {
        throw damagedSnapshot('the state record is not the first item');
      } else if (kind === itemKinds.trailer) {
        installation.check(payload, hash);
        hasTrailer = true;
      } else installation.add(kind, payload);
      hash = hashBytes(payload, hash) >>> 0;
    }
    await installation?.catchUp();
  }
  if (!hasTrailer || installation === undefined) throw damagedSnapshot('it is truncated');
  return installation;
}

class Installation {
  readonly state: MachineState;
  readonly store: TableStore;
  readonly #loader: ItemLoader;
  readonly #blocks: BlockLoader;
  readonly #generations: ReturnType<typeof generationsOf>;
  #stagedChunks = 0;

  constructor(engine: Engine, state: MachineState, options: SessionMachineOptions) {
    this.state = state;
    this.store = new TableStore(engine, state.counters.shards, options);
    // Filling the cache would slow the installation down, for sessions that may never be read.
    this.store.caches.setEnabled(false);
    this.#loader = new ItemLoader(options.hashBytes);
    this.#blocks = new BlockLoader(this.store);
    this.#generations = generationsOf(state);
  }

  add(kind: number, payload: Uint8Array): void {
    const { tables, pacer } = this.store;
    pacer.spend(1, payload.length);
    for (const { sessions, userIndexes, sessionKind, userIndexKind, audit } of this.#generations) {
      if (kind === sessionKind) audit.session(this.#loader.session(tables[sessions], payload));
      if (kind === userIndexKind) audit.userIndex(this.#loader.userIndex(tables[userIndexes], payload));
      if (kind === sessionKind || kind === userIndexKind) return;
    }
    if (kind === itemKinds.block) this.#blocks.block(payload);
    else if (kind === itemKinds.segment) this.#blocks.segment(payload);
    else if (kind === itemKinds.run) this.#blocks.run(payload);
    else if (kind === itemKinds.access)
      this.#loader.fixed(tables.accesses, payload, ACCESS_VALUE_BYTES, 'a read count');
    else if (kind === itemKinds.missedDeletions) this.#loader.row(tables.misses, payload, 'a missed deletion');
    else if (kind === itemKinds.tombstone || kind === itemKinds.timedTombstone) {
      const valueBytes = kind === itemKinds.tombstone ? TOMBSTONE_BYTES : timedTombstoneBytesAt(payload, 0);
      this.#loader.fixed(tables.tombstones, payload, valueBytes, 'a tombstone');
    } else if (kind === itemKinds.client) {
      tables.system.set(keyOf(clientKey(payload.subarray(0, CLIENT_ID_BYTES))), payload.subarray(CLIENT_ID_BYTES));
    } else if (kind === itemKinds.spilledClient) {
      if (payload.length <= CLIENT_ID_BYTES + 8) throw damagedSnapshot('a spilled client is too short');
      tables.spilledClients.set(keyOf(payload.subarray(0, CLIENT_ID_BYTES)), payload.subarray(CLIENT_ID_BYTES));
    } else if (kind === itemKinds.staged) {
      if (payload.length < 4) throw damagedSnapshot('a staged chunk is too short');
      tables.system.set(keyOf(stagedKey(viewOf(payload).getUint32(0))), payload.subarray(4));
      this.#stagedChunks += 1;
    } else {
      throw new RequestError({
        code: 'UPGRADE_REQUIRED',
        problem: `the state snapshot contains items of unknown kind ${kind}`,
      });
    }
  }

  /** Call between batches of items. Writes out full buffers, and yields to the event loop if that is due. */
  async catchUp(): Promise<void> {
    const { store } = this;
    store.freeMemory();
    if (store.dirtyBytes >= BUFFERED_SEGMENTS * store.io.options.segmentBytes) await store.spill();
    if (store.io.isFull) await store.io.send();
    if (store.pacer.spend(0)) await store.pacer.pause();
  }

  /** Writes the checkpoint that makes the installed state valid. */
  async commit(systemRows: readonly EnginePair[]): Promise<TableStore> {
    await this.store.checkpoint(this.state, [systemRows.map((row) => ({ type: 'put', ...row }))]);
    this.store.caches.setEnabled(true);
    return this.store;
  }

  /** The loaded rows, the state record and the trailer must agree. */
  check(trailer: Uint8Array, hash: number): void {
    const { restore, counters } = this.state;
    const fields = new Fields(decodeArray(trailer, 'the checksum trailer'), 'the checksum trailer');
    if (fields.integer('hash') !== hash) throw damagedSnapshot('checksum mismatch');
    const numbers: number[] = [];
    while (fields.left > 0) numbers.push(fields.integer('counter'));
    if (!ShardCounters.import(numbers).equals(counters)) throw damagedSnapshot('state hash mismatch in the trailer');
    const chunks = hasStoredChunks(restore) ? restore.chunks : 0;
    if (this.#stagedChunks !== chunks)
      throw damagedSnapshot(`it contains ${this.#stagedChunks} of ${chunks} staged chunks`);
    // A snapshot sent as raw blocks, instead of row by row, needs no audit here: the sender audited the rows in those
    // blocks, and the checksum shows that they arrived unchanged.
    if (this.#blocks.isUsed) return;
    for (const { audit } of this.#generations) {
      const problem = audit.problem();
      if (problem !== undefined) throw damagedSnapshot(problem);
    }
  }
}
