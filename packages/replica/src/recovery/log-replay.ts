/** Applies a stopped node's log to a working copy of its state. */
import { Threshold } from '@holdfast/base';
import { invalid } from '@holdfast/protocol';
import { confAfter, decodeConfChange, type Entry, type LogIndex } from '@holdfast/raft';
import { type LogEntry, type LoggedWrite, type SessionMachine, writesOf } from '@holdfast/sessions';
import type { Log } from '@holdfast/storage';
import { addsRemovedMember } from '../state/applier.ts';
import { applyFailure } from '../state/apply-failure.ts';
import { ReplayPosition } from '../state/replay-position.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';

const READ_BYTES = 1_048_576;
const flushBytes = new Threshold('replica.recoveryFlushBytes', 64 * 1_048_576, [1, 2_048]);

/** The entries at the end of the log that the replay did not apply. */
export interface DroppedEntries {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly writes: readonly LoggedWrite[];
}

interface Replayer {
  readonly machine: SessionMachine;
  apply(entry: LogEntry): unknown;
}

export function exactReplayer(machine: SessionMachine): Replayer {
  return { machine, apply: (entry) => machine.apply(entry) };
}

/** @throws {RequestError} VALIDATION unless a replay that begins after `appliedIndex` can stop before entry `until` */
export function checkUntil(until: LogIndex | undefined, appliedIndex: LogIndex, lastIndex: LogIndex): void {
  if (until === undefined || (until > appliedIndex && until <= lastIndex + 1)) return;
  const problem =
    until > appliedIndex
      ? `--until ${until} is beyond this node's log, which ends at entry ${lastIndex}`
      : `--until ${until} is too early: the state on this node's disk already includes entry ${appliedIndex}`;
  const range = `specify an index from ${appliedIndex + 1} to ${lastIndex}, or omit --until`;
  const advice = appliedIndex < lastIndex ? range : 'omit --until, because there is no entry to replay';
  throw invalid(problem, until > appliedIndex ? advice : `${advice}. To go back further, restore a backup`);
}

/**
 * @param until the first entry that is not applied. By default, the whole log is applied.
 * @throws {ApplyFailure | StorageError} or UPGRADE_REQUIRED; the machine is then unusable
 */
export async function replayLog(
  { disk, directory, report }: StorageBootPorts,
  replayer: Replayer,
  log: Log,
  until = log.lastIndex() + 1,
): Promise<void> {
  const { machine } = replayer;
  await finishRestore(replayer);
  if (machine.appliedIndex + 1 >= until) return;
  const ports = { disk, directory: directory.path, report };
  const position = await ReplayPosition.open(ports, machine.appliedIndex, until);
  try {
    for (const entry of entriesOf(log, machine.appliedIndex + 1, until)) {
      position.enter(entry.index);
      try {
        apply(replayer, entry);
        await finishRestore(replayer);
      } catch (error) {
        throw applyFailure(entry.index, error);
      }
      position.leave(entry.index);
      await flushIfDue(machine);
    }
  } finally {
    await position.close();
  }
}

export async function flushIfDue(machine: SessionMachine): Promise<void> {
  if (flushBytes.isReachedBy(machine.dirtyBytes)) await machine.flush();
}

export function entriesAfter(log: Log, appliedIndex: LogIndex): DroppedEntries | undefined {
  const [firstIndex, lastIndex] = [appliedIndex + 1, log.lastIndex()];
  if (firstIndex > lastIndex) return undefined;
  const writes: LoggedWrite[] = [];
  for (const { type, index, term, data } of entriesOf(log, Math.max(firstIndex, log.firstIndex()), lastIndex + 1)) {
    if (type !== 'EntryNormal') writes.push({ index, operation: 'membership change', ids: [] });
    else for (const write of writesOf({ index, term, payload: data })) writes.push(write);
  }
  return { firstIndex, lastIndex, writes };
}

/** Yields the entries in `[from, to)` that are still in the log and contain commands. */
export function* commandEntries(log: Log, from: LogIndex, to: LogIndex): Generator<LogEntry> {
  const entries = entriesOf(log, Math.max(from, log.firstIndex()), Math.min(to, log.lastIndex() + 1));
  for (const { type, index, term, data } of entries) {
    if (type === 'EntryNormal' && data.length > 0) yield { index, term, payload: data };
  }
}

function* entriesOf(log: Log, from: LogIndex, to: LogIndex): Generator<Entry> {
  for (let index = from; index < to;) {
    const entries = log.entries(index, to, READ_BYTES) ?? [];
    if (entries.length === 0) throw new Error(`the log lacks entry ${index}`);
    yield* entries;
    index += entries.length;
  }
}

function apply(replayer: Replayer, { type, index, term, data }: Entry): void {
  if (type === 'EntryNormal') {
    replayer.apply({ index, term, payload: data });
    return;
  }
  const { machine } = replayer;
  const change = decodeConfChange(data);
  const conf = addsRemovedMember(machine, change) ? machine.conf : confAfter(machine.conf, change);
  machine.applyConfChange(index, term, conf);
}

export async function finishRestore({ machine: { restores } }: Replayer): Promise<void> {
  if (restores.isMoving) await restores.finish(() => false);
}
