/** Takes and restores backups with the product's own code, while the mixed workload runs. */

import { linksOf, noProgress, type RestoreOptions, runRestore, takePart } from '@holdfast/backup/core';
import { isRequestError, isRetryable, problemOf, type RequestError } from '@holdfast/protocol';
import { tombstoneRetention } from '@holdfast/sessions';
import { BackupDirectory, type BackupPart, MemoryDisk, noCompression } from '@holdfast/storage';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Mix } from '../mix/mix.ts';
import type { Position } from '../model/history.ts';
import type { Restore } from '../model/restore-oracle.ts';
import { mayFollowRestore, mayHoldLogins } from '../model/restored-logins.ts';
import type { RespClient } from '../redis/resp-client.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { BackupCommand } from './backup-command.ts';
import { BackupHolds } from './backup-holds.ts';
import { chooseMachine } from './native-client.ts';
import type { Scenario } from './scenario.ts';

const DIRECTORY = '/backup';
/** The chance of a FLUSHALL or FLUSHDB before each request or file read of a backup or restore. */
const FLUSH_CHANCE = 0.015;
/** The chance that a user's sessions in one database are deleted while a restore reads its backup. */
const LOGOUT_CHANCE = 0.5;
/** Otherwise, the chance that a login ends the user's other sessions within a prefix. */
const LOGIN_CHANCE = 0.6;
const CHAINS_KEPT = 3;
const PAUSE_MS_MAX = 150;
/** A backup or restore is killed this long after the faults end, because an abandoned restore may be blocking it. */
const FINISH_MS = 10_000;
/** If these thresholds are lowered, the cluster may abandon a backup or restore that is merely slow. */
const impatient = ['sessions.restoreIdleMs', 'sessions.restoreAbandonedMs', 'replica.backupIdleMs'];
const RECORD_BOUND = 'sessions.missedDeletionBytes';
const QUEUE = 'restored:queue';
/** The deadline for waking a blocked client, counted after the faults have ended. */
const WAKE_WITHIN_MS = 30_000;

