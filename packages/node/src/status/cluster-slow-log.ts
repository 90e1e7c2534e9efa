import { type SlowLog, slowReasons } from '@holdfast/monitoring';
import type { SlowEntry, SlowLogPage, SlowLogQuery } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { SeenNode } from './cluster-view.ts';

export interface ClusterSlowLogPorts {
  readonly self: { readonly nodeId: NodeId; readonly name: string };
  readonly slowLog: SlowLog;
  readonly queries: Pick<PeerQueries, 'query' | 'handle'>;
  readonly nodes: () => readonly SeenNode[];
}

type Selection = Omit<SlowLogQuery, 'type'>;
type NodePage = Omit<SlowLogPage, 'missing'>;

/** Merges the slow logs of all members on demand. */
export class ClusterSlowLog {
  readonly #ports: ClusterSlowLogPorts;

  constructor(ports: ClusterSlowLogPorts) {
    this.#ports = ports;
    ports.queries.handle('slowlog', (selection) => ({ json: JSON.stringify(this.#own(selection)) }));
  }

  async read(selection: Selection): Promise<SlowLogPage> {
    const { self, nodes } = this.#ports;
    const peers = nodes().filter(({ member }) => member.nodeId !== self.nodeId);
    const pages = [...(await Promise.all(peers.map((peer) => this.#query(peer, selection)))), this.#own(selection)];
    return {
      entries: newest(
        pages.flatMap((page) => page?.entries ?? []),
        selection.limit,
      ),
      total: pages.reduce((sum, page) => sum + (page?.total ?? 0), 0),
      missing: peers.filter((_, at) => pages[at] === undefined).map(({ member }) => member.name),
    };
  }

  #own({ limit, token, reset }: Selection): NodePage {
    const { self, slowLog } = this.#ports;
    const entries = slowReasons
      .flatMap((reason) => slowLog.entries(reason))
      .filter((entry) => token === null || entry.token === token)
      .map((entry) => ({ ...entry, id: entry.id + (self.nodeId % 100), node: self.name }));
    if (reset) slowLog.reset();
    return { entries: newest(entries, limit), total: entries.length };
  }

  async #query({ member, isUp }: SeenNode, { limit, token, reset }: Selection): Promise<NodePage | undefined> {
    if (!isUp) return undefined;
    try {
      return JSON.parse(
        (await this.#ports.queries.query(member.nodeId, { kind: 'slowlog', limit, token, reset })).json,
      );
    } catch {
      // The member is unreachable.
      return undefined;
    }
  }
}

/** Keeps the newest `limit` entries of each kind (execution, size, latency), newest first. */
function newest(entries: readonly SlowEntry[], limit: number): SlowEntry[] {
  const counts = { execution: 0, size: 0, latency: 0 };
  return entries.toSorted((a, b) => b.id - a.id).filter(({ reason }) => ++counts[reason] <= limit);
}
