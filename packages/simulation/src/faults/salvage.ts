/**
 * Checks offline repair (salvage) of a node with one damaged engine block or log file. Neither the repair, nor merging a
 * backup afterwards, may leave a session (a stored key) in an outdated state, unless its last write is unreadable.
 */
import { crc32 } from 'node:zlib';
import {
  type Answers,
  type Command,
  encodeBatch,
  encodeCommandBody,
  type ListItem,
  operationCodes,
} from '@holdfast/protocol';
import { openStorage, openSurvivor, type StorageBootPorts, salvageSurvivor } from '@holdfast/replica';
import { restoreChunks, type SessionMachine, writesOf } from '@holdfast/sessions';
import { checksum, Log, type MemoryDisk, type NodeRecord } from '@holdfast/storage';
import { SimulatedEngine } from '../disk/simulated-engine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';

type Backup = Awaited<ReturnType<typeof backUpCheckpoint>>;

/** Reads the expected sessions from the undamaged node, before and after merging a backup. May write to the disk. */
export async function readIntact(ports: StorageBootPorts, record: NodeRecord) {
  const backup = await backUpCheckpoint(ports, record);
  const intact = await openSurvivor(ports, record);
  const expected = await sessionDigests(intact.machine);
  // Disable flushes, so that the trial merge below never reaches the storage engine.
  intact.machine.flushOnlyIf(() => false);
  const expectedAfterMerge = await merge(intact.machine, backup);
  await intact.close();
  return { backup, expected, expectedAfterMerge };
}

/** What damage to one log file has left readable. */
interface LogRemains {
  /** The last committed entry in the files before it. */
  readonly commitIndex: number;
  /** The sessions that the files after it name. */
  readonly laterIds: readonly string[];
}

/** Flips one bit in a log file. */
export async function damageLog(
  { random }: World,
  disk: MemoryDisk,
  ports: StorageBootPorts,
  { clusterId, nodeId }: NodeRecord,
): Promise<LogRemains> {
  const directory = ports.directory.logDirectory;
  const names = (await ports.disk.list(directory)).filter((name) => name.endsWith('.log')).sort();
  const position = random.nemesis.below(names.length);
  const options = { directory, clusterId, nodeId, randomBytes: ports.randomBytes, readOnly: true };
  const open = (files: string[]) => (files.length === 0 ? undefined : Log.open(ports.disk, { ...options, files }));
  const [before, after] = [await open(names.slice(0, position)), await open(names.slice(position + 1))];
  const commitIndex = Math.min(before?.initialState().hardState.commit ?? 0, before?.lastIndex() ?? 0);
  const laterIds = (after?.entries(after.firstIndex(), after.lastIndex() + 1, Number.MAX_SAFE_INTEGER) ?? [])
    .filter(({ type }) => type === 'EntryNormal')
    .flatMap(({ index, term, data }) => [...writesOf({ index, term, payload: data })].flatMap(({ ids }) => ids));
  for (const log of [before, after]) await log?.close();
  const path = `${directory}/${names[position]}`;
  const usedBytes = disk.contents(path).findLastIndex((byte) => byte !== 0) + 1;
  if (usedBytes > 0) disk.corrupt(path, random.nemesis.below(usedBytes), 1 << random.nemesis.below(8));
  return { commitIndex, laterIds };
}

export async function destroyBlock({ random, counts }: World, { disk, directory }: StorageBootPorts): Promise<void> {
  const engine = await SimulatedEngine.open({
    disk,
    directory: directory.engineDirectory,
    delay: async () => {},
    counts,
  });
  await engine.loseBlock(random.nemesis);
  await engine.close();
}

