// Tier: short
import assert from 'node:assert/strict';
import { type Answers, encodeValue, isUnfinished, type Request, RequestError } from '@holdfast/protocol';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

describe('writes of a client', () => {
  afterEach(closeAll);

  it('that were only refused are resent under a new client ID once the cluster has forgotten the old one', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    let isForgotten = false;
    node.decide = ({ request }) => {
      if (isForgotten || request.type !== 'store') return { answer: metadata };
      if (request.id === 'refused') return { code: 'OVERLOADED', problem: 'full' };
      isForgotten = true;
      return { code: 'CLIENT_EXPIRED' };
    };
    const refused = client.store('refused', 1);
    await node.received(1);
    await client.store('forgotten', 1);
    assert.deepEqual(await refused, metadata);
    const [before, after] = node.hellos.map(({ clientId }) => Buffer.from(clientId).toString('hex'));
    const clientsOfRefused = node.got
      .filter(({ request }) => request.type === 'store' && request.id === 'refused')
      .map(({ hello }) => Buffer.from(hello.clientId).toString('hex'));
    assert.equal(clientsOfRefused[0], before);
    assert.equal(clientsOfRefused.at(-1), after);
  });

  it('send the intended commands', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    const saved: Answers['save'] = { metadata: null, conflicts: 0 };
    const counted: Answers['increment'] = { value: 3, metadata };
    const session: Answers['take'] = { id: 's', data: encodeValue({ n: 1 }), metadata };
    const responses: { readonly [O in Request['type']]?: object } = {
      save: saved,
      increment: counted,
      take: session,
      txn: { succeeded: true, results: [] },
    };
    node.decide = ({ request }) => ({ answer: responses[request.type] ?? metadata });
    assert.deepEqual(
      await client.patch('s', { set: { a: 1, b: undefined }, unset: ['c'] }, { ifRevision: 2 }),
      metadata,
    );
    assert.deepEqual(await client.save('s', 4, { set: { a: 1 } }, { labels: { user: 'u' } }), saved);
    assert.deepEqual(await client.increment('s', 'n', { by: 2 }), counted);
    assert.deepEqual(await client.regenerate('s', 't'), metadata);
    assert.deepEqual(await client.persist('s'), metadata);
    assert.deepEqual((await client.take('s'))?.data, { n: 1 });
    assert.deepEqual(await client.txn({ thenDo: [{ type: 'touch', id: 's' }] }), { succeeded: true, results: [] });
    const one = { field: 'a', value: encodeValue(1) };
    assert.deepEqual(
      node.got.map(({ request }) => request),
      [
        { type: 'patch', id: 's', set: [one], unset: ['c'], ifRevision: 2 },
        {
          type: 'save',
          id: 's',
          baseRevision: 4,
          ownChanges: [],
          set: [one],
          unset: [],
          policy: 'merge',
          ttlMs: null,
          lifetimeMs: null,
          labels: { user: 'u', tags: [], userLimit: null },
        },
        { type: 'increment', id: 's', field: 'n', by: 2, create: false, ttlMs: null },
        { type: 'regenerate', id: 's', newId: 't' },
        { type: 'persist', id: 's' },
        { type: 'take', id: 's' },
        { type: 'txn', guards: [], thenDo: [{ type: 'touch', id: 's', ttlMs: null }], elseDo: [] },
      ],
    );
  });

  it('return undefined for a missing session', async () => {
    const node = await startNode();
    node.decide = () => ({ code: 'NOT_FOUND', id: 's' });
    const client = clientOf([node]);
    assert.equal(await client.patch('s', { set: { a: 1 } }), undefined);
    assert.equal(await client.increment('s', 'n'), undefined);
    assert.equal(await client.regenerate('s', 't'), undefined);
    assert.equal(await client.take('s'), undefined);
  });

  it('reject and never throw for values that cannot be stored', async () => {
    const client = clientOf(['127.0.0.1:1']);
    const value = () => {};
    const attempts = [
      () => client.patch('s', { set: { value } }),
      () => client.save('s', 1, { set: { value } }),
      () => client.txn({ thenDo: [{ type: 'store', id: 's', data: value }] }),
    ];
    for (const attempt of attempts) {
      await assert.rejects(attempt(), (error) => error instanceof RequestError && error.code === 'VALIDATION');
    }
  });

  it('on the sessions of a transaction wait for each other', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    await client.count();
    node.decide = () => 'silence';
    const txn = client.txn({ guards: [{ type: 'exists', id: 'a' }], thenDo: [{ type: 'touch', id: 'b' }] });
    const touches = ['a', 'b', 'c'].map((id) => client.touch(id));
    await node.received(3);
    const ids = node.got.slice(1).map(({ request }) => ('id' in request ? request.id : request.type));
    assert.deepEqual(ids, ['txn', 'c']);
    for (const got of node.got.slice(1)) {
      node.answer(got, { answer: got.request.type === 'txn' ? { succeeded: true, results: [] } : metadata });
    }
    await txn;
    await node.received(5);
    for (const got of node.got.slice(3)) node.answer(got, { answer: metadata });
    await Promise.all(touches);
  });
});

