import { limits } from '@holdfast/protocol';
import type { BackupDirectory } from '@holdfast/storage';
import type { Machine } from '../cluster/machine.ts';
import type { FaultKind } from '../faults/kinds.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';

/** A full disk forces a compaction, damage can cost old log files, and a wrong clock can make a hold expire. */
const releasingFaults: readonly FaultKind[] = [
  'disk-full',
  'small-volume',
  'bit-flip',
  'rollback',
  'clock-jump',
  'skewed-start',
  'crash-after-step',
  'uptime-jump',
];

interface Hold {
  /** The place of the chain's last part in `#begun`, and `#replacedLogs` when that part began. */
  readonly at: number;
  readonly replacedLogs: number;
  /** The processes that had the log when the hold was confirmed. */
  readonly keepers: readonly Machine['node'][];
}

/** Checks that the cluster retains the log that each backup chain needs for its next part. */
export class BackupHolds {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  /** The chain of every backup that was begun, in order. */
  readonly #begun: BackupDirectory[] = [];
  readonly #holds = new Map<BackupDirectory, Hold>();

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
  }

  /** Call the returned function with the part's last index, once the cluster has confirmed its hold. */
  begin(chain: BackupDirectory): (index: number) => void {
    const hold = { at: this.#begun.push(chain) - 1, replacedLogs: this.#replacedLogs };
    return (index) => {
      // A node may have compacted its log before it applied the hold.
      const keepers = this.#machines.flatMap(({ node }) => node ?? []);
      if (keepers.every(({ stored }) => stored.log.firstIndex() <= index + 1))
        this.#holds.set(chain, { ...hold, keepers });
      else this.#holds.delete(chain);
    };
  }

  /** @param problem why a part of this chain has failed @throws {Violation} if the held log is gone without a reason */
  checkFailure(chain: BackupDirectory, problem: string): void {
    const { faults, thresholds } = this.#world.profile;
    const hold = this.#holds.get(chain);
    if (hold === undefined || !problem.includes('no member still has') || problem.includes('no response')) return;
    // A restarted node may compact its log before it has replayed the hold.
    if (!this.#machines.some(({ node }) => hold.keepers.includes(node))) return;
    // Two backups run at a time, so the one that began before this one may have set its hold later.
    const chains = new Set(this.#begun.slice(Math.max(0, hold.at - 1))).size;
    const isDisplaced = 'sessions.backupHoldsMax' in thresholds || chains >= limits.backupHoldsMax;
    const isReleased = 'sessions.backupHoldMs' in thresholds || releasingFaults.some((kind) => faults.has(kind));
    if (!isDisplaced && !isReleased && hold.replacedLogs === this.#replacedLogs)
      throw new Violation('backup chains continue', problem);
  }

  /** Changes whenever a member's log is lost or replaced by a snapshot. */
  get #replacedLogs(): number {
    const { statesSent, lostStates, lostLogs, joins, membershipChanges, losslessRecoveries } = this.#world.counts;
    return statesSent + lostStates + lostLogs + joins + membershipChanges + losslessRecoveries;
  }
}
