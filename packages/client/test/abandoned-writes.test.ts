// Tier: short
import assert from 'node:assert/strict';
import {
  type ClientCommand,
  encodeCommandBody,
  encodeValue,
  idsOf,
  incrementCommand,
  patchCommand,
  saveCommand,
  storeCommand,
  type TxnCommand,
} from '@holdfast/protocol';
import { ClientIdentity } from '../src/identity/identity.ts';
import { AbandonedWrites } from '../src/late-writes/abandoned-writes.ts';
import { OpenRequest } from '../src/requests/open-request.ts';

describe('an abandoned deletion', () => {
  /** Whether the next write makes the cluster refuse a delayed copy of the deletion. */
  function isFenced(writes: AbandonedWrites): boolean {
    const identity = new ClientIdentity(new Uint8Array(16));
    const body = encodeCommandBody({ type: 'delete', ids: ['a'] });
    const newDeletion = () => new OpenRequest('delete', body, ['a'], 1_000, () => {}, false, 0);
    const abandoned = Object.assign(newDeletion(), { identity, sequence: identity.begin(0) ?? assert.fail() });
    identity.abandon(abandoned.sequence);
    writes.add(abandoned);
    assert.equal(writes.fence(newDeletion(), identity), true);
    return identity.lowestUnanswered(abandoned.sequence + 1) > abandoned.sequence;
  }

  it("is fenced by a proxy's next write", () => {
    assert.equal(isFenced(new AbandonedWrites(true)), true);
  });

  it('can still be retried by any other client', () => {
    assert.equal(isFenced(new AbandonedWrites()), false);
  });
});

describe('a deletion', () => {
  const data = encodeValue({});
  const keeping = storeCommand('a', data, { keepTtl: true });
  const deletions: readonly ClientCommand[] = [
    { type: 'delete', ids: ['a'] },
    { type: 'delete-by-user', user: 'ann' },
    { type: 'revoke-sessions', user: 'ann', prefix: 'a' },
  ];
  const cases: readonly [name: string, write: ClientCommand, byId: boolean, byUser: boolean][] = [
    ['store that keeps its user', keeping, true, true],
    ['increment that may create', incrementCommand('a', 'n', { create: true }), true, true],
    ['transaction', { type: 'txn', guards: [], thenDo: [], elseDo: [keeping] }, true, true],
    ['regenerate', { type: 'regenerate', id: 'b', newId: 'a' }, true, true],
    ['store of a revision', storeCommand('a', data, { ifRevision: 1 }), true, false],
    ['patch', patchCommand('a', { set: { n: 1 } }), true, false],
    ['save that logs the user in', saveCommand('a', 1, {}, { labels: { user: 'ann' } }), false, true],
    ['save of another user', saveCommand('a', 1, {}, { labels: { user: 'bob' } }), false, false],
    ['touch', { type: 'touch', id: 'a', ttlMs: null }, false, false],
  ];

  function fences(deletion: ClientCommand, write: ClientCommand): boolean {
    const open = (command: ClientCommand) =>
      new OpenRequest(command.type, encodeCommandBody(command), idsOf(command), 1_000, () => {}, false, 0);
    const [writes, identity] = [new AbandonedWrites(), new ClientIdentity(new Uint8Array(16))];
    const sequence = identity.begin(0) ?? assert.fail();
    identity.abandon(sequence);
    writes.add(Object.assign(open(write), { identity, sequence }));
    assert.equal(writes.fence(open(deletion), identity), true);
    return !identity.isAbandoned(sequence);
  }

  for (const [name, write, byId, byUser] of cases)
    it(`by ID ${byId ? 'fences' : 'spares'} an abandoned ${name}, and one by user ${byUser ? 'fences' : 'spares'} it`, () => {
      assert.deepEqual(
        deletions.map((deletion) => fences(deletion, write)),
        [byId, byUser, byUser],
      );
    });

  it("by a login's limit fences the user's abandoned login, which would evict the newer session", () => {
    const login = (id: string, user: string, whenFull: 'reject' | 'drop-oldest' = 'drop-oldest') =>
      storeCommand(id, data, { user, userLimit: { sessions: 1, whenFull } });
    const later = [login('b', 'ann'), login('b', 'bob'), login('b', 'ann', 'reject')];
    assert.deepEqual(
      later.map((each) => fences(each, login('a', 'ann'))),
      [true, false, false],
    );
  });

  it("by a login's limit fences an abandoned store that keeps its session's user, which would undo the eviction", () => {
    const userLimit = { sessions: 1, whenFull: 'drop-oldest', prefix: 'shop:' } as const;
    const login = storeCommand('shop:new', data, { user: 'ann', userLimit });
    const writes = [
      storeCommand('shop:old', data, { keepTtl: true }),
      storeCommand('blog:old', data, { keepTtl: true }),
      storeCommand('shop:old', data, { keepTtl: true, ifRevision: 1 }),
      storeCommand('shop:old', data, { user: 'bob' }),
    ];
    assert.deepEqual(
      writes.map((write) => fences(login, write)),
      [true, false, false, false],
    );
  });
});

