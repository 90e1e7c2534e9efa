/**
 * Checks that multi-key transactions are strictly serializable, and take effect in the order in which each connection
 * sent them. As in Elle (Kingsbury and Alvaro, 2020), each write is unique and the order of a key's versions can be
 * observed. That yields a graph of which transaction must precede which. A cycle in the graph is an anomaly.
 */

export type KeyAccess =
  /** Appends the transaction's id to a list. `length` is the list's new length, if known. */
  | { readonly type: 'append'; readonly key: string; readonly length?: number }
  /** Sets the key's value to the transaction's id. Such writes to one key must take effect in the order of their ids. */
  | { readonly type: 'set'; readonly key: string }
  | { readonly type: 'read'; readonly key: string; readonly ids: readonly number[] };

/** A transaction, which writes each key at most once. Its id is its index in the history. */
export interface ObservedTransaction {
  /** The transactions of one connection must take effect in the order of their ids. */
  readonly connection: string;
  readonly description: string;
  readonly callMs: number;
  readonly returnMs: number;
  readonly status: 'ok' | 'failed' | 'unknown';
  readonly accesses: readonly KeyAccess[];
}

type History = readonly ObservedTransaction[];
/** Each vertex's successors, with the reason for each edge. IDs from `history.length` on stand for points in time. */
type Graph = Map<number, Map<number, string>>;

interface KeyHistory {
  isRegister: boolean;
  readonly writers: Map<number, number | undefined>;
  readonly reads: { readonly by: number; readonly ids: readonly number[]; readonly followsOwnWrite: boolean }[];
}

/** Returns an explanation of the first anomaly; undefined if there is none. */
export function findAnomaly(history: History): string | undefined {
  const observed = new Set(
    history.flatMap(({ accesses }) => accesses.flatMap((each) => (each.type === 'read' ? each.ids : []))),
  );
  const committed = [...history.entries()].filter(
    ([id, { status }]) => status === 'ok' || (status === 'unknown' && observed.has(id)),
  );
  const graph: Graph = new Map();
  for (const [key, accesses] of byKey(committed)) {
    const problem = addKeyOrder(graph, key, accesses);
    if (problem !== undefined) return `${key}: ${problem}`;
  }
  const lastOf = new Map<string, number>();
  for (const [id, { connection }] of committed) {
    addEdge(graph, lastOf.get(connection), id, 'was sent before');
    lastOf.set(connection, id);
  }
  addRealTime(graph, committed, history.length);
  const cycle = findCycle(graph);
  return cycle
    ?.flatMap((id, i) => {
      const reason = graph.get(id)?.get(cycle[(i + 1) % cycle.length] ?? id);
      return id < history.length ? [`#${id} (${history[id]?.connection}: ${history[id]?.description}) ${reason}`] : [];
    })
    .concat('the first of these')
    .join('\n');
}

function byKey(committed: readonly [number, ObservedTransaction][]): Map<string, KeyHistory> {
  const keys = new Map<string, KeyHistory>();
  for (const [id, { accesses }] of committed) {
    for (const access of accesses) {
      const key: KeyHistory = keys.get(access.key) ?? { isRegister: false, writers: new Map(), reads: [] };
      keys.set(access.key, key);
      key.isRegister ||= access.type === 'set';
      if (access.type === 'read') key.reads.push({ by: id, ids: access.ids, followsOwnWrite: key.writers.has(id) });
      else key.writers.set(id, access.type === 'append' ? access.length : undefined);
    }
  }
  return keys;
}

/** Adds the dependency edges of one key. Returns an explanation if its accesses fit no order. */
function addKeyOrder(graph: Graph, key: string, { isRegister, writers, reads }: KeyHistory): string | undefined {
  const order = isRegister
    ? [...writers.keys()]
    : reads.reduce<readonly number[]>((longest, { ids }) => (ids.length > longest.length ? ids : longest), []);
  const lengths = new Map<number | undefined, number>(order.map((id, i) => [id, i + 1]));
  if (lengths.size < order.length) return `a write took effect twice in [${order}]`;
  const unseen = [...writers.keys()].filter((id) => !lengths.has(id));
  for (const [id, replied] of writers) {
    const length = lengths.get(id);
    if (replied !== undefined && length !== undefined && replied !== length)
      return `#${id} was given position ${replied} in [${order}]`;
    addEdge(graph, length === undefined ? order.at(-1) : order[length - 2], id, `wrote ${key} before`);
  }
  for (const { by, ids, followsOwnWrite } of reads) {
    const last = ids.at(-1);
    if (ids.some((id) => !writers.has(id))) return `#${by} read [${ids}], with a write that was refused or never sent`;
    if (!isRegister && ids.some((id, i) => order[i] !== id))
      return `#${by} read [${ids}], which is no prefix of [${order}]`;
    if (followsOwnWrite !== (last === by)) return `#${by} read [${ids}], which contradicts its own write`;
    addEdge(graph, last, by, `wrote ${key} as read by`);
    const next = order[lengths.get(last) ?? 0];
    for (const writer of next === undefined ? unseen : [next])
      addEdge(graph, by, writer, `read ${key} before the write of`);
  }
  return undefined;
}

/**
 * Adds a path from A to B whenever transaction A returned before B was called. The paths share a chain of vertices that
 * stand for points in time, because direct edges would take O(n²) space.
 */
function addRealTime(graph: Graph, committed: readonly [number, ObservedTransaction][], firstPoint: number): void {
  const calls = committed.map(([id, { callMs }]) => ({ id, atMs: callMs, isCall: true }));
  const returns = committed.flatMap(([id, { status, returnMs }]) =>
    status === 'ok' ? [{ id, atMs: returnMs, isCall: false }] : [],
  );
  let point = firstPoint;
  for (const { id, isCall } of [...calls, ...returns].sort((a, b) => a.atMs - b.atMs)) {
    if (isCall) addEdge(graph, point, id, '');
    else {
      point += 1;
      addEdge(graph, point - 1, point, '');
      addEdge(graph, id, point, 'returned before the call of');
    }
  }
}

function addEdge(graph: Graph, from: number | undefined, to: number, reason: string): void {
  if (from !== undefined && from !== to)
    graph.set(from, (graph.get(from) ?? new Map<number, string>()).set(to, reason));
}

/** A depth-first search without recursion: paths are as long as the history. */
function findCycle(graph: Graph): number[] | undefined {
  const states = new Map<number, 'open' | 'done'>();
  const path = [{ node: -1, successors: graph.keys() as Iterator<number> }];
  for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
    const { done, value: next } = top.successors.next();
    if (done === true) {
      states.set(top.node, 'done');
      path.pop();
    } else if (states.get(next) === 'open') {
      const nodes = path.map(({ node }) => node);
      return nodes.slice(nodes.indexOf(next));
    } else if (!states.has(next)) {
      states.set(next, 'open');
      path.push({ node: next, successors: (graph.get(next) ?? []).keys() });
    }
  }
  return undefined;
}
