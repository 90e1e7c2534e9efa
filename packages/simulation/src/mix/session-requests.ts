/** Generates random requests for the session operations, covering their options. */
import {
  type CollectionMember,
  collectionKinds,
  encodeStreamRow,
  encodeValue,
  type Guard,
  housekeepingDeletion,
  type Labels,
  type ListFilter,
  limits,
  patchCommand,
  type RequestOf,
  type TxnOperation,
  txnShapes,
} from '@holdfast/protocol';
import type { Inputs } from './inputs.ts';

type Draw<T extends keyof Requests> = (inputs: Inputs) => RequestOf<T>;
type Requests = Record<
  | TxnOperation['type']
  | ('save' | 'take' | 'txn' | 'load-members' | 'delete-by-user' | 'delete-unchanged' | 'revoke-sessions')
  | ('set-user' | 'set-tags' | 'revoke-keys')
  | ('get' | 'meta' | 'touch-due' | 'read-members' | 'list' | 'count' | 'watch' | 'stats' | 'cleanup'),
  unknown
>;
export type SessionOperation = keyof Requests;

const none = new Uint8Array(0);

const live = (inputs: Inputs): string => inputs.key((id) => inputs.session(id) !== undefined);
const ttl = (inputs: Inputs): number | null => (inputs.option() ? inputs.ttlMs() : null);
const tags = (inputs: Inputs): string[] => ['x', 'device:y'].filter(() => inputs.option());
const prefix = ({ random }: Inputs): string => random.pick(['', 'a/', 'a/1', 'b/']);
const stale = (inputs: Inputs): boolean => inputs.option() && inputs.option();
const value = (inputs: Inputs): unknown => (inputs.random.chance(0.5) ? inputs.random.below(3) : inputs.value());

function fields(inputs: Inputs, names = inputs.some(1, 3, () => inputs.name())): Record<string, unknown> {
  return Object.fromEntries(names.map((name) => [name, names.length > 3 ? 1 : value(inputs)]));
}

function changes(inputs: Inputs, mayUnset: boolean): Pick<RequestOf<'patch'>, 'set' | 'unset'> {
  const set = fields(inputs);
  const unset = mayUnset && inputs.option() ? [inputs.name()].filter((name) => !Object.hasOwn(set, name)) : [];
  const { type: _, id: __, ifRevision: ___, ...changed } = patchCommand('', { set, unset });
  return changed;
}

function streamRows(inputs: Inputs, withHead: boolean): CollectionMember[] {
  const head = encodeStreamRow({ type: 'head', lastId: 9n, maxDeletedId: 0n, entriesAdded: 9n, nextNumber: 0 });
  const entries = inputs.some(1, 8, () => {
    const fields = [inputs.name(), inputs.value()].map((text) => Buffer.from(text));
    return encodeStreamRow({ type: 'entry', id: BigInt(1 + inputs.random.below(9)), fields });
  });
  return withHead ? [head, ...entries] : entries;
}

function labels(inputs: Inputs, id: string): Labels {
  const { random } = inputs;
  const user = random.chance(0.6) ? inputs.user() : null;
  const limit = { sessions: 1 + random.below(3), whenFull: random.pick(['reject', 'drop-oldest'] as const) };
  const chosen = { user, tags: tags(inputs) };
  if (user === null || !inputs.option()) return { ...chosen, userLimit: null };
  // Two characters select an application, such as `a/`, and three a part of its sessions.
  return { ...chosen, userLimit: { ...limit, prefix: id.slice(0, random.pick([0, 0, 2, 2, 3])) } };
}

function guard(inputs: Inputs): Guard {
  const id = live(inputs);
  const type = inputs.random.pick(['exists', 'absent', 'revision', 'field'] as const);
  if (type === 'field') return { type, id, field: inputs.name(), value: encodeValue(inputs.random.below(3)) };
  return type === 'revision' ? { type, id, revision: inputs.revision(id) } : { type, id };
}

