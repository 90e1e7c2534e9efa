import { debugChecks } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import { lua } from '@holdfast/redis/simulated';
import type { ProxyMachine } from '../proxies/proxy-machine.ts';
import type { World } from '../world/world.ts';
import { Machine } from './machine.ts';
import type { RunningNode } from './node.ts';

export class Cluster {
  readonly machines: readonly Machine[];
  readonly proxies: ProxyMachine[] = [];
  readonly #world: World;

  constructor(world: World) {
    debugChecks.overwritesFreedMemory = true;
    lua.reset();
    this.#world = world;
    this.machines = Array.from(
      { length: world.profile.machines },
      (_, i) => new Machine(world, `m${i + 1}`, () => this.machines),
    );
  }

  get running(): { readonly machine: Machine; readonly node: RunningNode }[] {
    const running: { machine: Machine; node: RunningNode }[] = [];
    for (const machine of this.machines) if (machine.node !== undefined) running.push({ machine, node: machine.node });
    return running;
  }

  /** The running leader with the highest term. */
  get leader(): { readonly machine: Machine; readonly node: RunningNode } | undefined {
    let leader: ReturnType<Cluster['running']['at']>;
    for (const candidate of this.running) {
      const { raft } = candidate.node.replica;
      if (raft.isLeader && raft.term > (leader?.node.replica.raft.term ?? 0)) leader = candidate;
    }
    return leader;
  }

  machineOf(nodeId: NodeId): Machine | undefined {
    return this.machines.find(({ member }) => member?.nodeId === nodeId);
  }

  /** Every installed node serves, follows the same leader, and has applied all committed entries. */
  get hasConverged(): boolean {
    const { leader } = this;
    if (leader === undefined) return false;
    const { commitIndex, term } = leader.node.replica.raft;
    return this.machines.every(({ service, node, serving }) => {
      if (service === undefined) return true;
      if (node === undefined || serving === undefined || !node.isServing()) return false;
      const { raft, machine } = node.replica;
      return raft.term === term && raft.lead === leader.node.member.nodeId && machine.appliedIndex === commitIndex;
    });
  }

  describe(): string[] {
    const installed = this.machines.filter(({ service }) => service !== undefined);
    return [...installed, ...this.proxies].map((machine) => machine.describe());
  }

  stop(): void {
    for (const machine of this.machines) {
      machine.incarnation?.end();
      machine.incarnation = undefined;
      machine.node = undefined;
    }
    for (const proxy of this.proxies) proxy.end();
    this.#world.network.heal();
  }
}
