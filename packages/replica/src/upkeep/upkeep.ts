import { problemOf } from '@holdfast/protocol';
import { NONE } from '@holdfast/raft';
import type { Core } from '../core.ts';
import type { ReplicaParts } from '../replica-parts.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import { ClockSteps } from './clock-steps.ts';
import { PageSweeper } from './page-sweeper.ts';
import { QuotaKeeper } from './quota-keeper.ts';
import { ReadCounter } from './read-counter.ts';
import { Sweeper } from './sweeper.ts';
import { VersionSwitch } from './version-switch.ts';

/**
 * What a replica proposes of its own accord: read counts, sweeps of expired sessions, evictions, newer versions,
 * steps of the clocks.
 */
export class Upkeep {
  readonly accesses: ReadCounter;
  readonly sweeper: Sweeper;
  readonly versions: VersionSwitch;
  readonly #pages: PageSweeper;
  readonly #quotas: QuotaKeeper;
  readonly #clockSteps: ClockSteps;

  constructor({ identity, environment, settings }: ReplicaParts, core: Core, commands: SystemCommands) {
    const { clock, report, randomBytes, meters } = environment;
    const { raft, clusterClock, machine } = core;
    const isLeader = () => raft.isLeader;
    const nowMs = () => clusterClock.nowMs();
    this.accesses = new ReadCounter(
      {
        clock,
        commands,
        newIdentity: () => ({ clientId: randomBytes(16), bornMs: nowMs() }),
        onError: (error) => report('warn', 'failed to record access counts', { problem: problemOf(error) }),
      },
      machine,
    );
    this.sweeper = new Sweeper({
      clock,
      machine,
      commands,
      isLeader,
      nowMs,
      intervalMs: settings.cleanupIntervalMs,
      batchSize: settings.sweepBatchSize,
      onError: (error) => report('warn', 'cleanup of expired sessions failed', { problem: problemOf(error) }),
      meters,
    });
    this.#pages = new PageSweeper({ clock, machine, commands, isLeader });
    this.#quotas = new QuotaKeeper({ clock, machine, commands, sweeper: this.sweeper, isLeader, nowMs, report });
    this.#clockSteps = new ClockSteps({ clock, clusterClock, commands, isLeader, report });
    this.versions = new VersionSwitch({
      nodeId: identity.nodeId,
      isHeld: settings.holdUpgrade === true,
      clock,
      machine,
      commands,
      isLeader,
      hasLeader: () => raft.lead !== NONE,
      report,
    });
    meters.facts.provide('upgrade', () => ({
      machineVersion: machine().version,
      machineVersionMax: machine().versions.max,
      holdUpgrade: settings.holdUpgrade === true,
      upgradeWaitsFor: this.versions.awaitedMembers,
    }));
  }

  start(): void {
    this.sweeper.start();
    this.#pages.start();
    this.#quotas.start();
    this.#clockSteps.start();
    this.versions.start();
  }

  /** The reads counted so far stay uncounted, unless `accesses.stop` was waited for before. */
  stop(): void {
    this.sweeper.stop();
    this.#pages.stop();
    this.#quotas.stop();
    this.#clockSteps.stop();
    this.versions.stop();
  }
}
