/** The newest consistent state that can be made from a damaged directory. */
import type { LogIndex } from '@holdfast/raft';
import { LossyReplay, readCheckpoint, SessionMachine, type SessionRecord, salvageCheckpoint } from '@holdfast/sessions';
import type { Engine, NodeRecord } from '@holdfast/storage';
import { ApplyFailure } from '../state/apply-failure.ts';
import { isCovered, machineOptionsOf, openSnapshotFiles } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';
import {
  checkUntil,
  commandEntries,
  type DroppedEntries,
  entriesAfter,
  exactReplayer,
  finishRestore,
  replayLog,
} from './log-replay.ts';
import { IN_DOUBT, type Losses, lossesOf } from './losses.ts';
import { historyOfLost, newestBackupIndex } from './lost-history.ts';
import { openSalvageBase, type SalvageSources } from './salvage-base.ts';
import { closeSalvageLog, openSalvageLog } from './salvage-log.ts';
import { refuseEmpty, type Survivor } from './survivor.ts';
import { WorkEngines } from './work-engines.ts';

interface Salvaged {
  readonly machine: SessionMachine;
  readonly losses: Losses;
}

/**
 * Opens a stopped node's state, replays its log until an entry cannot be applied, and drops damaged records. They are
 * dropped after the replay if possible, because skipping the writes to them would shift the revisions that later
 * entries depend on.
 * @throws {StorageError | RequestError}
 */
export async function salvageSurvivor(
  ports: StorageBootPorts,
  record: NodeRecord,
  { until }: { readonly until?: LogIndex | undefined } = {},
): Promise<Survivor> {
  const engines = new WorkEngines(ports, record);
  const snapshotFiles = await openSnapshotFiles({ ...ports, readOnly: true }, record);
  const readable = await openSalvageLog(ports, record, snapshotFiles.list());
  const { log, later } = readable;
  try {
    const options = machineOptionsOf(ports, record);
    const sources = { path: ports.directory.path, engines, ...readable, snapshotFiles, options };
    const { machine, losses } = await salvageUntilFailure(ports, sources, until);
    const { commit = 0 } = log?.initialState().hardState ?? {};
    const { term = 0 } = (later.at(-1) ?? log)?.initialState().hardState ?? {};
    const lastIndex = log?.lastIndex() ?? 0;
    await closeSalvageLog(readable);
    let closing: Promise<void> | undefined;
    return {
      record,
      machine,
      // Checkpoints and snapshots hold only committed entries, so a state beyond the end of the log is committed.
      commitIndex: commit === 0 || machine.appliedIndex > lastIndex ? machine.appliedIndex : commit,
      term: Math.max(term, machine.appliedTerm),
      losses,
      close: () => (closing ??= machine.close().then(() => engines.close())),
    };
  } catch (error) {
    await closeSalvageLog(readable).catch(() => {});
    await engines.close();
    throw error;
  }
}

/** An entry that throws is left half applied, so the salvage starts over and stops before that entry. */
async function salvageUntilFailure(
  ports: StorageBootPorts,
  sources: SalvageSources,
  until: LogIndex | undefined,
): Promise<Salvaged> {
  try {
    return await salvage(ports, sources, until);
  } catch (error) {
    // Rethrow a failed allocation: the entry may apply with more memory, so only an explicit `--until` drops it.
    if (!(error instanceof ApplyFailure) || /allocation failed/i.test(error.message)) throw error;
    await sources.engines.release();
    return salvage(ports, sources, error.index, error.message);
  }
}

