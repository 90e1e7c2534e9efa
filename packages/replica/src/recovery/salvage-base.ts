/** Chooses the starting state on which `recover --salvage` replays the log of a damaged data directory. */
import { corrupt, invalid } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import {
  type Checkpoint,
  hasRowLayout,
  readCheckpoint,
  type Salvage,
  SessionMachine,
  type SessionMachineOptions,
  salvageCheckpoint,
  salvageSnapshot,
} from '@holdfast/sessions';
import type { Engine, SnapshotFiles } from '@holdfast/storage';
import { coveredByLog, isCovered, isDamage } from '../state/storage-boot.ts';
import { endsBefore, type SalvagedLog } from './salvage-log.ts';
import type { WorkEngines } from './work-engines.ts';

export interface SalvageSources extends SalvagedLog {
  readonly path: string;
  readonly engines: WorkEngines;
  readonly snapshotFiles: SnapshotFiles;
  readonly options: SessionMachineOptions;
}

export interface SalvageBase {
  /** A temporary storage engine that holds the state. */
  readonly engine: Engine;
  /** Set if records had to be dropped before the replay. */
  readonly salvage?: Salvage;
}

/**
 * Opens the best starting state for a log replay, in this order of preference:
 * 1. An intact checkpoint that the log continues from.
 * 2. An intact snapshot that the log continues from, or the empty state if the log is complete.
 * 3. The readable part of such a checkpoint or snapshot.
 * 4. The newest state that the log does not continue from.
 * @throws {RequestError} CORRUPT if there is none; VALIDATION for an engine of version 0.1.0
 */
export async function openSalvageBase(sources: SalvageSources): Promise<SalvageBase> {
  const { engines, log, snapshotFiles, options } = sources;
  const source = await unlessDamaged(() => engines.openSource());
  if (source !== undefined && (await unlessDamaged(async () => hasRowLayout(source)))) {
    throw invalid(
      `--salvage cannot read the storage engine of version 0.1.0 in ${sources.path}`,
      'start the node once with this version to convert it, or use --until without --salvage',
    );
  }
  const checkpoint = source && readCheckpoint(source, options.hashBytes);
  // A log that ends before the checkpoint has nothing to add to it.
  const isLogShort = log && checkpoint && endsBefore(log, checkpoint.state.appliedIndex, checkpoint.state.appliedTerm);
  const newest = isLogShort || (log && checkpoint && isCovered(checkpoint.state, log)) ? checkpoint : undefined;
  if (source !== undefined && newest?.isIntact && engines.copiesSource) return { engine: source };

  const engine = await engines.create();
  const install = async (chunks: AsyncIterable<Uint8Array>, salvage?: Salvage): Promise<SalvageBase> => {
    await (await SessionMachine.install(engine, chunks, options)).close();
    return salvage === undefined ? { engine } : { engine, salvage };
  };
  const fromCheckpoint = async (from: Checkpoint) => {
    const salvage = await salvageCheckpoint(from, options.hashBytes);
    return install(salvage.chunks(), salvage);
  };
  const fromIntact = (meta: SnapshotMeta) => install(snapshotFiles.read(meta));
  const fromSnapshot = async (meta: SnapshotMeta) => {
    const salvage = await salvageSnapshot(() => snapshotFiles.read(meta), options.hashBytes);
    return install(salvage.chunks(), salvage);
  };
  const fromNothing = async () => {
    const { index = 0, term = 0 } = options.bootstrap ?? {};
    return log !== undefined && isCovered({ appliedIndex: index, appliedTerm: term }, log) ? { engine } : undefined;
  };
  const covered = log === undefined || isLogShort ? [] : coveredByLog(snapshotFiles, log);
  const newer = snapshotFiles.list().filter(({ index }) => index > (checkpoint?.state.appliedIndex ?? 0));
  const attempts: (() => Promise<SalvageBase | undefined>)[] = [
    ...covered.map((meta) => () => fromIntact(meta)),
    ...(isLogShort ? [] : [fromNothing]),
    async () => newest && fromCheckpoint(newest),
    ...covered.map((meta) => () => fromSnapshot(meta)),
    ...newer.reverse().flatMap((meta) => [() => fromIntact(meta), () => fromSnapshot(meta)]),
    async () => checkpoint && fromCheckpoint(checkpoint),
  ];
  for (const attempt of attempts) {
    const base = await unlessDamaged(attempt);
    if (base !== undefined) return base;
  }
  throw corrupt(
    `nothing can be salvaged from ${sources.path}: no checkpoint or snapshot is readable, and the log cannot rebuild the state`,
    'nothing was changed. Recover another node, or restore a backup into a new cluster',
  );
}

async function unlessDamaged<T>(attempt: () => Promise<T>): Promise<T | undefined> {
  try {
    return await attempt();
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}
