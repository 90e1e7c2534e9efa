import { problemOf } from '@holdfast/protocol';
import { NONE } from '@holdfast/raft';
import type { Core } from '../core.ts';
import type { ReplicaParts } from '../replica-parts.ts';
import type { ReplicatedState } from '../state/replicated-state.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import { ClockSteps } from './clock-steps.ts';
import { PageSweeper } from './page-sweeper.ts';
import type { PeriodicTask } from './periodic-task.ts';
import { QuotaKeeper } from './quota-keeper.ts';
import { ReadCounter } from './read-counter.ts';
import { Sweeper } from './sweeper.ts';
import { TombstoneKeeper } from './tombstone-keeper.ts';
import { VersionSwitch } from './version-switch.ts';

/**
 * The background tasks that propose entries for read counts, expiry, freeing pages, quotas, tombstones, upgrades
 * and wall clock jumps.
 */
export class Maintenance {
  readonly accesses: ReadCounter;
  readonly sweeper: Sweeper;
  readonly clockSteps: ClockSteps;
  readonly versions: VersionSwitch;
  readonly tombstones: TombstoneKeeper;
  readonly #tasks: readonly Pick<PeriodicTask, 'start' | 'stop'>[];
  #isStopped = false;

  constructor(
    { identity, environment, settings, stored }: ReplicaParts,
    core: Core,
    commands: SystemCommands,
    state: ReplicatedState,
  ) {
    const { clock, randomBytes, meters } = environment;
    // A stop fails the commands that are under way, which is no cause for a warning.
    const report: typeof environment.report = (...entry) => {
      if (!this.#isStopped) environment.report(...entry);
    };
    const { raft, clusterClock, machine } = core;
    const isLeader = () => raft.isLeader;
    const nowMs = () => clusterClock.nowMs();
    const ports = { clock, machine, commands, isLeader, nowMs, report };
    this.accesses = new ReadCounter(
      {
        clock,
        commands,
        newIdentity: () => ({ clientId: randomBytes(16), createdMs: nowMs() }),
        onError: (error) => report('warn', 'failed to record access counts', { problem: problemOf(error) }),
      },
      machine,
    );
    this.sweeper = new Sweeper({
      ...ports,
      // The first leader after a restart counts the sessions that the downtime has ended, so they must still be there.
      isLeader: () => isLeader() && this.clockSteps.isStartReported,
      intervalMs: settings.cleanupIntervalMs,
      batchSize: settings.sweepBatchSize,
      onError: (error) => report('warn', 'cleanup of expired sessions failed', { problem: problemOf(error) }),
      meters,
    });
    const pages = new PageSweeper(ports);
    const quotas = new QuotaKeeper({ ...ports, sweeper: this.sweeper });
    this.clockSteps = new ClockSteps({ ...ports, clusterClock });
    this.versions = new VersionSwitch({
      ...ports,
      nodeId: identity.nodeId,
      isHeld: settings.holdUpgrade === true,
      hasLeader: () => raft.lead !== NONE,
    });
    const { engine, log } = stored;
    this.tombstones = new TombstoneKeeper({ ...ports, state, engine, log, memory: meters.memory });
    this.#tasks = [this.sweeper, pages, quotas, this.clockSteps, this.versions, this.tombstones];
    meters.info.provide('tombstone limit', () => ({
      tombstoneLimitRatio: this.tombstones.ratio,
      tombstoneCutoffMs: machine().restores.cutoff?.timeMs,
    }));
    meters.info.provide('snapshot', () => ({
      snapshotBytes: this.tombstones.isPaused ? undefined : machine().tombstoneSpace.tableBytes,
      snapshotProblem: state.snapshotReceiver.problem,
    }));
    meters.info.provide('downtime', () => this.clockSteps.info);
    meters.info.provide('upgrade', () => ({
      machineVersion: machine().version,
      machineVersionMax: machine().versions.max,
      holdUpgrade: settings.holdUpgrade === true,
      upgradeWaitsFor: this.versions.awaitedMembers,
      upgradeBlocksClients: this.versions.wait !== undefined,
    }));
  }

  start(): void {
    for (const task of this.#tasks) task.start();
  }

  /** Unreplicated read counts are lost, unless the caller has awaited `accesses.stop` first. */
  stop(): void {
    this.#isStopped = true;
    for (const task of this.#tasks) task.stop();
  }
}