export class RestoreWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #mix: Mix;
  readonly #random: Random;
  readonly #chains: BackupDirectory[] = [];
  readonly #flushes: Promise<void>[] = [];
  readonly #holds: BackupHolds;
  readonly #commands: BackupCommand[] = [];
  /** A client that waits for `QUEUE`, which only a restore can fill meanwhile. */
  #blocked: RespClient | undefined;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], mix: Mix) {
    this.#world = world;
    this.#machines = machines;
    this.#mix = mix;
    this.#holds = new BackupHolds(world, machines);
    this.#random = world.random.clients.stream('restores');
    world.model.machines = () => machines.flatMap(({ node }) => node?.replica.machine ?? []);
  }

  async run(): Promise<void> {
    const random = this.#random;
    const steps = [
      () => Promise.all([this.#mix.populate(), this.#fillQueue()]),
      () => (this.#chains.length === 0 || random.chance(0.6) ? this.#backUp(undefined) : undefined),
      () => (random.chance(0.6) ? this.#extendChains() : undefined),
      () => (random.chance(0.2) ? this.#extendChains() : undefined),
      () => (random.chance(0.6) ? this.#mix.flush() : undefined),
      () => Promise.all([this.#block(), this.#restore()]),
      () => Promise.all([this.#mix.saveLate(), this.#mix.list(), this.#awaitPop(() => this.#isOver)]),
    ];
    for (let at = 0; !this.#isOver; at = (at + 1) % steps.length) {
      await steps[at]?.();
      await this.#world.scheduler.sleep(random.between(0, PAUSE_MS_MAX));
    }
    await Promise.all(this.#flushes);
  }

  stop(): void {
    this.#isOver = true;
    // Kill the command at once if the workload is stopped during the faults: a quorum loss has then destroyed data.
    this.#world.scheduler.after(this.#world.hasHealed ? FINISH_MS : 0, () => {
      for (const command of this.#commands) command.kill();
    });
  }

  /** `Mix` does the final check of all sessions. */
  async readAll(): Promise<void> {
    const { scheduler } = this.#world;
    const untilMs = scheduler.nowMs + WAKE_WITHIN_MS;
    if (!(await this.#awaitPop(() => scheduler.nowMs > untilMs)))
      throw new Violation('blocked clients are woken', `a client still waits for ${QUEUE}, which a restore has filled`);
    for (const [name, count] of Object.entries(this.#world.model.oracle.counts))
      this.#world.counts[name as 'restoredSessions'] += count;
  }

  #connect(): RespClient {
    return connectRedis(this.#world.proxies.route(chooseMachine(this.#machines, this.#random)));
  }

  #fillQueue(): void {
    const client = this.#connect();
    void client.send('RPUSH', QUEUE, 'job').then(client.end);
  }

  #block(): void {
    const client = this.#connect();
    this.#blocked = client;
    void client.send('DEL', QUEUE);
    void client.send('BLPOP', QUEUE, '0').then((reply) => {
      if (Array.isArray(reply)) this.#world.counts.restoredPops += 1;
      client.end();
    });
  }

  /** Waits while the client is blocked although the queue has elements. Resolves to false if `givesUp` holds first. */
  async #awaitPop(givesUp: () => boolean): Promise<boolean> {
    const { model, scheduler } = this.#world;
    while (this.#blocked?.hasEnded === false && model.history.at().get(QUEUE) !== undefined) {
      if (givesUp()) return false;
      await scheduler.sleep(20);
    }
    this.#blocked?.end();
    return true;
  }

  /** Extends the newest chain, and often an older one at the same time. */
  #extendChains(): Promise<unknown> {
    const chains = new Set([this.#chains.at(-1), this.#chains[this.#random.below(this.#chains.length)]]);
    return Promise.all([...chains].map((chain) => this.#backUp(chain)));
  }

  /** @param chain the directory to add an incremental backup to, or undefined for a new full backup */
  async #backUp(chain: BackupDirectory | undefined): Promise<void> {
    const { model, counts } = this.#world;
    const random = this.#random;
    const ports = { directory: DIRECTORY, keyring: undefined, randomBytes: random.bytes, compression: noCompression };
    const backup = chain ?? (await BackupDirectory.open({ ...ports, disk: new MemoryDisk().mount() }));
    const start = model.history.position;
    const command = this.#start([chooseMachine(this.#machines, random)], random.chance(0.15));
    const onHeld = this.#holds.begin(backup);
    const taken = await this.#finish(
      command,
      takePart(command.client, backup, () => noProgress),
    );
    if (isRequestError(taken)) this.#holds.checkFailure(backup, taken.message);
    if (taken === 'killed' || isRequestError(taken)) return;
    const { index, sessions } = taken.link;
    if (taken.holdProblem === undefined) onHeld(index);
    if (model.positionAt((point) => point.index <= index) < start)
      throw new Violation(
        'backups are complete',
        `a backup of ${sessions} sessions ends at entry ${index}, before its start`,
      );
    counts[chain === undefined ? 'fullBackups' : 'incrementalBackups'] += 1;
    if (chain === undefined && this.#chains.push(backup) > CHAINS_KEPT) this.#chains.shift();
  }

  async #restore(): Promise<void> {
    const { model, counts, profile, trace } = this.#world;
    const random = this.#random;
    const chain = random.chance(0.6) ? this.#chains.at(-1) : this.#chains[random.below(this.#chains.length)];
    if (chain === undefined) return;
    const parts = linksOf(chain, DIRECTORY);
    const { position, point } = this.#choosePoint(parts[0], parts.at(-1) as BackupPart);
    const mode = random.pick(['merge', 'merge', 'replace'] as const);
    const includesDeleted = random.chance(0.5);
    const restoreId = `restore-${model.oracle.restores.size}-${Math.round(this.#world.scheduler.nowMs)}`;
    const restore: Restore = { id: restoreId, mode, backup: position, includesDeleted, start: model.history.position };
    restore.logins = random.chance(0.3) ? random.pick(['end', 'keep'] as const) : undefined;
    model.oracle.restores.set(restoreId, restore);
    trace.line('operator', () => `restores ${parts.length} links: ${JSON.stringify({ ...restore, ...point })}`);

    // A killed command leaves its restore open, which blocks later restores until it times out. So kill the command
    // only if the seed has lowered a restore timeout.
    const mayDie = impatient.slice(0, 2).some((name) => name in profile.thresholds);
    const command = this.#start(this.#machines, mayDie && random.chance(0.3));
    const onRegistered = (): void => {
      restore.registration ??= model.history.position;
    };
    const logOut = async (): Promise<void> => {
      if (random.chance(LOGOUT_CHANCE / parts.length)) await this.#mix.logOutUser();
      else if (random.chance(LOGIN_CHANCE / parts.length)) await this.#mix.logInUser();
      if (profile.hasPolicies && random.chance(0.5)) await this.#mix.saveLate();
    };
    async function* read(part: BackupPart): AsyncGenerator<Uint8Array> {
      onRegistered();
      await logOut();
      await command.step();
      yield* (chain as BackupDirectory).read(part);
    }
    const interrupt = new AbortController();
    if (random.chance(0.1))
      this.#world.scheduler.after(random.between(0, 300), () => interrupt.abort(new Interrupted()));
    const backup = { read, checkSizes: () => chain.checkSizes() };
    const options = {
      mode,
      includeDeleted: includesDeleted,
      endLogins: restore.logins === 'end',
      keepLogins: restore.logins === 'keep',
      chooseLogins: async (problem: string) => {
        this.#checkQuestion(restore, problem);
        await command.step();
        restore.logins = random.chance(0.75) ? random.pick(['end', 'keep', 'keep'] as const) : undefined;
        return restore.logins;
      },
      onRegistered,
      warnOfLogouts: (text: string): void => {
        if (!includesDeleted && text.includes('has lost the record')) restore.warnedCutoff = model.oracle.cutoff;
      },
      cancellation: () => interrupt.signal,
      ...point,
    };
    const wasEmpty = ![...model.history.at().ids()].some((id) => model.history.at().get(id) !== undefined);
    const ended = await this.#finish(
      command,
      runRestore({ client: command.client, backup, host: command.hostOf(restoreId) }, parts, options).catch((error) => {
        if (error instanceof Interrupted) return error;
        throw error;
      }),
    );
    if (ended === 'killed' || (isRequestError(ended) && ended.code === 'OUTCOME_UNKNOWN')) return;
    // The `history` getter is called for its side effect: it sets `restore.outcome` if a node has finished the restore.
    const isCommitted = model.history.position > 0 && restore.outcome !== undefined;
    if (isRequestError(ended) && ended.code === 'NO_SPACE') counts.restoresWithoutSpace += 1;
    if (ended instanceof Error) restore.failure = problemOf(ended);
    else if (ended.isInDoubt && RECORD_BOUND in profile.thresholds) restore.failure = 'a merge in doubt';
    else if (ended.cutoffMs !== undefined && position <= model.oracle.cutoff)
      restore.failure = 'a merge before the cutoff';
    if (isCommitted === (restore.failure !== undefined)) {
      const problem = `a restore has ${isCommitted ? '' : 'not '}committed, but ends with ${restore.failure ?? JSON.stringify(ended)}`;
      throw new Violation('errors are true', problem);
    }
    if (!isCommitted) return;
    counts[mode === 'replace' ? 'replacingRestores' : wasEmpty ? 'emptyRestores' : 'mergingRestores'] += 1;
    if (parts.length > 1) counts.chainRestores += 1;
  }

  /** A backup without logins, and an ordinary restore, need no choice. */
  #checkQuestion(restore: Restore, problem: string): void {
    const { model, counts, profile, isTimeInDoubt } = this.#world;
    const { history, oracle } = model;
    counts.loginQuestions += 1;
    // The command reserves a little of the tombstones' time, and the cluster's clock is ahead of its last entry.
    const isOld = tombstoneRetention.value < tombstoneRetention.defaultValue || isTimeInDoubt;
    const isInDoubt = RECORD_BOUND in profile.thresholds || restore.backup <= oracle.cutoff;
    const isLater =
      mayFollowRestore(history, restore.backup, oracle.restores.values()) || counts.losslessRecoveries > 0;
    if (model.isLost || ((isOld || isInDoubt || isLater) && mayHoldLogins(history, restore))) return;
    this.#world.fail(new Violation('an ordinary restore needs no choice', problem));
  }

  /** Picks the point to restore: the last backup's end, or a revision or time within the incremental backups. */
  #choosePoint(full: BackupPart, last: BackupPart): { position: Position; point: RestoreOptions } {
    const { model } = this.#world;
    const within = model.points.filter(
      ({ index, revision }) => index > full.index && index <= last.index && Number.isInteger(revision),
    );
    const kind = within.length === 0 ? 'end' : this.#random.pick(['end', 'end', 'revision', 'time']);
    if (kind === 'end') return { position: model.positionAt(({ index }) => index <= last.index), point: {} };
    const { revision, timeMs } = this.#random.pick(within);
    if (kind === 'time') {
      const position = model.positionAt((point) => point.index <= last.index && point.timeMs <= timeMs);
      return { position, point: { at: timeMs + (last.wallOffsetMs ?? 0) } };
    }
    const position = model.positionAt((point) => point.index <= last.index && point.revision <= revision);
    return { position, point: { toRevision: revision } };
  }

  /** Starts a backup or restore process, whose progress triggers client requests. If `isDoomed`, it may be killed midway. */
  #start(machines: readonly Machine[], isDoomed: boolean): BackupCommand {
    const random = this.#random;
    const wakeChance = random.pick([0.1, 0.3]);
    const command = new BackupCommand(this.#world, machines, random, () => {
      if (random.chance(wakeChance)) this.#mix.wake();
      if (random.chance(FLUSH_CHANCE)) this.#flushes.push(this.#mix.flush());
      if (isDoomed && random.chance(0.2)) command.kill();
    });
    this.#commands.push(command);
    return command;
  }

  /** Awaits the command's result, and ends its process. @throws {Violation} for an error that `#mayFailWith` rejects */
  async #finish<T>(command: BackupCommand, run: Promise<T>): Promise<T | RequestError | 'killed'> {
    try {
      return await Promise.race([run, command.killed]);
    } catch (error) {
      this.#world.trace.line('operator', () => `the command fails: ${problemOf(error)}`);
      if (isRequestError(error) && this.#mayFailWith(error)) return error;
      throw error instanceof Violation ? error : new Violation('backups and restores succeed', problemOf(error));
    } finally {
      command.kill();
    }
  }

  #mayFailWith({ failure, message }: RequestError): boolean {
    const { profile, counts, isTimeInDoubt } = this.#world;
    // `BackupHolds` judges BACKUP_GAP.
    if (isRetryable(failure) || ['OUTCOME_UNKNOWN', 'BACKUP_GAP'].includes(failure.code)) return true;
    if (failure.code === 'CORRUPT' || failure.code === 'INTERNAL') return false;
    // `#checkQuestion` has judged this refusal.
    if (message.includes('may have been ended later')) return true;
    if (message.includes('cannot record them all')) return RECORD_BOUND in profile.thresholds;
    if (message.includes('dropped tombstones')) return this.#world.model.oracle.cutoff >= 0;
    const isImpatient = impatient.some((name) => name in profile.thresholds) || isTimeInDoubt;
    // Recovery from quorum loss also cancels an unfinished restore, because it advances the cluster's revision past the
    // one that the restore reserved.
    if (/restore is not open|has dropped this restore/.test(message))
      return isImpatient || counts.losslessRecoveries > 0;
    return isImpatient || profile.faults.size > 0;
  }
}

/** The operator has pressed Ctrl-C. */
class Interrupted extends Error {}
