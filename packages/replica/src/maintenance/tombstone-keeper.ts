import { formatTime, type Logger, Threshold } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import type { Engine, Log } from '@holdfast/storage';
import type { ReplicatedState } from '../state/replicated-state.ts';
import { type MaintenancePorts, PeriodicTask } from './periodic-task.ts';
import { DiskLimit, type DiskUsage, memoryRatio } from './tombstone-limits.ts';

const INTERVAL_MS = 250;
const COMMAND_TIMEOUT_MS = 5_000;
/** The runs to skip after a cutoff's blocks are deleted, until the measurements of disk and memory show that. */
const SETTLING_RUNS = 3;
/** The runs for which a shortage of disk space causes no cutoff, while the log is compacted. */
const COMPACTING_RUNS = 20;
/** The limit on a volume of any size, because a table can have only so many segments. */
const storedBytesMax = new Threshold('replica.tombstoneBytesMax', 128 * 2 ** 30, [64, 2_048]);

interface TombstoneKeeperPorts extends MaintenancePorts {
  readonly state: Pick<ReplicatedState, 'diskRoom' | 'freeSpace' | 'notReady' | 'requireCheckpoint'>;
  readonly engine: Pick<Engine, 'kind' | 'stats'>;
  readonly log: Pick<Log, 'sizeBytes'>;
  readonly memory: Parameters<typeof memoryRatio>[1];
  readonly report: Logger;
}

/**
 * Proposes to drop the older half of the tombstones when they are about to exhaust this node's disk or memory. It runs
 * on every member, because a follower may have less of either than the leader. Members that propose at the same time
 * name about the same revision, so their cutoffs do not add up.
 */
export class TombstoneKeeper extends PeriodicTask {
  /** The share of their limit that the tombstones take. */
  ratio = 0;
  readonly #ports: TombstoneKeeperPorts;
  readonly #diskLimit = new DiskLimit();
  #cutoffRevision: number;
  #settlingRuns: number;
  /** Undefined unless the tombstones are near their limit on the disk. */
  #compactingRuns: number | undefined;

  constructor(ports: TombstoneKeeperPorts) {
    super(ports.clock, INTERVAL_MS);
    this.#ports = ports;
    this.#cutoffRevision = ports.machine().restores.cutoff?.revision ?? 0;
    this.#settlingRuns = this.#cutoffRevision > 0 ? SETTLING_RUNS : 0;
  }

  protected async run(): Promise<void> {
    const { machine, commands, state, memory } = this.#ports;
    const usage = await this.#diskUsage();
    if (this.isStopped || state.notReady !== undefined) return;
    const { tombstoneSpace, tombstoneUsage, version } = machine();
    const disk = usage && this.#diskLimit.judge(usage);
    const ofMemory = memoryRatio(tombstoneSpace.memoryBytes, memory);
    this.ratio = Math.max(disk?.ratio ?? 0, ofMemory, tombstoneUsage.storedBytes / storedBytesMax.value);
    this.#noteCutoff();
    if (version < sinceVersion.tombstoneCutoff) return;
    const awaitsLog = this.#releaseLog(disk?.isNear === true);
    if (this.#settlingRuns > 0) {
      if (!tombstoneSpace.isReclaiming) this.#settlingRuns -= 1;
      return;
    }
    const isDiskDue = disk?.isDue === true && !awaitsLog;
    const isDue = isDiskDue || ofMemory >= 1 || storedBytesMax.isExceededBy(tombstoneUsage.storedBytes);
    const cutoff = isDue ? tombstoneSpace.median() : undefined;
    if (cutoff === undefined) return;
    // The median is behind the cutoff if a restore has since recorded many old deletions. Any new cutoff removes those.
    const revision = Math.max(cutoff.revision, this.#cutoffRevision + 1);
    if (revision > machine().revision) return;
    await commands.run({ type: 'drop-tombstones', ...cutoff, revision }, { timeoutMs: COMMAND_TIMEOUT_MS });
    this.#noteCutoff();
  }

  /**
   * Gives up the log that is kept for backups and followers before any tombstone, because a full backup or a snapshot can
   * replace it. Returns whether a cutoff must wait for that. It waits only once, since a busy log can always shrink.
   */
  #releaseLog(isNearLimit: boolean): boolean {
    if (!isNearLimit) {
      this.#compactingRuns = undefined;
      return false;
    }
    const isCompacting = this.#ports.state.freeSpace();
    this.#compactingRuns ??= isCompacting ? COMPACTING_RUNS : 0;
    return this.#compactingRuns-- > 0;
  }

  #noteCutoff(): void {
    const { machine, state, report } = this.#ports;
    const { cutoff } = machine().restores;
    if (cutoff === undefined || cutoff.revision === this.#cutoffRevision) return;
    this.#cutoffRevision = cutoff.revision;
    this.#settlingRuns = SETTLING_RUNS;
    state.requireCheckpoint();
    report('warn', 'dropped the oldest tombstones to free space: backups from before the cutoff are in doubt', {
      cutoff: formatTime(cutoff.timeMs),
      revision: cutoff.revision,
    });
  }

  async #diskUsage(): Promise<DiskUsage | undefined> {
    const { machine, state, engine, log } = this.#ports;
    if (state.notReady !== undefined || machine().tombstoneUsage.storedBytes === 0) return undefined;
    const { tableSizeBytes } = await engine.stats();
    const room = state.diskRoom;
    if (room === undefined) return undefined;
    const rawBytes = machine().tombstoneSpace.tableBytes;
    const engineBytes = typeof tableSizeBytes === 'number' ? tableSizeBytes : rawBytes;
    const tableBytes = Math.min(engineBytes, rawBytes);
    return {
      tableBytes,
      tombstoneBytes: (machine().tombstoneUsage.storedBytes * tableBytes) / Math.max(1, rawBytes),
      // The memory backend writes a whole snapshot file before it deletes the previous one.
      spareBytes: room.spareBytes - (engine.kind === 'memory' ? tableBytes : 0),
      otherBytes: room.usedBytes - engineBytes - log.sizeBytes(),
    };
  }
}
