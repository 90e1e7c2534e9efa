import { type Answers, type BackupPlace, type Failure, machineVersionMax } from '@holdfast/protocol';
import { readLogRange, restoreChunks, tombstoneRetention } from '@holdfast/sessions';
import { checksum } from '@holdfast/storage';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { Client } from './client.ts';
import { Population, type Sessions } from './population.ts';
import type { Scenario } from './scenario.ts';

const CHUNK_BYTES = 1_024;
const PAUSE_MS_MAX = 100;
const CHUNK_PAUSE_MS_MAX = 30;
const BACKUP_CHAINS = 3;
/** Log time runs at most this much faster than virtual time, on a leader whose clock drifts. */
const LOG_TIME_RATE_MAX = 2.5;

interface Link {
  readonly begun: Answers['backup-begin'];
  readonly chunks: readonly Uint8Array[];
}

interface Backup {
  readonly takenAtMs: number;
  readonly revision: number;
  readonly chunks: readonly Uint8Array[];
  readonly sessions: Sessions;
}

/** Backs up the population, and restores it while it keeps changing. */
export class Restores implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #population: Population;
  readonly #random: Random;
  #count = 0;
  #hasAbandoned = false;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    this.#population = new Population(world, new Client(world, machines, 3_000));
    this.#random = world.random.clients.stream('restores');
  }

  run(): Promise<void> {
    return this.#population.run(() => this.#step());
  }

  stop(): void {
    this.#population.stop();
  }

  readAll(): Promise<void> {
    return this.#population.audit();
  }

  async #step(): Promise<void> {
    const population = this.#population;
    await population.step(PAUSE_MS_MAX);
    const running = this.#machines.filter(({ node }) => node !== undefined);
    if (running.length === 0) return;
    const client = new Client(this.#world, [this.#random.pick(running)], 3_001);
    const backup = await this.#backUp(client);
    client.close();
    if (backup === undefined) return;
    await population.step(PAUSE_MS_MAX);
    const mayEmpty = this.#world.profile.firstVersion === machineVersionMax && population.sessions.size > 0;
    if (mayEmpty && this.#random.chance(0.4)) {
      // A merge into a store that is not quite empty blocks, unless it copies that.
      await population.remove([...population.sessions.keys()].slice(this.#random.below(2)));
      population.deleted.clear();
      await this.#restore(backup, 'merge', null);
    } else await this.#restore(backup, this.#random.pick(['replace', 'replace', 'merge'] as const), backup.revision);
    await population.audit();
  }

  async #restore(
    { chunks, sessions, takenAtMs }: Backup,
    mode: 'replace' | 'merge',
    deletedAfter: number | null,
  ): Promise<void> {
    const population = this.#population;
    const restoreId = `restore-${this.#count++}`;
    const { counts, profile, scheduler } = this.#world;
    const isAbandonedSoon = 'sessions.restoreAbandonedMs' in profile.thresholds;
    const mayOverflow = 'sessions.missedDeletionBytes' in profile.thresholds;
    const recoveries = (): number => counts.losslessRecoveries + counts.lossyRecoveries;
    const wasEmpty = population.sessions.size === 0;
    const recoveriesBefore = recoveries();
    // A client that ended with a lossy recovery may have left a restore open, which blocks others for a minute.
    const isBlocked = (failure: Failure) =>
      (counts.lossyRecoveries > 0 || this.#hasAbandoned || mayOverflow) &&
      says(failure, 'another restore is under way');
    // A quorum recovery skips past the revision that an unfinished restore has reserved, which drops the restore.
    const isDropped = (failure: Failure) =>
      ((recoveries() > recoveriesBefore || isAbandonedSoon) && says(failure, 'this restore is not open')) ||
      (mayOverflow && says(failure, 'so many sessions were deleted'));
    if (!(await population.write({ type: 'restore-begin', restoreId, mode, deletedAfter }, isBlocked))) return;
    this.#hasAbandoned =
      (isAbandonedSoon || 'sessions.restoreIdleMs' in profile.thresholds) && this.#random.chance(0.3);
    if (this.#hasAbandoned) return;
    const copies = mode === 'merge' && profile.firstVersion === machineVersionMax && this.#random.chance(0.7);
    for (let isDone = !copies; !isDone; await population.step(CHUNK_PAUSE_MS_MAX)) {
      const answer = await population.answer({ type: 'restore-copy', restoreId }, isDropped);
      if (answer === undefined) return;
      isDone = 'isDone' in answer && answer.isDone === true;
    }
    for (const [number, chunk] of chunks.entries()) {
      if (!(await population.write({ type: 'restore-chunk', restoreId, number, chunk }, isDropped))) return;
      await population.step(PAUSE_MS_MAX);
    }
    if (this.#random.chance(0.1)) {
      await population.write({ type: 'restore-drop', restoreId });
      return;
    }
    const before = population.sessions;
    const restored = [...sessions].filter(([id]) => !population.deleted.has(id));
    population.sessions = new Map(mode === 'replace' ? restored : [...restored, ...before]);
    // Deletions are remembered only for a while. Sessions that were deleted before that may be restored.
    const mayForget = tombstoneRetention.name in profile.thresholds;
    const [isCommitted] = await Promise.all([
      population.write({ type: 'restore-commit', restoreId, chunks: chunks.length }, isDropped),
      this.#world.scheduler
        .sleep(this.#random.between(0, 6))
        .then(() => (mayForget ? undefined : population.verify(undefined, [before, population.sessions]))),
    ]);
    const mayHaveForgotten =
      mayForget &&
      (this.#world.isTimeInDoubt || (scheduler.nowMs - takenAtMs) * LOG_TIME_RATE_MAX >= tombstoneRetention.value);
    if (isCommitted && mayHaveForgotten) await population.remove([...population.deleted]);
    if (!isCommitted) population.sessions = before;
    else if (deletedAfter === null && wasEmpty) counts.emptyRestores += 1;
    else counts[mode === 'merge' ? 'mergingRestores' : 'replacingRestores'] += 1;
  }

  /** Undefined if a fault interrupts it. */
  async #backUp(client: Client): Promise<Backup | undefined> {
    const takenAtMs = this.#world.scheduler.nowMs;
    const population = this.#population;
    const sessions = new Map(population.sessions);
    population.deleted.clear();
    // Checkpoints and compactions then replace the blocks that a backup of many chunks has yet to read.
    const isSlow = 'sessions.snapshotChunkBytes' in this.#world.profile.thresholds;
    const link = await this.#readLink(client, null, isSlow ? () => population.step(CHUNK_PAUSE_MS_MAX) : undefined);
    if (link === undefined) return undefined;
    const { revision, index, term, machineVersion } = link.begun;
    for (let chain = this.#random.below(BACKUP_CHAINS + 1); chain > 0; chain -= 1)
      await this.#population.write({ type: 'backup-hold', chainId: `chain-${chain}`, index });
    await this.#checkIncrement(client, { index, term, machineVersion });
    const chunks: Uint8Array[] = [];
    for await (const { chunk } of restoreChunks(streamOf(link.chunks), checksum, CHUNK_BYTES)) chunks.push(chunk);
    return { takenAtMs, revision, chunks, sessions };
  }

  /** An incremental backup holds every entry since the previous backup. */
  async #checkIncrement(client: Client, since: BackupPlace): Promise<void> {
    const link = await this.#readLink(client, since);
    if (link === undefined) return;
    let { index } = since;
    for await (const entry of readLogRange(streamOf(link.chunks), since.index, checksum)) index = entry.index;
    if (index !== link.begun.index)
      throw new Violation('backups are complete', `an increment up to entry ${link.begun.index} ends at ${index}`);
  }

  /** Sometimes leaves the backup open, like a client that dies. */
  async #readLink(
    client: Client,
    since: BackupPlace | null,
    betweenChunks?: () => Promise<void>,
  ): Promise<Link | undefined> {
    const begun = await client.ask({ type: 'backup-begin', since });
    if (begun === undefined) return undefined;
    const { backupId } = begun;
    const chunks: Uint8Array[] = [];
    for (;;) {
      const read = await client.ask({ type: 'backup-read', backupId, number: chunks.length });
      if (read === undefined) return undefined;
      const { chunk } = read;
      if (chunk === null) break;
      chunks.push(Uint8Array.from(chunk));
      await betweenChunks?.();
    }
    if (this.#random.chance(0.8)) await client.ask({ type: 'backup-end', backupId });
    return { begun, chunks };
  }
}

function says(failure: Failure, problem: string): boolean {
  return 'problem' in failure && failure.problem.startsWith(problem);
}

async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