/** @param failure why entry `until` cannot be applied */
async function salvage(
  ports: StorageBootPorts,
  sources: SalvageSources,
  until?: LogIndex,
  failure?: string,
): Promise<Salvaged> {
  const { engines, log, later, options } = sources;
  const { engine, salvage: before } = await openSalvageBase(sources);
  await engines.release(engine);
  const logUpTo = (index: LogIndex) => (log === undefined ? [] : commandEntries(log, 0, index + 1));
  const lossy = before && (await LossyReplay.open(engine, options, before, logUpTo));
  const replayer = lossy ?? exactReplayer(await SessionMachine.open(engine, options));
  const { machine } = replayer;
  const continues = log !== undefined && isCovered(machine, log);
  try {
    checkUntil(until, machine.appliedIndex, Math.max(machine.appliedIndex, log?.lastIndex() ?? 0));
    if (continues) await replayLog(ports, replayer, log, until);
    else await finishRestore(replayer);
    refuseEmpty(ports, machine);
    await machine.flush({ compacts: false });
  } finally {
    await machine.close();
  }
  const { appliedIndex } = machine;
  const entries = droppedEntries(sources, appliedIndex, continues);
  // The entries that were not replayed may hold acknowledged writes in two cases: there is a gap between the state and
  // the log, or the replay failed on a damaged state. An entry that fails on an intact state fails on every node, so
  // neither it nor a later entry was ever applied.
  const hasLostWrites = !continues || later.length > 0 || (lossy?.isExact === false && failure !== undefined);
  const lostWrites = hasLostWrites ? (entries?.writes ?? []) : [];
  const lostIds = new Set(lostWrites.flatMap(({ ids }) => ids));
  const lostUsers = new Set(lostWrites.map(({ user }) => user));
  const isOutdated = !continues && appliedIndex < ((later.at(-1) ?? log)?.lastCheckpoint.index ?? 0);
  const { salvaged, after } = await dropDamaged(sources, engine, (record) => {
    if (lossy?.isInDoubt(record) || lostIds.has(record.id) || lostUsers.has(record.user ?? '')) return IN_DOUBT;
    if (isOutdated) return 'only an outdated checkpoint is readable';
    return lossy?.lostRestore === 'replace' ? 'a restore has replaced it' : undefined;
  });
  const gap = continues ? null : `the log does not continue from the readable state at entry ${appliedIndex}`;
  const history = historyOfLost(salvaged, log, before === undefined ? [after] : [before, after]);
  const isMissing = (id: string) => salvaged.get(id) === undefined;
  const found = lossesOf(before, lossy, after, [...history.namedIds].filter(isMissing));
  const losses = { ...found, entries, logProblem: sources.problem ?? failure ?? gap };
  const doubtfulIds = losses.sessions.flatMap(({ id, problem }) => (problem === IN_DOUBT ? [id] : []));
  const isEvidenceLost = hasLostWrites || !!sources.problem || losses.tombstones > 0 || losses.lostRestore;
  const doubtful = isEvidenceLost ? 'all' : history.firstKnownIndex;
  salvaged.restores.withhold([...history.changedIds, ...lostIds, ...doubtfulIds].filter(isMissing), doubtful);
  if (losses.sessions.length + losses.unidentifiedSessions > 0) salvaged.restores.noteDroppedSessions();
  const backupsInDoubt = doubtful === 'all' || doubtful > newestBackupIndex(salvaged);
  return { machine: salvaged, losses: { ...losses, backupsInDoubt } };
}

/** The readable entries that the state lacks. @param isReplayed whether `log` was replayed up to `appliedIndex` */
function droppedEntries(
  { log, later }: SalvageSources,
  appliedIndex: LogIndex,
  isReplayed: boolean,
): DroppedEntries | null {
  // A replay may have applied uncommitted entries, which later ones with the same indexes have replaced.
  const beyond = later.map((part) => entriesAfter(part, isReplayed ? 0 : appliedIndex));
  const found = [log && entriesAfter(log, appliedIndex), ...beyond].filter((entries) => entries !== undefined);
  const lastIndex = found.at(-1)?.lastIndex;
  if (lastIndex === undefined) return null;
  const writes = found.flatMap((entries) => entries.writes);
  return { firstIndex: Math.min(appliedIndex + 1, lastIndex), lastIndex, writes };
}

async function dropDamaged(
  { engines, options }: SalvageSources,
  source: Engine,
  unwanted: (record: SessionRecord) => string | undefined,
) {
  const checkpoint = readCheckpoint(source, options.hashBytes);
  if (checkpoint === undefined) throw new Error('a flush leaves a checkpoint');
  const after = await salvageCheckpoint(checkpoint, options.hashBytes, unwanted);
  const engine = await engines.create();
  const salvaged = await SessionMachine.install(engine, after.chunks(), options);
  await engines.release(engine);
  return { salvaged, after };
}
