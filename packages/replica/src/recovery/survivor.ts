/** The newest state that a stopped node can provide. */
import { invalid } from '@holdfast/protocol';
import { confAfter, decodeConfChange, type Entry, type LogIndex, type Term } from '@holdfast/raft';
import { SessionMachine } from '@holdfast/sessions';
import { type Engine, type Log, type NodeRecord, openEngine, recoveryWorkPaths } from '@holdfast/storage';
import { addsRemovedMember } from '../state/applier.ts';
import { openStorage, type Stored } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';

const READ_BYTES = 1_048_576;
const FLUSH_BYTES = 64 * 1_048_576;

export interface Survivor {
  readonly record: NodeRecord;
  /** With the whole log applied. */
  readonly machine: SessionMachine;
  /** The last entry that the node knew to be committed. */
  readonly commitIndex: LogIndex;
  /** The highest term that the node has seen. */
  readonly term: Term;
  /** The directory is still in the format of version 0.1.0. */
  readonly hasRowLayout: boolean;
  /** May be called more than once. */
  close(): Promise<void>;
}

/**
 * Applies the whole log, because the leader may have acknowledged entries that this node did not know to be committed.
 * A leader may also still overwrite them, so they are applied to a copy: the node can rejoin its cluster afterwards.
 * @param options.allowsEmpty accepts a joining node that has not received a state yet
 * @throws {StorageError | RequestError}
 */
export async function openSurvivor(
  ports: StorageBootPorts,
  record: NodeRecord,
  { allowsEmpty = false } = {},
): Promise<Survivor> {
  const { replay } = recoveryWorkPaths(ports.directory.path);
  const stored = await openStorage({ ...ports, convertInto: replay }, record);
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
    if (machine.appliedIndex === 0 && !allowsEmpty) {
      throw invalid(
        `${ports.directory.path} never received the cluster's data`,
        'use another node, or restore a backup',
      );
    }
    const { term, commit } = stored.log.initialState().hardState;
    const commitIndex = Math.max(commit, machine.appliedIndex);
    await finishRestore(machine);
    if (!isVolatile && !hasRowLayout) {
      const sealing = ports.keyring && { keyring: ports.keyring };
      engine = await openEngine({ backend: 'disk', directory: replay, compression: ports.compression, sealing });
      machine = await moveState(stored, engine);
    }
    await replayLog(machine, stored.log);
    return { record, machine, commitIndex, term, hasRowLayout, close: () => (closing ??= release()) };
  } catch (error) {
    await release();
    throw error;
  } finally {
    await stored.log.close();
  }
}

/** Copies the state to `target`, and closes the node's own engine. */
async function moveState({ machine, engine, machineOptions }: Stored, target: Engine): Promise<SessionMachine> {
  try {
    const { chunks, release } = await machine.snapshotChunks();
    return await SessionMachine.install(target, chunks, machineOptions).finally(release);
  } finally {
    await machine.close();
    await engine.close();
  }
}

async function replayLog(machine: SessionMachine, log: Log): Promise<void> {
  while (machine.appliedIndex < log.lastIndex()) {
    const entries = log.entries(machine.appliedIndex + 1, log.lastIndex() + 1, READ_BYTES) ?? [];
    if (entries.length === 0) throw new Error(`the log lacks entry ${machine.appliedIndex + 1}`);
    for (const entry of entries) {
      apply(machine, entry);
      await finishRestore(machine);
      if (machine.dirtyBytes >= FLUSH_BYTES) await machine.flush();
    }
  }
}

function apply(machine: SessionMachine, { type, index, term, data }: Entry): void {
  if (type === 'EntryNormal') {
    machine.apply({ index, term, payload: data });
    return;
  }
  const change = decodeConfChange(data);
  const conf = addsRemovedMember(machine, change) ? machine.conf : confAfter(machine.conf, change);
  machine.applyConfChange(index, term, conf);
}

async function finishRestore({ restores }: SessionMachine): Promise<void> {
  if (restores.isMoving) await restores.finish(() => false);
}