describe('several abandoned writes', () => {
  let writes: AbandonedWrites;
  let identity: ClientIdentity;
  beforeEach(() => {
    [writes, identity] = [new AbandonedWrites(), new ClientIdentity(new Uint8Array(16))];
  });
  const store = (id: string, options = {}) => storeCommand(id, encodeValue({}), options);
  const txn = (...thenDo: TxnCommand['thenDo']): ClientCommand => ({ type: 'txn', guards: [], thenDo, elseDo: [] });
  const open = (command: ClientCommand, body = encodeCommandBody(command)) =>
    new OpenRequest(command.type, body, idsOf(command), 1_000, () => {}, false, 0);

  function abandon(command: ClientCommand, body?: Uint8Array): OpenRequest {
    const request = Object.assign(open(command, body), { identity, sequence: identity.begin(0) ?? assert.fail() });
    identity.abandon(request.sequence);
    writes.add(request);
    return request;
  }

  /** The watermark that a command carries. */
  function fence(command: ClientCommand, body?: Uint8Array): number | 'waits' {
    return writes.fence(open(command, body), identity) ? identity.lowestUnanswered(Number.POSITIVE_INFINITY) : 'waits';
  }

  it('are all fenced by one deletion, which waits for an open write between them', () => {
    abandon(store('a'));
    identity.begin(0);
    abandon(txn(store('b'), store('a')));
    abandon(store('b'));
    assert.equal(fence({ type: 'delete', ids: ['a'] }), 'waits');
    identity.complete(2, 0);
    assert.equal(fence({ type: 'delete', ids: ['a'] }), 4);
  });

  it('need no fence once they are resolved, or under another client ID', () => {
    abandon(store('a'));
    identity = new ClientIdentity(new Uint8Array(16));
    abandon(store('b'));
    assert.equal(fence({ type: 'delete', ids: ['a'] }), 1);
    identity.complete(abandon(store('a')).sequence, 0);
    assert.deepEqual([fence({ type: 'delete', ids: ['a'] }), fence({ type: 'delete', ids: ['b'] })], [1, 3]);
  });

  it('are fenced if any part of their transaction is under the prefix of a deletion or a limit', () => {
    const userLimit = { sessions: 1, whenFull: 'drop-oldest' };
    for (const deletion of [
      { type: 'revoke-sessions', user: 'ann', prefix: 'a' } as const,
      store('c', { user: 'ann', userLimit }),
    ]) {
      const { sequence } = abandon(txn(store('a', { keepTtl: true }), store('b')));
      assert.deepEqual([fence(store('c', { user: 'ann' })), fence(deletion)], [sequence, sequence + 1]);
    }
  });

  it('count once each if they may create a session, and never if they are malformed', () => {
    abandon(patchCommand('a', { set: { n: 1 } }));
    writes.add(abandon(store('a')));
    abandon(store('a'), new Uint8Array(1));
    assert.deepEqual([writes.creations, fence({ type: 'delete', ids: ['a'] }, new Uint8Array(1))], [1, 1]);
  });

  it('are fenced by a login if any of its limits covers any of their sessions', () => {
    const login = (prefix: string) =>
      store(prefix, { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest', prefix } });
    abandon(txn(store('a', { keepTtl: true }), store('b', { keepTtl: true })));
    assert.deepEqual([writes.creations, fence(txn(login('b'), login('c')))], [1, 2]);
  });

  it('are fenced by any write of a proxy', () => {
    writes = new AbandonedWrites(true);
    abandon(store('a'));
    assert.equal(fence(store('b')), 2);
  });
});
