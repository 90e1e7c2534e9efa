import { until } from '../../../test-kit/src/waiting.ts';
import { type ClusterProcess, command, commandIn, type NodeProcess } from '../cluster-process.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { addThreeNodes, type RedisNode } from '../redis-node.ts';

/** Three nodes, and optionally a proxy that starts on each. */
export class Servers implements AsyncDisposable {
  readonly cluster: ClusterProcess;
  readonly nodes: RedisNode[] = [];
  readonly proxies: ProxyProcess[] = [];

  constructor(cluster: ClusterProcess) {
    this.cluster = cluster;
  }

  /** `HOLDFAST_TEST_CLONE` names another built clone whose nodes to test. */
  async addNodes(flags: readonly string[] = [], through: readonly string[] = []): Promise<void> {
    const { HOLDFAST_TEST_CLONE: clone } = process.env;
    const executable = clone === undefined ? command : commandIn(clone);
    this.nodes.push(...(await addThreeNodes(this.cluster, flags, through, executable)));
  }

  async addProxies(): Promise<void> {
    for (const { address } of this.nodes) this.proxies.push(await ProxyProcess.start([address]));
  }

  /** The leader, and then the followers. */
  async byRole(): Promise<NodeProcess[]> {
    const leader = await until('there is a leader', () => this.cluster.leader());
    return [leader, ...this.nodes.filter((node) => node !== leader)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.proxies.map((proxy) => proxy.kill()));
    await this.cluster[Symbol.asyncDispose]();
  }
}
