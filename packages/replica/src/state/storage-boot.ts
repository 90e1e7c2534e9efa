/** Opens a node's storage: the log, the engine, the snapshot files, and a state machine that matches them. */
import { RequestError } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import { hasRowLayout, SessionMachine, type SessionMachineOptions, secretParts } from '@holdfast/sessions';
import {
  commitStagedEngine,
  dropEngineAside,
  type Engine,
  type EngineOptions,
  isEngineAside,
  Log,
  type LogOptions,
  type NodeRecord,
  noCompression,
  openEngine,
  putEngineBack,
  SnapshotFiles,
  StorageError,
  setEngineAside,
  stagedEnginePath,
} from '@holdfast/storage';
import { PeerMemoryFile } from '../members/peer-memory-file.ts';
import { saveBootstrapState } from './bootstrap-state.ts';
import { convertEngine, settleConversion } from './conversion.ts';
import type { IncomingSnapshot } from './snapshot-receiver.ts';
import type { StorageBootPorts } from './storage-boot-ports.ts';

/** The initial state of a cluster that one node starts: node 1 alone, as if from a snapshot at index 1. */
const bootstrap: SnapshotMeta = {
  index: 1,
  term: 1,
  conf: { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
};
/** The empty initial state of a joining node, which a snapshot later replaces. */
const nothing: SnapshotMeta = {
  index: 0,
  term: 0,
  conf: { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
};
const FIRST_NODE_ID = 1;

export interface Stored {
  readonly log: Log;
  readonly engine: Engine;
  readonly snapshotFiles: SnapshotFiles;
  readonly machine: SessionMachine;
  readonly machineOptions: SessionMachineOptions;
  readonly peerMemory: PeerMemoryFile;
  /** The engine was found in the row layout of version 0.1.0. */
  readonly isConverted?: boolean;
  /** A counter that increases each time the node starts. */
  readonly bootCounter: number;
}

type OpenedState = Pick<Stored, 'engine' | 'machine' | 'isConverted'>;

/**
 * Creates the log of a new node. An unused log left by an interrupted start is kept.
 * @throws {StorageError} `LOG_EXISTS` if an existing log has been used; nothing is removed
 */
export async function createLog(ports: StorageBootPorts, record: NodeRecord): Promise<void> {
  const { disk, directory } = ports;
  const { founders: initialMembers } = record;
  const alone = record.nodeId === FIRST_NODE_ID ? bootstrap : nothing;
  const base = initialMembers === undefined ? alone : await saveBootstrapState(ports, record, initialMembers);
  const hardState = { term: base.term, vote: 0, commit: base.index };
  if (await Log.exists(disk, directory.logDirectory)) return refuseUsedLog(ports, record, base);
  const log = await Log.create(disk, { ...logOptions(ports, record), base, hardState });
  await log.close();
}

async function refuseUsedLog(ports: StorageBootPorts, record: NodeRecord, base: SnapshotMeta): Promise<void> {
  const log = await Log.open(ports.disk, logOptions(ports, record));
  const { term, vote } = log.initialState().hardState;
  const isUsed = log.lastIndex() !== base.index || term !== base.term || vote !== 0;
  await log.close();
  if (isUsed) throw new StorageError({ code: 'LOG_EXISTS', directory: ports.directory.logDirectory });
}

/**
 * Opens all storage. An engine that is damaged, or older than the start of the log, is rebuilt from the newest snapshot
 * file that matches the log, or from another member. The old engine is removed only after that. If the engine is ahead
 * of the log, the log has lost entries: this throws `LOG_SHORT` and keeps the engine.
 * @throws {StorageError}
 * @throws {RequestError} CORRUPT if neither this disk nor another member can provide the state
 */
export async function openStorage(ports: StorageBootPorts, record: NodeRecord): Promise<Stored> {
  const { disk, directory, hashBytes } = ports;
  const action = ports.readOnly ? 'skipped' : 'truncated';
  const log = await Log.open(disk, {
    ...logOptions(ports, record),
    onTornTail: (tail) => ports.report?.('warn', `${action} an incomplete write at the end of the WAL`, { ...tail }),
  });
  try {
    const snapshotFiles = await openSnapshotFiles(ports, record);
    const erasedIndex = Math.min(record.erasedIndex ?? 0, log.lastIndex());
    const machineOptions = { ...machineOptionsOf(ports, record), erasedIndex };
    const state = await openState(ports, record, log, snapshotFiles, machineOptions);
    const peerMemory = await PeerMemoryFile.open({ disk, directory: directory.path, hashBytes });
    const { bootCounter } = record;
    return { ...state, log, snapshotFiles, machineOptions, peerMemory, bootCounter };
  } catch (error) {
    await log.close();
    throw error;
  }
}

export function openSnapshotFiles(ports: StorageBootPorts, { clusterId }: NodeRecord): Promise<SnapshotFiles> {
  const { disk, directory, compression = noCompression, keyring, randomBytes } = ports;
  const envelope = { compression, keyring, randomBytes };
  return SnapshotFiles.open(disk, directory.snapshotDirectory, clusterId, envelope, ports.readOnly);
}

export function machineOptionsOf(ports: StorageBootPorts, record: NodeRecord): SessionMachineOptions {
  const { hashBytes, yieldTurn, versions, sessionMemoryBytes, history } = ports;
  return {
    shards: record.shards,
    hashBytes,
    cursorSecret: record.clusterId,
    yieldTurn,
    history,
    bootstrap: record.nodeId === FIRST_NODE_ID ? bootstrap : nothing,
    ...(versions === undefined ? {} : { versions }),
    ...(sessionMemoryBytes === undefined ? {} : { memoryBytes: sessionMemoryBytes }),
    ...ports.machineOptions,
  };
}

async function openState(
  ports: StorageBootPorts,
  record: NodeRecord,
  log: Log,
  snapshotFiles: SnapshotFiles,
  options: SessionMachineOptions,
): Promise<OpenedState> {
  const { directory, compression = noCompression, keyring, yieldTurn } = ports;
  const encryption = keyring === undefined ? undefined : { keyring, secretParts };
  const { backend } = record;
  const engineOptions = { backend, directory: directory.engineDirectory, compression, sealing: encryption, yieldTurn };
  if (isStored(engineOptions)) await settleConversion(ports, engineOptions);
  const kept = await openExisting(ports, engineOptions, log, options);
  return kept ?? rebuild(ports, engineOptions, log, snapshotFiles, options);
}

/** Builds a new engine. The old one is set aside meanwhile, and is put back if the rebuild fails. */
async function rebuild(
  ports: StorageBootPorts,
  engineOptions: EngineOptions,
  log: Log,
  snapshotFiles: SnapshotFiles,
  options: SessionMachineOptions,
): Promise<OpenedState> {
  const { directory } = engineOptions;
  const isOnDisk = isStored(engineOptions);
  if (isOnDisk) await setEngineAside(directory);
  let engine: Engine | undefined;
  try {
    engine = await (ports.openEngine ?? openEngine)(engineOptions);
    const machine = await fill(engine, ports, log, snapshotFiles, options);
    if (isOnDisk && isEngineAside(directory)) {
      await dropEngineAside(directory);
      ports.report?.('info', 'rebuilt the storage engine and removed the old one');
    }
    return { engine, machine };
  } catch (error) {
    await engine?.close();
    // If this fails too, the next start finds the old engine still set aside.
    if (isOnDisk) await putEngineBack(directory).catch(() => {});
    throw error;
  }
}

/** Fills a new engine from the newest usable snapshot file, from the log alone, or from another member. */
async function fill(
  engine: Engine,
  { directory, fetchState }: StorageBootPorts,
  log: Log,
  snapshotFiles: SnapshotFiles,
  options: SessionMachineOptions,
): Promise<SessionMachine> {
  let damage: unknown;
  for (const snapshot of coveredByLog(snapshotFiles, log)) {
    try {
      return await SessionMachine.install(engine, snapshotFiles.read(snapshot), options);
    } catch (error) {
      if (!isDamage(error)) throw error;
      damage ??= error;
    }
  }
  await engine.clear();
  const empty = await SessionMachine.open(engine, options);
  if (isCovered(empty, log)) return empty;
  try {
    if (fetchState === undefined) throw damage ?? new Error('no member is available to send a snapshot');
    return await fetchedState(fetchState, log, ({ meta, chunks }) =>
      SessionMachine.stage(engine, snapshotFiles.tee(meta, chunks), options),
    );
  } catch (error) {
    if (error instanceof StorageError) throw error;
    throw lostState(directory.path, log, error);
  }
}

/**
 * Fetches a snapshot from another member into a durable file, and installs it. A log that does not match the snapshot
 * restarts after it. The term and vote are kept, unless the snapshot's term is higher.
 * @throws any error of the transfer or of local writes
 */
async function fetchedState(
  fetchState: NonNullable<StorageBootPorts['fetchState']>,
  log: Log,
  stage: (state: IncomingSnapshot) => Promise<() => Promise<SessionMachine>>,
): Promise<SessionMachine> {
  const indexMin = log.firstIndex() - 1;
  let kept: { readonly meta: SnapshotMeta; readonly complete: () => Promise<SessionMachine> } | undefined;
  await fetchState(indexMin, async ({ meta, chunks }) => {
    if (meta.index < indexMin)
      throw new Error(`received a snapshot at index ${meta.index}, expected at least ${indexMin}`);
    kept = { meta, complete: await stage({ meta, chunks }) };
  });
  if (kept === undefined) throw new Error('no snapshot was installed');
  if (log.term(kept.meta.index) !== kept.meta.term) await restartLogAfter(log, kept.meta);
  return kept.complete();
}

/** Resets the log to start after a snapshot. That is safe: entries that conflict with a snapshot were never committed. */
function restartLogAfter(log: Log, snapshot: SnapshotMeta): Promise<void> {
  const { term, vote } = log.initialState().hardState;
  const promised = snapshot.term > term ? { term: snapshot.term, vote: 0 } : { term, vote };
  const hardState = { ...promised, commit: snapshot.index };
  return new Promise((resolve, reject) => {
    log.append({ snapshot, entries: [], hardState }, (error) => (error === undefined ? resolve() : reject(error)));
  });
}

function lostState(directory: string, log: Log, cause: unknown): RequestError {
  const problem = `the state in ${directory} is lost: the log starts at entry ${log.firstIndex()}, and no snapshot of the earlier entries is available locally or from another member`;
  const why = cause instanceof Error ? `: ${cause.message}` : '';
  const hint = `nothing was deleted. If other members have the data, start them and then this node. Otherwise, see what can be rescued with holdfast recover --data ${directory} --salvage --dry-run`;
  return new RequestError({ code: 'CORRUPT', problem: `${problem}${why}`, hint }, { cause });
}

/** Whether the log continues from this state's last applied entry. */
export function isCovered(state: Pick<SessionMachine, 'appliedIndex' | 'appliedTerm'>, log: Log): boolean {
  const { appliedIndex, appliedTerm } = state;
  return appliedIndex >= log.firstIndex() - 1 && log.term(appliedIndex) === appliedTerm;
}

/** The snapshot files from which the log continues, newest first. */
export function coveredByLog(snapshotFiles: SnapshotFiles, log: Log): SnapshotMeta[] {
  const isCovering = ({ index, term }: SnapshotMeta) => index >= log.firstIndex() - 1 && log.term(index) === term;
  return snapshotFiles.list().filter(isCovering).reverse();
}

/** Opens the existing engine. Closes it and returns undefined if it is unreadable, or the log does not continue from it. */
async function openExisting(
  ports: StorageBootPorts,
  engineOptions: EngineOptions,
  log: Log,
  options: SessionMachineOptions,
): Promise<OpenedState | undefined> {
  const { directory, report = () => {} } = ports;
  // An earlier run set the engine aside as unusable. Do not trust it, even if it would open now.
  if (isStored(engineOptions) && isEngineAside(directory.engineDirectory)) {
    report('warn', 'moved the unusable storage engine aside; rebuilding it');
    return undefined;
  }
  let engine: Engine | undefined;
  try {
    engine = await (ports.openEngine ?? openEngine)(engineOptions);
    const isConverted = hasRowLayout(engine);
    if (isConverted) engine = await openConverted(ports, engine, engineOptions, options);
    const machine = await SessionMachine.open(engine, options);
    if (isCovered(machine, log)) return { engine, machine, isConverted };
    refuseShortLog(machine, log, directory.logDirectory);
    if (isStored(engineOptions)) {
      const { appliedIndex } = machine;
      // An empty engine needs no warning: the initial members of a new cluster start this way.
      report(
        appliedIndex === 0 ? 'info' : 'warn',
        'the storage engine is older than the start of the log; rebuilding it',
        {
          appliedIndex,
          logFrom: log.firstIndex(),
        },
      );
    }
  } catch (error) {
    if (!isDamage(error)) {
      await engine?.close();
      throw error;
    }
    report('error', 'the storage engine is damaged; rebuilding it', { problem: error.message });
  }
  await engine?.close();
  return undefined;
}

/** Converts and closes an engine in the row layout, and opens the result. */
async function openConverted(
  ports: StorageBootPorts,
  source: Engine,
  engineOptions: EngineOptions,
  options: SessionMachineOptions,
): Promise<Engine> {
  const { convertInto, report } = ports;
  const { directory } = engineOptions;
  const target = { ...engineOptions, directory: convertInto ?? stagedEnginePath(directory) };
  if (convertInto === undefined) report?.('warn', 'converting the storage engine from the format of version 0.1.0');
  await convertEngine(ports, source, target, options);
  await source.close();
  if (convertInto !== undefined) return openEngine(target);
  await commitStagedEngine(directory);
  report?.('warn', 'converted the storage engine; version 0.1.0 can no longer open it');
  return openEngine(engineOptions);
}

/**
 * A log that lacks applied entries has lost acknowledged data. That is certain, because an entry is applied only once
 * it is durable in the local log, and a snapshot is installed only once the log restarts after it.
 */
function refuseShortLog({ appliedIndex, appliedTerm }: SessionMachine, log: Log, directory: string): void {
  if (appliedIndex < log.firstIndex() - 1) return;
  throw new StorageError({ code: 'LOG_SHORT', directory, lastIndex: log.lastIndex(), appliedIndex, appliedTerm });
}

function isStored({ backend }: EngineOptions): boolean {
  return backend !== 'memory';
}

export function isDamage(error: unknown): error is StorageError | RequestError {
  if (error instanceof RequestError) return error.code === 'CORRUPT';
  return error instanceof StorageError && (error.code === 'ENGINE_DAMAGED' || error.code === 'SNAPSHOT_DAMAGED');
}

export function logOptions(ports: StorageBootPorts, record: NodeRecord): LogOptions {
  const { directory, randomBytes, keyring, logKeepBytes, logSegmentBytes, logSyncs } = ports;
  return {
    directory: directory.logDirectory,
    clusterId: record.clusterId,
    nodeId: record.nodeId,
    randomBytes,
    keyring,
    keepSizeBytes: logKeepBytes,
    segmentSizeBytes: logSegmentBytes,
    cacheBytes: ports.logCacheBytes,
    syncs: logSyncs,
    readOnly: ports.readOnly,
  };
}
