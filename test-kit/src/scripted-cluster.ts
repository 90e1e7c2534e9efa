/** The simulator's cluster for node and replica tests: the test, and no operator or supervisor, starts every node. */
import assert from 'node:assert/strict';
import type { MemberInternals, Platform } from '@holdfast/node/simulated';
import type { Message, NodeId } from '@holdfast/raft';
import type { Machine } from '../../packages/simulation/src/cluster/machine.ts';
import { VirtualCluster, type VirtualClusterOptions } from '../../packages/simulation/src/cluster/virtual-cluster.ts';

const MEBIBYTE = 1_048_576;

/** The memory engine, and sizes at which large values are cheap. */
const defaults: VirtualClusterOptions = {
  machines: 6,
  hasDiskEngine: false,
  redis: false,
  cleanupIntervalMs: 0,
  blockBytes: MEBIBYTE / 16,
  logCacheBytes: 4 * MEBIBYTE,
  sessionMemoryBytes: 64 * MEBIBYTE,
};

/** The node of one machine, across restarts. */
export class ScriptedNode {
  readonly machine: Machine;
  /** Warnings and errors since the last start. */
  log: string[] = [];
  /** Changes the platform of later starts. */
  adapt = (platform: Platform): Platform => platform;
  /** The internals of the newest incarnation, which may have ended. */
  latest: MemberInternals | undefined;

  constructor(machine: Machine) {
    this.machine = machine;
    machine.onLog = (level, message) => void ((level === 'warn' || level === 'error') && this.log.push(message));
  }

  get internals(): MemberInternals {
    return this.latest ?? assert.fail(`no node has run on ${this.machine.name}`);
  }

  get nodeId(): NodeId {
    return this.internals.identity.nodeId;
  }

  get replica(): MemberInternals['replica'] {
    return this.internals.replica;
  }

  get stored(): MemberInternals['stored'] {
    return this.internals.stored;
  }

  /** Starts one process, with these `--join` addresses. */
  start(...join: string[]): void {
    const { machine } = this;
    assert.equal(machine.incarnation, undefined, `${machine.name} is already running`);
    this.log = [];
    machine.service = () => ({ join });
    machine.start();
    machine.service = () => undefined;
  }
}

export class ScriptedCluster extends VirtualCluster {
  readonly nodes = this.machines.map((machine) => this.#script(machine));
  /** What stopped a replica. */
  readonly failures: { readonly nodeId: NodeId; readonly error: Error }[] = [];
  /** A frame with such a Raft message is held back until `release`. */
  holds: (from: NodeId, to: NodeId, message: Message) => boolean = () => false;
  readonly #held: (() => void)[] = [];

  constructor(options: VirtualClusterOptions = {}) {
    super({ ...defaults, ...options });
  }

  /** Node 1 bootstraps, and the others join in order, so that `m2` runs node 2. */
  async grow(size: number): Promise<this> {
    for (const node of this.nodes.slice(0, size)) if (node.latest === undefined) await this.join(node);
    await this.converge();
    return this;
  }

  /** Resolves when the node serves. */
  async join(node: ScriptedNode): Promise<void> {
    node.start(...this.live.map(({ machine }) => machine.address));
    await this.serve(node);
  }

  serve(...nodes: ScriptedNode[]): Promise<void> {
    return this.until(() => nodes.every(({ machine }) => machine.serving !== undefined), 'the nodes serve');
  }

  /** Restarts stopped nodes. Resolves when they run Raft, which needs no quorum. */
  boot(...nodes: ScriptedNode[]): Promise<void> {
    const before = nodes.map(({ latest }) => latest);
    for (const node of nodes) node.start();
    return this.until(() => nodes.every(({ latest }, i) => latest !== before[i]), 'the nodes start');
  }

  /** Cuts the power of these nodes, and starts them again. */
  reboot(...nodes: ScriptedNode[]): Promise<void> {
    for (const { machine } of nodes) machine.crash();
    return this.boot(...nodes);
  }

  /** The node on machine `m<number>`. */
  node(number: number): ScriptedNode {
    return this.nodes[number - 1] ?? assert.fail(`there is no machine ${number}`);
  }

  get live(): ScriptedNode[] {
    return this.nodes.filter(({ machine }) => machine.node !== undefined);
  }

  get followers(): ScriptedNode[] {
    return this.live.filter(({ machine }) => machine !== this.leader?.machine);
  }

  needLeader(): ScriptedNode {
    return this.nodes.find(({ machine }) => machine === this.leader?.machine) ?? assert.fail('there is no leader');
  }

  /** Waits for a leader other than `deposed`. */
  async elect(deposed?: ScriptedNode, withinMs?: number): Promise<ScriptedNode> {
    await this.until(() => ![undefined, deposed?.machine].includes(this.leader?.machine), 'an election', withinMs);
    return this.needLeader();
  }

  /** Runs until every running node serves, and has applied all that the leader has committed. */
  converge(): Promise<void> {
    const isCurrent = ({ incarnation, node, serving }: Machine) => {
      if (incarnation === undefined) return true;
      const lead = this.leader?.node.replica.raft;
      if (lead === undefined || node === undefined || serving === undefined) return false;
      return node.replica.raft.lead === lead.id && node.replica.machine.appliedIndex === lead.commitIndex;
    };
    return this.until(() => this.machines.every(isCurrent), 'the cluster converges');
  }

  get nowMs(): number {
    return this.world.scheduler.nowMs;
  }

  /** No packet passes between these two, and neither is told. */
  cut({ machine: one }: ScriptedNode, { machine: other }: ScriptedNode): void {
    this.world.network.setLink(one.name, other.name, 'stalled');
    this.world.network.setLink(other.name, one.name, 'stalled');
  }

  isolate(node: ScriptedNode): void {
    for (const other of this.nodes) if (other !== node) this.cut(node, other);
  }

  heal(): void {
    this.world.network.heal();
  }

  /** Stops holding frames, and delivers those that were held, however late. */
  release(): void {
    this.holds = () => false;
    for (const deliver of this.#held.splice(0)) deliver();
  }

  #script(machine: Machine): ScriptedNode {
    const node = new ScriptedNode(machine);
    machine.adapt = (platform) => {
      const { incarnation } = machine;
      const onMember = (internals: MemberInternals): void => {
        const { replica, identity } = internals;
        platform.instruments?.onMember?.(internals);
        node.latest = internals;
        void replica.failed.then((error) => this.failures.push({ nodeId: identity.nodeId, error }));
        const receive = replica.onMessages.bind(replica);
        replica.onMessages = (from, messages, frameInfo) => {
          if (!messages.some((message) => this.holds(from, identity.nodeId, message)))
            receive(from, messages, frameInfo);
          else this.#held.push(() => incarnation?.enter(() => receive(from, messages, frameInfo)));
        };
      };
      return node.adapt({ ...platform, instruments: { ...platform.instruments, onMember } });
    };
    return node;
  }
}
