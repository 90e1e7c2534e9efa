import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { memoryOf } from '../memory-of.ts';
import { MemoryCgroup } from './memory-cgroup.ts';

/** Ports on 127.0.0.1. */
export interface NodePorts {
  readonly native: number;
  readonly redis: number;
  readonly http: number;
}

const DESCRIPTORS_OF_FIRST_NODE = 1_024;

/** Nodes with a memory limit each. The first also has few file descriptors. */
export class LimitedCluster implements AsyncDisposable {
  readonly cluster: ClusterProcess;
  readonly ports: NodePorts[] = [];
  readonly #cgroups: MemoryCgroup[] = [];
  readonly #sampler = setInterval(() => this.#sample(), 20).unref();
  peakBytes = 0;

  private constructor(cluster: ClusterProcess) {
    this.cluster = cluster;
  }

  static async start(size: number, limitBytes: number, flags: readonly string[]): Promise<LimitedCluster> {
    const limited = new LimitedCluster(await ClusterProcess.start(0));
    try {
      for (let count = 0; count < size; count += 1) await limited.#add(limitBytes, flags);
    } catch (error) {
      await limited[Symbol.asyncDispose]();
      throw error;
    }
    return limited;
  }

  get hasCgroups(): boolean {
    return this.#cgroups.length > 0;
  }

  /** The most anonymous memory that a node has had since the last call. */
  takePeakBytes(): number {
    const { peakBytes } = this;
    this.peakBytes = 0;
    return peakBytes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sampler);
    await this.cluster[Symbol.asyncDispose]();
    for (const cgroup of this.#cgroups.splice(0)) cgroup.remove();
  }

  async #add(limitBytes: number, flags: readonly string[]): Promise<void> {
    const cgroup = MemoryCgroup.create(`n${this.ports.length + 1}`, limitBytes);
    if (cgroup !== undefined) this.#cgroups.push(cgroup);
    const [redis, http] = [await freePort(), await freePort()];
    const ulimit = ['sh', '-c', `ulimit -n ${DESCRIPTORS_OF_FIRST_NODE} && exec "$@"`, 'sh'];
    const listeners = ['--redis', `127.0.0.1:${redis}`, '--http', `127.0.0.1:${http}`];
    const node = await this.cluster.add(
      [...listeners, ...flags, ...(cgroup === undefined ? ['--max-memory', String(limitBytes)] : [])],
      [...(cgroup?.through ?? []), ...(this.ports.length === 0 ? ulimit : [])],
    );
    this.ports.push({ native: Number(node.address.split(':')[1]), redis, http });
  }

  #sample(): void {
    for (const { pid } of this.cluster.nodes) {
      try {
        this.peakBytes = Math.max(this.peakBytes, memoryOf(pid ?? 0, 'RssAnon'));
      } catch {
        // It has exited, which the caller reports.
      }
    }
  }
}
