import type { Random } from '../../../test-kit/src/random.ts';
import type { CheckedLoad } from '../checked-load.ts';
import type { NodeProcess } from '../cluster-process.ts';
import type { Mount } from '../mounts.ts';

/** One node of three, under load, that is about to be hurt. */
export interface Strike {
  /** From 0 on; kinds of one fault take turns by it. */
  readonly round: number;
  readonly victim: NodeProcess;
  /** Another node. */
  readonly witness: NodeProcess;
  readonly load: CheckedLoad;
  readonly nodes: readonly NodeProcess[];
  /** The file system of each node, if the setting has any. */
  readonly mounts: readonly Mount[];
  readonly random: Random;
  /** Starts the victim, again if it refuses: what it says then is noted. */
  readonly startAgain: () => Promise<void>;
}

/** What kind of nodes a fault needs. */
export interface FaultSetting {
  /** Of the nodes. */
  readonly flags: readonly string[];
  /** Makes the file system for a node's data. Default: it lies in a directory. */
  readonly mount?: (path: string) => Promise<Mount>;
}

/** Little is kept, so that logs do not lead back to the first write. */
export const shortLog: FaultSetting = { flags: ['--log-keep-size', '1M'] };

/** Something that goes wrong with the disk of a node. */
export interface Fault {
  readonly name: string;
  readonly setting: FaultSetting;
  /** What this machine lacks for it; undefined when nothing. */
  missing?(): Promise<string | undefined>;
  /** Hurts the victim, and starts it again if that ended it. Returns what was done, in a few words. */
  strike(at: Strike): Promise<string>;
}