function branch(inputs: Inputs): TxnOperation[] {
  const all = Object.keys(txnShapes) as TxnOperation['type'][];
  const types = inputs.random.pick([all, all, [inputs.random.pick(all)], ['store', 'delete'] as const]);
  // Occasionally test the limit on work per log entry: each increment rewrites its whole session.
  if (inputs.random.chance(0.02)) return Array(limits.txnOperationsMax).fill(sessionRequests.increment(inputs));
  if (inputs.state.policies.length > 0 && inputs.random.chance(0.3)) return imported(inputs);
  return inputs.some(0, 3, () => sessionRequests[inputs.random.pick(types)](inputs));
}

/** How an import deletes or replaces a session. Neither is a logout. */
function imported(inputs: Inputs): TxnOperation[] {
  const id = live(inputs);
  if (inputs.random.chance(0.5)) return housekeepingDeletion(id, ttl(inputs));
  return [
    { type: 'delete', ids: [id] },
    { ...sessionRequests.store(inputs), id, userLimit: null },
  ];
}

function filter(inputs: Inputs): ListFilter {
  const { random } = inputs;
  const times = ['createdBefore', 'createdAfter', 'accessedBefore', 'accessedAfter', 'expiresBefore', 'expiresAfter'];
  const [time, number] = [random.pick(times), random.pick(['shard', 'sizeBytesMin', 'sizeBytesMax'])];
  return {
    ...(inputs.option() && { prefix: prefix(inputs) }),
    ...(inputs.option() && { user: inputs.user() }),
    ...(inputs.option() &&
      random.pick([{ tag: 'x' }, { [time]: Math.max(0, inputs.timeMs()) }, { [number]: random.below(4) }])),
  };
}