describe('bulk deletion', () => {
  const forbidden = { code: 'FORBIDDEN', problem: 'not for this token', hint: '' } as const;
  /** The user's sessions are not in the index, so the client must list them. */
  const unindexed = { answer: { deleted: 0, left: 1 } };
  const noEvents = { answer: { events: [], next: { revision: 1, order: 0 } } };
  afterEach(closeAll);

  /** A node with sessions whose revisions change under the first deletion. */
  async function sessions(count: number, pageSize: number, changing: readonly number[], endedMax = pageSize) {
    const node = await startNode();
    const revisions = new Map(Array.from({ length: count }, (_, i) => [`s${String(i).padStart(4, '0')}`, i]));
    let changes = [...changing];
    node.decide = ({ request }) => {
      if (request.type === 'list') {
        const ids = [...revisions.keys()].sort().filter((id) => id > (request.cursor ?? ''));
        const page = ids.slice(0, pageSize);
        const items = page.map((id) => ({
          id,
          data: null,
          metadata: { ...metadata, revision: revisions.get(id) ?? 0 },
        }));
        return { answer: { items, cursor: ids.length > pageSize ? (page.at(-1) ?? null) : null } };
      }
      if (request.type === 'revoke-sessions') return unindexed;
      if (request.type === 'watch') return noEvents;
      if (request.type === 'delete-by-user') return { answer: { deleted: 2, left: revisions.size } };
      assert.ok(request.type === 'delete-unchanged');
      for (const i of changes) revisions.set(`s${String(i).padStart(4, '0')}`, 1_000_000);
      changes = [];
      const seen = request.sessions.slice(0, endedMax);
      const same = seen.filter(({ id, revision }) => revisions.get(id) === revision);
      for (const { id } of same) revisions.delete(id);
      const left = request.sessions.length - seen.length;
      return { answer: { deleted: same.length, changed: seen.length - same.length, left } };
    };
    return { node, revisions };
  }

  it('covers all pages, revisits changed sessions, and reports its progress', async () => {
    const { node, revisions } = await sessions(25, 10, [3, 14]);
    const progress: number[] = [];
    const onProgress = (deleted: number) => progress.push(deleted);
    assert.equal(await clientOf([node]).deleteMatching({ prefix: 's' }, { onProgress }), 25);
    assert.equal(revisions.size, 0);
    assert.deepEqual(progress, [9, 19, 24, 25]);
  });

  it('resends the sessions that a command did not reach', async () => {
    const { node, revisions } = await sessions(25, 10, [3], 4);
    const progress: number[] = [];
    const onProgress = (deleted: number) => progress.push(deleted);
    assert.equal(await clientOf([node]).deleteMatching({ prefix: 's' }, { onProgress }), 25);
    assert.equal(revisions.size, 0);
    assert.deepEqual(progress, [3, 7, 9, 13, 17, 19, 23, 24, 25]);
  });

  it('finds a session that got a new id after it was listed', async () => {
    const node = await startNode();
    let there = ['old'];
    node.decide = ({ request }) => {
      if (request.type === 'revoke-sessions') return unindexed;
      if (request.type === 'watch') return noEvents;
      if (request.type === 'list') {
        const items = there.map((id) => ({ id, data: null, metadata }));
        if (there[0] === 'old') there = ['new'];
        return { answer: { items, cursor: null } };
      }
      assert.ok(request.type === 'delete-unchanged');
      const deleted = request.sessions.filter(({ id }) => there.includes(id)).length;
      if (deleted > 0) there = [];
      return { answer: { deleted, changed: 0, left: 0 } };
    };
    assert.equal(await clientOf([node]).deleteMatching({ user: 'u' }), 1);
    assert.deepEqual(there, []);
  });

  it('by ID continues with those that a command did not reach', async () => {
    const node = await startNode();
    const named: (readonly string[])[] = [];
    node.decide = ({ request }) => {
      assert.ok(request.type === 'delete');
      named.push(request.ids);
      const left = Math.max(0, request.ids.length - 2);
      return { answer: { deleted: request.ids.includes('c') ? 1 : 2, left } };
    };
    assert.equal(await clientOf([node]).delete(['a', 'b', 'c', 'd', 'e']), 4);
    assert.deepEqual(named, [['a', 'b', 'c', 'd', 'e'], ['c', 'd', 'e'], ['e']]);
  });

  it('that fails partway does not say that nothing was written', async () => {
    const { node } = await sessions(25, 10, []);
    const { decide } = node;
    const full = { code: 'NO_SPACE', problem: 'nothing was written' } as const;
    node.decide = (got) => {
      const { request } = got;
      if (request.type === 'delete') return request.ids.length > 1 ? { answer: { deleted: 1, left: 1 } } : full;
      return request.type === 'list' && request.cursor !== null ? full : decide(got);
    };
    const client = clientOf([node]);
    await assert.rejects(client.deleteMatching({ prefix: 's' }), { code: 'TIMEOUT', message: /NO_SPACE.*so far: 10/ });
    await assert.rejects(client.delete(['a', 'b']), { code: 'TIMEOUT', message: /so far: 1/ });
    await assert.rejects(client.delete(['a', 'b']), ({ failure }: RequestError) => isUnfinished(failure));
    await assert.rejects(client.delete(['a']), { code: 'NO_SPACE' });
  });

  it('by user takes one command, or as many as the sessions need', async () => {
    const { node } = await sessions(3, 10, []);
    const client = clientOf([node]);
    assert.equal(await client.deleteByUser('u'), 5);
    assert.equal(await client.deleteByUser('u'), 2);
    assert.equal(node.got.filter(({ request }) => request.type === 'list').length, 1);
  });

  it('does nothing if there is nothing to delete', async () => {
    const { node } = await sessions(0, 10, []);
    assert.equal(await clientOf([node]).deleteMatching({ tag: 't' }), 0);
    assert.equal(node.got.length, 1);
  });

  it('of a user under a prefix takes one command', async () => {
    const node = await startNode();
    node.decide = () => ({ answer: { deleted: 3, left: 0 } });
    assert.equal(await clientOf([node]).deleteMatching({ prefix: 'sess:', user: 'u' }), 3);
    assert.deepEqual(
      node.got.map(({ request }) => request),
      [{ type: 'revoke-sessions', user: 'u', prefix: 'sess:' }],
    );
  });

  /** A node with one session that is saved between any two requests. */
  async function busySession(): Promise<FakeNode> {
    const node = await startNode();
    let items = [{ id: 'busy', data: null, metadata }];
    node.decide = ({ request }) => {
      if (request.type === 'revoke-sessions') return unindexed;
      if (request.type === 'watch') return noEvents;
      if (request.type === 'list') return { answer: { items, cursor: null } };
      if (request.type === 'delete-unchanged') return { answer: { deleted: 0, changed: 1, left: 0 } };
      items = [];
      return { answer: { deleted: 1, left: 0 } };
    };
    return node;
  }

  it('by prefix, user or tag ends a session that is saved all the time', async () => {
    for (const filter of [{ prefix: 'b', user: 'u' }, { prefix: 'b' }, { tag: 't' }, {}]) {
      assert.equal(await clientOf([await busySession()]).deleteMatching(filter), 1);
    }
  });

  it('by a condition that saves affect never ends a session that changed', async () => {
    const deletion = clientOf([await busySession()]).deleteMatching({ user: 'u', sizeBytesMax: 10 });
    await assert.rejects(deletion, { code: 'CONFLICT' });
  });

  it('by user and tag succeeds on a node that refuses its report', async () => {
    const node = await busySession();
    const { decide } = node;
    node.decide = (got) => (got.request.type === 'deletion-report' ? forbidden : decide(got));
    assert.equal(await clientOf([node]).deleteMatching({ user: 'u', tag: 't' }), 1);
  });

  it('by user and tag reports what it deleted before it failed', async () => {
    const node = await startNode();
    const page = { items: [{ id: 'a', data: null, metadata }], cursor: 'next' };
    node.decide = ({ request }) => {
      if (request.type === 'delete-unchanged') return { answer: { deleted: 1, changed: 0, left: 0 } };
      return request.type === 'list' && request.cursor === null ? { answer: page } : forbidden;
    };
    const filter = { user: 'u', tag: 't' };
    await assert.rejects(clientOf([node]).deleteMatching(filter), { code: 'TIMEOUT' });
    const report = { type: 'deletion-report', filter, hasExceptions: false, deleted: 1, error: 'FORBIDDEN' };
    assert.deepEqual(node.got.at(-1)?.request, report);
  });
});
