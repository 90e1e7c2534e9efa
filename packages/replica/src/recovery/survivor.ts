/** The newest state that a stopped node can provide. */
import { invalid } from '@holdfast/protocol';
import type { LogIndex, Term } from '@holdfast/raft';
import { type LogEntry, SessionMachine } from '@holdfast/sessions';
import { copyEngine, type Engine, type NodeRecord, openEngine, recoveryWorkPaths } from '@holdfast/storage';
import { openStorage, type Stored } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';
import { checkUntil, entriesAfter, replayLog } from './log-replay.ts';
import { type Losses, noLosses } from './losses.ts';

interface SurvivorOptions {
  /** Accepts a joining node that has not received a state yet. */
  readonly allowsEmpty?: boolean;
  /** The log replay stops before this entry. */
  readonly until?: LogIndex | undefined;
}

export interface Survivor {
  readonly record: NodeRecord;
  /** The node's state, with its log applied. */
  readonly machine: SessionMachine;
  /** The last entry that the node knew to be committed. */
  readonly commitIndex: LogIndex;
  /** The revision at `commitIndex`, if later entries were applied. A salvage does not set it. */
  readonly committedRevision?: number | undefined;
  /** The highest term that the node has seen. */
  readonly term: Term;
  readonly losses: Losses;
  /** May be called more than once. */
  close(): Promise<void>;
}

/**
 * Opens a stopped node's state and, by default, applies its whole log. That includes entries past its commit index,
 * because the leader may have acknowledged them. They may also be uncommitted, so they are applied to a copy of the
 * state. The node can then still rejoin its old cluster.
 * @throws {StorageError | RequestError}
 */
export async function openSurvivor(
  ports: StorageBootPorts,
  record: NodeRecord,
  { allowsEmpty = false, until }: SurvivorOptions = {},
): Promise<Survivor> {
  const { replay } = recoveryWorkPaths(ports.directory.path);
  const workEngine = `${replay}/state`;
  const stored = await openUnchanged({ ...ports, convertInto: workEngine }, record, replay);
  const hasRowLayout = stored.isConverted === true;
  const isVolatile = record.backend === 'memory';
  let { engine, machine } = stored;
  let closing: Promise<void> | undefined;
  const release = async () => {
    await machine.close();
    await engine.close();
    await ports.disk.remove(replay);
  };
  try {
    if (!allowsEmpty) refuseEmpty(ports, machine);
    checkUntil(until, machine.appliedIndex, stored.log.lastIndex());
    const { term, commit } = stored.log.initialState().hardState;
    const commitIndex = Math.max(commit, machine.appliedIndex);
    await machine.restores.finish(() => false);
    if (!isVolatile && !hasRowLayout) {
      const encryption = ports.keyring && { keyring: ports.keyring };
      engine = await openEngine({
        backend: 'disk',
        directory: workEngine,
        compression: ports.compression,
        sealing: encryption,
      });
      machine = await moveState(stored, engine);
    }
    let committedRevision: number | undefined;
    const apply = (entry: LogEntry) => {
      if (entry.index > commitIndex) committedRevision ??= machine.revision;
      return machine.apply(entry);
    };
    await replayLog(ports, { machine, apply }, stored.log, until);
    const losses = { ...noLosses, entries: entriesAfter(stored.log, machine.appliedIndex) ?? null };
    return { record, machine, commitIndex, committedRevision, term, losses, close: () => (closing ??= release()) };
  } catch (error) {
    await release();
    throw error;
  } finally {
    await stored.log.close();
  }
}

/** Opens the node's storage without changing it. The engine is a copy below `scratch`. */
async function openUnchanged(ports: StorageBootPorts, record: NodeRecord, scratch: string): Promise<Stored> {
  if (record.backend !== 'disk') return openStorage({ ...ports, readOnly: true }, record);
  const { path, logDirectory, snapshotDirectory, engineDirectory } = ports.directory;
  const directory = { path, logDirectory, snapshotDirectory, engineDirectory: `${scratch}/engine` };
  try {
    await copyEngine(engineDirectory, directory.engineDirectory);
    return await openStorage({ ...ports, directory, readOnly: true }, record);
  } catch (error) {
    await ports.disk.remove(scratch);
    throw error;
  }
}

/** Copies the state to `target`, and closes the engine that it came from. */
async function moveState({ machine, engine, machineOptions }: Stored, target: Engine): Promise<SessionMachine> {
  try {
    const { chunks, release } = await machine.snapshotChunks();
    return await SessionMachine.install(target, chunks, machineOptions).finally(release);
  } finally {
    await machine.close();
    await engine.close();
  }
}

export function refuseEmpty({ directory }: StorageBootPorts, { appliedIndex }: SessionMachine): void {
  if (appliedIndex > 0) return;
  throw invalid(`${directory.path} never received the cluster's data`, 'use another node, or restore a backup');
}