export const sessionRequests: { readonly [T in SessionOperation]: Draw<T> } = {
  store(inputs) {
    const { random } = inputs;
    const id = inputs.key();
    const data = random.chance(0.9)
      ? fields(inputs, random.chance(0.1) ? inputs.wideNames() : undefined)
      : value(inputs);
    const condition = inputs.option() ? random.pick(['absent', 'revision']) : undefined;
    return {
      ...{
        type: 'store',
        id,
        data: encodeValue(data),
        ttlMs: ttl(inputs),
        lifetimeMs: ttl(inputs),
        ...labels(inputs, id),
      },
      ifAbsent: condition === 'absent',
      ifRevision: condition === 'revision' ? inputs.revision(id) : null,
      keepTtl: inputs.option(),
    };
  },
  touch: (inputs) => ({ type: 'touch', id: live(inputs), ttlMs: ttl(inputs) }),
  persist: (inputs) => ({ type: 'persist', id: live(inputs) }),
  patch(inputs) {
    const id = live(inputs);
    return { type: 'patch', id, ifRevision: inputs.option() ? inputs.revision(id) : null, ...changes(inputs, true) };
  },
  save(inputs) {
    const id = live(inputs);
    const policy = inputs.random.pick(['merge', 'last-write', 'reject'] as const);
    return {
      ...{ type: 'save', id, baseRevision: inputs.revision(id), policy, ...changes(inputs, policy !== 'last-write') },
      ownChanges: inputs.option() ? [{ field: inputs.name(), revision: inputs.revision(id) }] : [],
      ...{ ttlMs: ttl(inputs), lifetimeMs: ttl(inputs), labels: inputs.option() ? labels(inputs, id) : null },
    };
  },
  increment: (inputs) => ({
    ...{ type: 'increment', id: inputs.key(), field: inputs.name(), create: inputs.random.chance(0.7) },
    ...{
      by: inputs.random.chance(0.9) ? 1 + inputs.random.below(999) : inputs.random.pick([0, -1, 0.5]),
      ttlMs: ttl(inputs),
    },
  }),
  regenerate: (inputs) => ({ type: 'regenerate', id: live(inputs), newId: inputs.key((id) => !inputs.session(id)) }),
  take: (inputs) => ({ type: 'take', id: live(inputs) }),
  delete: (inputs) => ({ type: 'delete', ids: inputs.some(1, 3, () => inputs.key()) }),
  'delete-by-user': (inputs) => ({ type: 'delete-by-user', user: inputs.user() }),
  'revoke-sessions': (inputs) => ({ type: 'revoke-sessions', user: inputs.user(), prefix: prefix(inputs) }),
  'revoke-keys': (inputs) => ({
    ...{ type: 'revoke-keys', user: inputs.user(), db: Number(inputs.random.chance(0.2)), prefix: prefix(inputs) },
    exceptId: inputs.option() ? live(inputs) : null,
    ...(inputs.option() && {
      requiredIds: inputs.some(0, 2, () => live(inputs)),
      candidateIds: inputs.option() ? inputs.some(0, 2, () => live(inputs)) : undefined,
    }),
  }),
  'set-user'(inputs) {
    const id = live(inputs);
    const { user, userLimit } = labels(inputs, id);
    return { type: 'set-user', id, user, userLimit };
  },
  'set-tags'(inputs) {
    const id = live(inputs);
    return { type: 'set-tags', id, tags: tags(inputs), ifRevision: inputs.revision(id) };
  },
  'delete-unchanged': (inputs) => ({
    type: 'delete-unchanged',
    sessions: inputs.some(1, 3, () => live(inputs)).map((id) => ({ id, revision: inputs.revision(id) })),
  }),
  txn: (inputs) => ({
    ...{ type: 'txn', guards: inputs.some(0, 2, () => guard(inputs)) },
    ...{ thenDo: branch(inputs), elseDo: inputs.option() ? branch(inputs) : [] },
  }),
  'load-members'(inputs) {
    const [id, baseId] = [inputs.key(), inputs.key((key) => inputs.session(key)?.tree !== undefined)];
    const base = inputs.option() ? { id: baseId, revision: inputs.revision(baseId) } : null;
    const kind = (base && inputs.session(baseId)?.tree?.kind) ?? inputs.random.pick(collectionKinds);
    const member = (name: string): CollectionMember => ({
      name: kind === 'list' ? none : kind === 'zset' ? Buffer.from(name) : encodeValue(name),
      value: kind === 'list' || kind === 'hash' ? encodeValue(inputs.value()) : none,
      score: kind === 'zset' ? inputs.random.below(3) : 0,
    });
    const members =
      kind === 'stream' ? streamRows(inputs, base === null) : inputs.some(1, 8, () => member(inputs.name()));
    const ifRevision = inputs.session(id) === undefined ? null : inputs.revision(id);
    return { type: 'load-members', id, ifRevision, kind, base, ttlMs: ttl(inputs), tags: tags(inputs), members };
  },
  get: (inputs) => ({ type: 'get', id: inputs.key(), stale: stale(inputs) }),
  meta: (inputs) => ({ type: 'meta', id: inputs.key(), stale: stale(inputs) }),
  'touch-due': (inputs) => ({
    type: 'touch-due',
    id: live(inputs),
    ttlMs: ttl(inputs),
    skipBelow: inputs.random.next(),
    ...(inputs.option() && { user: inputs.user() }),
  }),
  'read-members': (inputs) => {
    const id = inputs.key((each) => inputs.session(each)?.tree !== undefined);
    return {
      ...{ type: 'read-members', id, stale: stale(inputs) },
      ...{ offset: inputs.random.below(3), limit: 1 + inputs.random.below(8) },
      ...(inputs.session(id)?.tree?.kind === 'stream' && { entriesOnly: false }),
    };
  },
  list: (inputs) => ({
    ...{ type: 'list', filter: filter(inputs), cursor: null, withData: inputs.random.chance(0.5) },
    limit: inputs.option() ? 1 + (inputs.keys.length >> 2) : limits.listLimitMax,
  }),
  count: (inputs) => ({ type: 'count', filter: filter(inputs) }),
  watch: (inputs) => ({
    ...{ type: 'watch', from: null, waitMs: inputs.random.pick([0, 20, 200]) },
    filter: {
      ...(inputs.option() &&
        inputs.random.pick([{ id: inputs.key() }, { prefix: prefix(inputs) }, { user: inputs.user() }])),
      ...(inputs.option() && { touches: true }),
    },
  }),
  stats: () => ({ type: 'stats' }),
  cleanup: () => ({ type: 'cleanup' }),
};
