import { type MemberInternals, startNodeOn } from '@holdfast/node/simulated';
import { CopiedDirectoryError } from '@holdfast/replica';
import { Hardware } from '../cluster/hardware.ts';
import { Incarnation } from '../cluster/incarnation.ts';
import type { Machine } from '../cluster/machine.ts';
import { configOf, platformOf } from '../cluster/platform.ts';
import { Violation } from '../invariants/violation.ts';
import type { Fault, Target } from './fault.ts';

const INVARIANT = 'a copy never displaces its original';
const STARTS = 4;

export const copyFaults = {
  /** Copies the disks of one or all running members, and starts a duplicate node on each copy up to `STARTS` times. */
  copy: (target) => {
    const { world, cluster } = target;
    const { copies } = world.random;
    const { running } = cluster;
    if (running.length === 0) return undefined;
    for (const { machine } of copies.chance(0.2) ? running : [copies.pick(running)]) {
      new Copy(target, machine).supervise().catch((error: unknown) => {
        world.fail(error instanceof Violation ? error : new Violation(INVARIANT, String(error)));
      });
    }
    return undefined;
  },
} satisfies Record<string, Fault>;

/** A duplicate node, which runs the production code on another machine from a copy of a member's disk. */
class Copy {
  readonly #target: Target;
  readonly #original: Machine;
  readonly #hardware: Hardware;

  constructor(target: Target, original: Machine) {
    const { world } = target;
    world.counts.copies += 1;
    this.#target = target;
    this.#original = original;
    this.#hardware = new Hardware(world, `copy-${world.counts.copies}-of-${original.name}`);
    this.#hardware.version = original.version;
    this.#hardware.disk.restore(original.disk.copy());
  }

  async supervise(): Promise<void> {
    const { world } = this.#target;
    const { name } = this.#hardware;
    let wasRefused = false;
    for (let start = 0; start < STARTS && !world.hasHealed; start += 1) {
      const outcome = await this.#run();
      world.trace.line(name, () => outcome);
      if (wasRefused && outcome === 'ran') throw new Violation(INVARIANT, `${name} forgot that it is a copy`);
      wasRefused ||= outcome === 'was refused';
      if (outcome === 'was refused') world.counts.copiesRefused += 1;
    }
  }

  /** Runs the copy until a power cut. In half of the runs, it cannot reach the original. */
  async #run(): Promise<'was refused' | 'ran' | 'did not start'> {
    const { world } = this.#target;
    const { network, random, scheduler } = world;
    const hardware = this.#hardware;
    network.setLink(hardware.name, this.#original.name, random.copies.chance(0.5) ? 'open' : 'broken');
    const incarnation = new Incarnation(scheduler);
    hardware.diskHealth.incarnation = incarnation;
    let outcome: 'was refused' | 'ran' | 'did not start' = 'did not start';
    const onMember = (copy: MemberInternals): void => {
      outcome = 'ran';
      world.copyIncarnations.add(copy.replica.trust.claim.incarnation);
    };
    const platform = platformOf(world, hardware, incarnation, { onMember, isCopy: true, report: () => {} });
    const config = { ...configOf(world, hardware), name: this.#original.name, join: [], log: () => {} };
    startNodeOn(platform, config).catch((error: unknown) => {
      if (error instanceof CopiedDirectoryError && incarnation.isAlive && outcome !== 'ran') outcome = 'was refused';
    });
    await scheduler.sleep(random.copies.between(10, 600));
    incarnation.end();
    hardware.disk.crash(random.copies.next);
    network.leave(incarnation, false);
    return outcome;
  }
}
