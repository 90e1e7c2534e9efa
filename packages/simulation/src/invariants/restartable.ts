/**
 * Writing or removing files in the wrong order does harm only if the power fails at that moment, which random faults
 * seldom hit. So after some disk operations, this check copies the disk as a power cut would leave it, and opens that.
 */
import { problemOf } from '@holdfast/protocol';
import { openStorage, type StorageBootPorts } from '@holdfast/replica';
import { type DiskCopy, type DiskOperation, MemoryDisk, readNodeRecord } from '@holdfast/storage';
import type { Hardware } from '../cluster/hardware.ts';
import { Incarnation } from '../cluster/incarnation.ts';
import { DATA_DIRECTORY, storagePorts } from '../cluster/platform.ts';
import { SimulatedEngine } from '../disk/simulated-engine.ts';
import { newCounts } from '../world/counts.ts';
import { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { readSnapshot } from './final-state.ts';
import type { LogMirror } from './log-mirror.ts';
import { Violation } from './violation.ts';

const steps: ReadonlySet<DiskOperation> = new Set(['write', 'truncate', 'rename', 'remove']);
/**
 * The nth disk operation of a kind is checked with chance `WEIGHT / n`. `SLOW_WEIGHT` applies instead if the operation
 * overtakes a slow fsync in another directory.
 */
const WEIGHT = 0.25;
const SLOW_WEIGHT = 4;
/** A machine's checks stop once they have copied this many bytes, to bound their cost. */
const COPIED_BYTES_MAX = 8 * 1_048_576;
/** Opening the storage does not read all of it, so this share of the checks also reads the whole state. */
const AUDIT_SHARE = 0.2;

/** Checks the disk of one machine. It takes no virtual time, and draws from a random stream of its own. */
export class RestartCheck {
  readonly #world: World;
  readonly #hardware: Hardware;
  readonly #promised: () => LogMirror | undefined;
  readonly #random: Random;
  readonly #steps = new Map<string, number>();
  #copiedBytes = 0;
  #isDue = false;

  /** @param promised returns what the node's log must hold; undefined if no node runs or a fault has damaged the disk */
  constructor(world: World, hardware: Hardware, promised: () => LogMirror | undefined) {
    this.#world = world;
    this.#hardware = hardware;
    this.#promised = promised;
    this.#random = new Random(world.seed, `restarts of ${hardware.name}`);
  }

  /** Called when a disk operation takes effect. Sometimes schedules a check for just after it. */
  onStep(operation: DiskOperation, path: string): void {
    if (!steps.has(operation) || this.#isDue || this.#copiedBytes > COPIED_BYTES_MAX) return;
    if (this.#promised() === undefined) return;
    const directory = directoryOf(path);
    const isSlow = this.#hardware.diskHealth.hasSlowSyncOutside(directory);
    const kind = `${operation} ${directory} ${isSlow}`;
    const count = (this.#steps.get(kind) ?? 0) + 1;
    this.#steps.set(kind, count);
    if (!this.#random.chance((isSlow ? SLOW_WEIGHT : WEIGHT) / count)) return;
    this.#isDue = true;
    this.#world.scheduler.after(0, () => {
      this.#isDue = false;
      this.#check(directory).catch((error: unknown) => {
        const problem = `${this.#hardware.name}, if the power fails after "${operation}" of ${path}: ${problemOf(error)}`;
        this.#world.fail(
          new Violation(error instanceof Violation ? error.invariant : 'what is durable would start', problem),
        );
      });
    });
  }

  async #check(changedDirectory: string): Promise<void> {
    const promised = this.#promised()?.copy();
    if (promised === undefined) return;
    const ports = this.#portsOn(this.#cutPower(changedDirectory));
    const isAudited = this.#random.chance(AUDIT_SHARE);
    const record = await readNodeRecord(ports.disk, DATA_DIRECTORY);
    if (record === undefined) throw new Error('node.json is missing');
    const { log, engine, machine } = await openStorage(ports, record);
    promised.opened(record.nodeId, log);
    if (isAudited) {
      await machine.restores.finish(() => false);
      await readSnapshot(this.#hardware.name, machine);
    }
    for (const part of [machine, engine, log]) await part.close();
    this.#world.counts.checkedRestarts += 1;
  }

  /**
   * Copies the disk as a power cut would leave it. Most copies model the worst reordering: `changedDirectory` keeps its
   * unsynced changes, and all other directories lose theirs.
   */
  #cutPower(changedDirectory: string): DiskCopy {
    const isWorst = this.#random.chance(0.7);
    const copy = this.#hardware.disk.copyAfterCrash(this.#random.next, (directory) =>
      isWorst ? directory === changedDirectory : undefined,
    );
    for (const bytes of copy.files.values()) this.#copiedBytes += bytes.length;
    return copy;
  }

  #portsOn(copy: DiskCopy): StorageBootPorts {
    const world = this.#world;
    const disk = new MemoryDisk();
    disk.restore(copy);
    const atOnce = async (): Promise<void> => {};
    // Fail on any reported error. Otherwise the start would rebuild a damaged engine, and hide the bug.
    const ports = storagePorts(world, this.#hardware, new Incarnation(world.scheduler), (level, message, fields) => {
      if (level === 'error') throw new Error(`${message} ${JSON.stringify(fields ?? {})}`);
    });
    return {
      ...ports,
      disk,
      randomBytes: this.#random.bytes,
      yieldTurn: atOnce,
      ...(world.profile.hasDiskEngine && {
        openEngine: ({ directory }) => SimulatedEngine.open({ disk, directory, delay: atOnce, counts: newCounts() }),
      }),
    };
  }
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}
