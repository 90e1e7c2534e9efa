import { CopiedDirectoryError, CopyGuard, type PeerClaim } from '@holdfast/replica';
import { MemoryDisk } from '@holdfast/storage';
import { Violation } from '../invariants/violation.ts';
import type { Machine } from '../process/machine.ts';
import { directoryOf, type Member, type RunningNode } from '../process/node.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const INVARIANT = 'a copy never displaces its original';
const STARTS = 12;

export const copyFaults = {
  /** The disks of one or all running members are copied, and a supervisor restarts each copy in a loop. */
  copy: ({ world, cluster: { running } }) => {
    const { copies } = world.random;
    if (running.length === 0) return undefined;
    for (const { machine, node } of copies.chance(0.5) ? running : [copies.pick(running)]) {
      new Copy(world, machine, node).supervise().catch((error: unknown) => {
        world.fail(error instanceof Violation ? error : new Violation(INVARIANT, String(error)));
      });
    }
    return undefined;
  },
} satisfies Record<string, Fault>;

/** Runs a start as far as the peer handshake. To get further is a violation. */
class Copy {
  readonly #world: World;
  readonly #original: Machine;
  readonly #member: Member;
  readonly #disk = new MemoryDisk();
  #claim: PeerClaim;

  constructor(world: World, original: Machine, { member, replica, stored }: RunningNode) {
    this.#world = world;
    this.#original = original;
    this.#member = member;
    this.#disk.restore(original.disk.copy());
    this.#claim = { ...replica.trust.claim, term: replica.raft.term, lastIndex: stored.log.lastIndex() };
  }

  async supervise(): Promise<void> {
    const { scheduler, random, trace } = this.#world;
    const who = `copy of n${this.#member.nodeId}`;
    let wasRefused = false;
    for (let start = 0; start < STARTS && !this.#world.hasHealed; start += 1) {
      const isRefused = await this.#isRefused();
      trace.line(who, () => (isRefused ? 'refuses to start' : 'does not find its original'));
      if (wasRefused && !isRefused) throw new Violation(INVARIANT, `the ${who} forgot that it is a copy`);
      wasRefused = isRefused;
      this.#disk.crash(random.copies.next);
      await new Promise<void>((resolve) => void scheduler.after(random.copies.between(10, 2_000), resolve));
    }
  }

  async #isRefused(): Promise<boolean> {
    const original = this.#original;
    const guard = new CopyGuard({
      disk: this.#disk.mount(),
      directory: directoryOf(this.#member),
      hasSameKey: async () => original.life?.isPaused === false && this.#world.random.copies.chance(0.5),
    });
    try {
      await guard.check([original.name]);
    } catch (error) {
      if (error instanceof CopiedDirectoryError) return true;
      throw error;
    }
    this.#greetPeers();
    return false;
  }

  /** Only those that are connected to the original: for any other, this is a move. */
  #greetPeers(): void {
    const { network, random } = this.#world;
    const { nodeId } = this.#member;
    this.#claim = { ...this.#claim, bootCounter: this.#claim.bootCounter + 1, life: random.copies.below(2 ** 30) };
    if (this.#original.member !== this.#member || !network.introductions.isKnownToAll(nodeId)) return;
    for (const peerId of network.nodeIds()) {
      const peer = network.endpoint(peerId);
      if (peer === undefined || peerId === nodeId || peer.life.isPaused || !network.isUp(peerId, nodeId)) continue;
      if (peer.trust.admit(nodeId, this.#claim, true) !== undefined) continue;
      throw new Violation(INVARIANT, `n${peerId} admitted a copy of n${nodeId}`);
    }
  }
}