/** Repairs the damaged node offline, and checks its sessions. The caller must restore the disk. */
export async function checkSalvage(
  { counts }: World,
  ports: StorageBootPorts,
  record: NodeRecord,
  { backup, expected, expectedAfterMerge }: Awaited<ReturnType<typeof readIntact>>,
  logRemains?: LogRemains,
): Promise<void> {
  const { machine, losses, close } = await salvageSurvivor({ ...ports, report: () => {} }, record);
  const { appliedIndex } = machine;
  const found = await sessionDigests(machine);
  const awaitsBackup = backup.revision < machine.restores.salvageRevision || machine.restores.isInDoubt(backup);
  const merged = expectedAfterMerge && !machine.restores.isInDoubt(backup) ? await merge(machine, backup) : undefined;
  await close();
  const check = (invariant: string, ids: readonly string[], problem: string, countMax = 0) => {
    if (ids.length > countMax) throw new Violation(invariant, `${ids} ${problem}; reported: ${JSON.stringify(losses)}`);
  };
  const outdated = (actual: Map<string, string> | undefined, wanted: Map<string, string> | undefined) =>
    [...(actual ?? [])].flatMap(([id, digest]) => (digest === wanted?.get(id) ? [] : [id]));
  // A reported log problem excuses the writes in the damaged file, but not those on either side of it.
  const remains = losses.logProblem === null ? undefined : logRemains;
  const stale = outdated(found, expected).filter((id) => remains?.laterIds.includes(id) ?? true);
  check('a salvage keeps nothing outdated', stale, 'are stale or were deleted');
  check('a merge after a salvage undoes nothing', outdated(merged, expectedAfterMerge), 'are stale or were deleted');
  if (remains !== undefined) {
    const skipped = appliedIndex < remains.commitIndex ? [`entries ${appliedIndex + 1} to ${remains.commitIndex}`] : [];
    check('a salvage reports its losses', skipped, 'are readable, but were not replayed');
    counts.salvagesOfBrokenLogs += 1;
    return;
  }
  const named = new Set(losses.sessions.map(({ id }) => id));
  if (!awaitsBackup) check('a salvage reports its losses', [...named], 'are dropped, but await no merge');
  const unnamed = [...expected.keys()].filter((id) => !found.has(id) && !named.has(id));
  // `losses` must name or count every missing session, unless the repair could not replay a committed restore from a
  // backup. The number of sessions in that restore is unknown.
  if (!losses.lostRestore) check('a salvage reports its losses', unnamed, 'are missing', losses.unidentifiedSessions);
  counts.salvages += 1;
  counts.sessionsLostInSalvages += losses.sessions.length + losses.unidentifiedSessions;
}

async function backUpCheckpoint(ports: StorageBootPorts, record: NodeRecord) {
  const { machine, engine, log } = await openStorage(ports, record);
  await machine.restores.finish(() => false);
  const snapshot = await machine.snapshotChunks({ withoutMembers: true });
  const chunks: Uint8Array[] = [];
  for await (const { chunk } of restoreChunks(snapshot.chunks, checksum, 65_536)) chunks.push(chunk);
  await snapshot.release();
  for (const part of [machine, engine, log]) await part.close();
  return { chunks, revision: machine.revision, index: machine.appliedIndex };
}

/** Merges the backup into the state, and returns the session digests. Undefined if another restore is in progress. */
async function merge(machine: SessionMachine, { chunks, revision }: Backup): Promise<Map<string, string> | undefined> {
  const restoreId = 'after the salvage';
  const commands: Command[] = [
    { type: 'restore-begin', restoreId, mode: 'merge', deletedAfter: revision },
    ...chunks.map((chunk, number): Command => ({ type: 'restore-chunk', restoreId, number, chunk })),
    { type: 'restore-commit', restoreId, chunks: chunks.length },
  ];
  for (const command of commands) {
    const header = { originNode: 1, originIncarnation: 1, batchNumber: 1, timeMs: machine.logTimeMs };
    const logged = {
      identity: undefined,
      operationCode: operationCodes[command.type],
      body: encodeCommandBody(command),
    };
    const entry = {
      index: machine.appliedIndex + 1,
      term: machine.appliedTerm,
      payload: encodeBatch(header, [logged]),
    };
    if (machine.apply(entry).replies[0]?.ok !== true) return undefined;
  }
  await machine.restores.finish(() => false);
  return sessionDigests(machine);
}

/**
 * A digest of each session's data, user and expiry, by ID. A repair may change revisions, creation times and access
 * counts.
 */
export async function sessionDigests(
  machine: SessionMachine,
  isIncluded = (_item: ListItem) => true,
): Promise<Map<string, string>> {
  const digests = new Map<string, string>();
  let cursor: string | null = null;
  do {
    const page: Answers['list'] = await machine.list({ filter: {}, limit: 1_000, cursor, withData: true });
    for (const { id, data, metadata } of page.items.filter(isIncluded)) {
      digests.set(id, [crc32(data ?? ''), metadata.user, metadata.expiresAt].join());
    }
    cursor = page.cursor;
  } while (cursor !== null);
  return digests;
}
