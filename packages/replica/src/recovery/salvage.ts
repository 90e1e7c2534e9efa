/** The newest consistent state that can be made from a damaged directory. */
import type { LogIndex } from '@holdfast/raft';
import { LossyReplay, readCheckpoint, SessionMachine, salvageCheckpoint } from '@holdfast/sessions';
import type { Engine, NodeRecord } from '@holdfast/storage';
import { ApplyFailure } from '../state/apply-failure.ts';
import { isCovered, machineOptionsOf, openSnapshotFiles } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';
import { checkUntil, entriesAfter, exactReplayer, finishRestore, replayLog } from './log-replay.ts';
import { type Losses, lossesOf } from './losses.ts';
import { openSalvageBase, type SalvageSources } from './salvage-base.ts';
import { openSalvageLog } from './salvage-log.ts';
import { refuseEmpty, type Survivor } from './survivor.ts';
import { WorkEngines } from './work-engines.ts';

interface Salvaged {
  readonly machine: SessionMachine;
  readonly losses: Losses;
}

/**
 * Like `openSurvivor`, but it stops before an entry that cannot be applied, and drops what is damaged. Records are
 * dropped after the replay if possible, because later entries depend on the revisions of earlier ones.
 * @throws {StorageError | RequestError}
 */
export async function salvageSurvivor(
  ports: StorageBootPorts,
  record: NodeRecord,
  { until }: { readonly until?: LogIndex | undefined } = {},
): Promise<Survivor> {
  const engines = new WorkEngines(ports, record);
  const snapshotFiles = await openSnapshotFiles(ports, record);
  const { log, problem } = await openSalvageLog(ports, record, snapshotFiles.list());
  try {
    const options = machineOptionsOf(ports, record);
    const sources = { path: ports.directory.path, engines, log, snapshotFiles, options };
    const { machine, losses } = await salvageUntilFailure(ports, sources, until);
    const { term = 0, commit = 0 } = log?.initialState().hardState ?? {};
    const entries = (log && entriesAfter(log, machine.appliedIndex)) ?? null;
    const lastIndex = log?.lastIndex() ?? 0;
    await log?.close();
    let closing: Promise<void> | undefined;
    return {
      record,
      machine,
      // Only the replay can have applied uncommitted entries.
      commitIndex: commit === 0 || machine.appliedIndex > lastIndex ? machine.appliedIndex : commit,
      term: Math.max(term, machine.appliedTerm),
      losses: { ...losses, entries, logProblem: problem ?? losses.logProblem },
      close: () => (closing ??= machine.close().then(() => engines.close())),
    };
  } catch (error) {
    await log?.close().catch(() => {});
    await engines.close();
    throw error;
  }
}

/** An entry that throws is half applied, so everything is repeated up to it. */
async function salvageUntilFailure(
  ports: StorageBootPorts,
  sources: SalvageSources,
  until: LogIndex | undefined,
): Promise<Salvaged> {
  try {
    return await salvage(ports, sources, until);
  } catch (error) {
    // More memory may get past a failed allocation, so only `--until` drops that entry.
    if (!(error instanceof ApplyFailure) || /allocation failed/i.test(error.message)) throw error;
    await sources.engines.release();
    const { machine, losses } = await salvage(ports, sources, error.index);
    return { machine, losses: { ...losses, logProblem: error.message } };
  }
}

async function salvage(ports: StorageBootPorts, sources: SalvageSources, until?: LogIndex): Promise<Salvaged> {
  const { engines, log, options } = sources;
  const base = await openSalvageBase(sources);
  await engines.release(base.engine);
  const isLossy = base.salvage !== undefined && LossyReplay.isNeededAfter(base.salvage);
  const lossy = isLossy ? await LossyReplay.open(base.engine, options, base.salvage) : undefined;
  const replayer = lossy ?? exactReplayer(await SessionMachine.open(base.engine, options));
  const { machine } = replayer;
  const continues = log !== undefined && isCovered(machine, log);
  const touchedIds = lossy?.touchedIds ?? new Set<string>();
  let deletedIds: Set<string>;
  try {
    checkUntil(until, machine.appliedIndex, Math.max(machine.appliedIndex, log?.lastIndex() ?? 0));
    if (continues) await replayLog(ports, replayer, log, until);
    else await finishRestore(replayer);
    refuseEmpty(ports, machine);
    deletedIds = new Set([...touchedIds].filter((id) => machine.get(id) === undefined));
    await machine.flush({ compacts: false });
  } finally {
    await machine.close();
  }
  const namedIds = [...touchedIds].filter((id) => lossy?.derivedIds.has(id) !== true);
  const findings = lossy && {
    namedIds,
    deletedIds,
    uncertainWrites: lossy.uncertainWrites,
    lostRestore: lossy.hasLostRestore,
  };
  const { salvaged, after } = await dropDamaged(sources, base.engine, touchedIds);
  const logProblem = continues
    ? null
    : `the log does not continue from the readable state at entry ${machine.appliedIndex}`;
  return { machine: salvaged, losses: { ...lossesOf(base.salvage, findings, after), logProblem } };
}

async function dropDamaged({ engines, options }: SalvageSources, source: Engine, touchedIds: ReadonlySet<string>) {
  const checkpoint = readCheckpoint(source, options.hashBytes);
  if (checkpoint === undefined) throw new Error('a flush leaves a checkpoint');
  const unwanted = new Map([...touchedIds].map((id) => [id, 'the log changes it, but its earlier value is lost']));
  const after = await salvageCheckpoint(checkpoint, options.hashBytes, { unwanted });
  const engine = await engines.create();
  const salvaged = await SessionMachine.install(engine, after.chunks(), options);
  await engines.release(engine);
  return { salvaged, after };
}
