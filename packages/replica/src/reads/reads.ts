import { NONE } from '@holdfast/raft';
import type { Core } from '../core.ts';
import type { Maintenance } from '../maintenance/maintenance.ts';
import type { ReplicaParts } from '../replica-parts.ts';
import type { ReplicatedState } from '../state/replicated-state.ts';
import type { Writes } from '../writes/writes.ts';
import { LeaseReads } from './lease-reads.ts';
import { PageQueue } from './page-queue.ts';
import { Queries } from './queries.ts';
import { ReadPacer } from './read-pacer.ts';
import { ReadRounds, type ReadRoundsPorts } from './read-rounds.ts';
import { ViewReads } from './view-reads.ts';
import { Watches } from './watches.ts';

/** Wires up the read path. A linearizable read needs a lease or a ReadIndex round, and any other only the local state. */
export class Reads {
  readonly leases: LeaseReads;
  readonly rounds: ReadRounds;
  readonly queries: Queries;
  readonly watches: Watches;
  readonly announceStall: (durationMs: number) => Promise<void>;

  /** @param firstContext the base of the ReadIndex context IDs, which must differ from those of earlier starts */
  constructor(
    { environment, stored, peers, settings }: ReplicaParts,
    core: Core,
    state: ReplicatedState,
    { commands, sequencer }: Writes,
    { accesses, sweeper }: Maintenance,
    firstContext: number,
  ) {
    const { clock, meters } = environment;
    const { raft, driver, clusterClock, machine } = core;
    const serving: Pick<ReadRoundsPorts, 'appliedIndex' | 'serve' | 'prepare'> = {
      // Serve no reads while a snapshot is replacing the state.
      appliedIndex: () => (state.snapshotReceiver.replacing === undefined ? machine().appliedIndex : -1),
      serve: (read, timeMs) => this.queries.serve(read, timeMs),
      prepare: (reads) => this.queries.prepare(reads),
    };
    const rounds = new ReadRounds(
      {
        ...serving,
        nowMs: () => clock.monotonicMs(),
        readIndex: (context) => driver.readIndex(context),
        wake: () => driver.wake(),
      },
      firstContext,
    );
    const leases = new LeaseReads({
      ...core,
      ...serving,
      isEnabled: settings.leaseReads === true,
      rounds,
      sequencer,
      meters,
    });
    this.rounds = rounds;
    this.leases = leases;
    this.watches = new Watches({ ...environment, machine, logTimeMs: () => clusterClock.nowMs() });
    const notReady = () => state.notReady;
    const pacer = new ReadPacer(clock, notReady);
    const announceStall = (durationMs: number): Promise<void> => {
      // Tell clients to keep waiting only if there is a leader. If this node is cut off, they should fail over.
      if (raft.lead !== NONE) peers.onStall(durationMs);
      return driver.stalls.announce();
    };
    this.announceStall = announceStall;
    this.queries = new Queries({
      machine,
      sweeper,
      commands,
      accesses,
      leases,
      views: new ViewReads({ clock, machine, accesses, pacer, leases, notReady, announceStall }),
      pacer,
      pages: { scans: new PageQueue(clock, notReady), users: new PageQueue(clock, notReady) },
      notReady,
      watches: this.watches,
      backups: state.backups,
      nowMs: () => clusterClock.nowMs(),
      engineStats: async () => {
        const { count, storedBytes, memoryBytes } = machine().tombstoneUsage;
        const tombstones = { tombstones: count, tombstoneStoredBytes: storedBytes, tombstoneMemoryBytes: memoryBytes };
        return { ...(await stored.engine.stats()), ...tombstones };
      },
      keys: (rotate) => state.keys.report(rotate),
    });
  }
}
