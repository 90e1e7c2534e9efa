/** Applies batches of per-session read counts. They are too frequent to be ordinary changes, so watchers get no events. */
import { type AccessCommand, type AccessRow, type AccessRows, limits, sinceVersion } from '@holdfast/protocol';
import { hashIdAt } from '@holdfast/tables';
import type { AccessTable } from '../records/access-table.ts';
import { GROUP_LENGTH } from '../records/record-store.ts';
import { isLive } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, done } from './context.ts';
import { LOOKUP_BYTES } from './work-meter.ts';

export function runAccess(context: Context, { accesses }: AccessCommand): Reply {
  const { state, records } = context;
  // While a backup is being merged in, count reads in the sessions themselves, because committing that restore discards
  // the separate table of read counts.
  const isMerging = state.restore?.mode === 'merge' && state.restore.generation !== null;
  const table = state.version >= sinceVersion.accessTable && !isMerging ? records.accesses : undefined;
  const counted = table === undefined ? countInSessions(context, accesses) : countInTable(context, table, accesses);
  if (counted > 0) state.revision += 1;
  return done('access', { counted });
}

/**
 * Counts reads without loading sessions, so a node may or may not notice that a session is gone, depending on its
 * cache. The result and the charged work must be the same on all nodes, so they include even the rows of such sessions.
 */
function countInTable({ state, records, work }: Context, table: AccessTable, accesses: AccessRows): number {
  work.charge(LOOKUP_BYTES * accesses.length);
  for (let row = 0; row < accesses.end;) {
    const idHashes = hashesOfGroup(accesses, row);
    table.table.prefetch(idHashes);
    for (const idHash of idHashes) {
      // Ignore a `createdRevision` in the future, or a session created later could inherit these counts.
      if (accesses.createdRevision(row) <= state.revision) table.add(records.table, accesses, row, idHash);
      row = accesses.after(row);
    }
  }
  return accesses.length;
}

function countInSessions(context: Context, accesses: AccessRows): number {
  const { work } = context;
  const from = work.bytes;
  let counted = 0;
  for (let row = 0; row < accesses.end;) {
    const idHashes = hashesOfGroup(accesses, row);
    context.records.prefetch(idHashes);
    for (const idHash of idHashes) {
      // Counts beyond the work limit are dropped.
      const isSpent = work.isEnforced && work.bytes - from > limits.commandWorkBytesMax;
      if (!isSpent && count(context, accesses, row, idHash)) counted += 1;
      row = accesses.after(row);
    }
  }
  return counted;
}

function hashesOfGroup(accesses: AccessRows, first: AccessRow): number[] {
  const hashes: number[] = [];
  for (let row = first; row < accesses.end && hashes.length < GROUP_LENGTH; row = accesses.after(row)) {
    hashes.push(hashIdAt(accesses.view, accesses.idFrom(row), accesses.after(row)));
  }
  return hashes;
}

/** Adds one row's read count and access time to its session. Returns false if that session no longer exists. */
function count(
  { state, records, times, work }: Context,
  accesses: AccessRows,
  row: AccessRow,
  idHash: number,
): boolean {
  const record = records.getByBytes(accesses, accesses.idFrom(row), accesses.after(row), idHash);
  work.charge(LOOKUP_BYTES + (record === undefined ? 0 : 2 * records.table.entries.valueBytesOf(record.address)));
  if (record === undefined || record.createdRevision !== accesses.createdRevision(row)) return false;
  if (!isLive(record, times.timeMs)) return false;
  const lastAccessedAt = Math.max(record.lastAccessedAt, accesses.lastAccessedAt(row));
  const accessCount = Math.min(record.accessCount + accesses.count(row), Number.MAX_SAFE_INTEGER);
  state.counters.accessed(record, lastAccessedAt, accessCount);
  state.counters.changedIds?.add(accesses.id(row));
  records.countAccess(record, lastAccessedAt, accessCount);
  return true;
}
