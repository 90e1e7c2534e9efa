// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  encodeValue,
  limits,
  type RequestOf,
  saveCommand,
  sinceVersion,
  type UserLimit,
} from '@holdfast/protocol';
import { audit, type Driven, openAtVersion, scopedWrite, store } from './harness.ts';
import { backUp } from './restore-harness.ts';

const user = 'ann';
const single = (prefix: string): UserLimit => ({ sessions: 1, whenFull: 'drop-oldest', prefix });
const login = (id: string, userLimit: UserLimit) => store(id, { user, userLimit });
const logins: Record<string, (id: string, userLimit: UserLimit, node: Driven) => Command> = {
  store: login,
  save(id, userLimit, node) {
    node.done(1, store(id, { data: encodeValue({}) }));
    return saveCommand(id, node.machine.revision, {}, { labels: { user, userLimit } });
  },
  transaction: (id, userLimit) => ({ type: 'txn', guards: [], thenDo: [login(id, userLimit)], elseDo: [] }),
  "scoped token's store": (id, userLimit) => scopedWrite('', login(id, userLimit)),
};

async function holding(ids: readonly string[], version: number = sinceVersion.limitPrefix): Promise<Driven> {
  const node = await openAtVersion(version);
  for (const id of ids) node.done(1, store(id, { user }));
  return node;
}

async function idsIn({ machine }: Driven, prefix = ''): Promise<string[]> {
  const { items } = await machine.list({ filter: { user, prefix }, limit: 10, cursor: null });
  return items.map(({ id }) => id).sort();
}

describe('a per-user limit with a prefix', () => {
  for (const [name, logIn] of Object.entries(logins)) {
    it(`counts and deletes only sessions with the prefix, in a ${name}`, async () => {
      const node = await holding(['blog:1', 'shop:1', 'blog:2']);
      const limit = { sessions: 2, whenFull: 'reject', prefix: 'shop:' } as const;
      node.done(1, logIn('shop:2', limit, node));
      assert.deepEqual(node.failed(1, logIn('shop:3', limit, node)), { code: 'USER_LIMIT', user, sessionsMax: 2 });
      node.done(1, logIn('shop:3', { ...limit, whenFull: 'drop-oldest' }, node));
      assert.deepEqual(await idsIn(node), ['blog:1', 'blog:2', 'shop:2', 'shop:3']);
      await audit(node.machine);
    });

    it(`keeps a restore from bringing back only sessions with the prefix, in a ${name}`, async () => {
      const chunks = await backUp(await holding(['blog:1', 'shop:1', 'wiki:1']));
      const node = await holding([]);
      node.done(1, { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: 3 });
      node.done(1, logIn('shop:2', single('shop:'), node));
      for (const [number, chunk] of chunks.entries())
        node.done(1, { type: 'restore-chunk', restoreId: 'r', number, chunk });
      node.done(1, logIn('blog:2', single('blog:'), node));
      node.done(1, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
      assert.deepEqual(await idsIn(node), ['blog:2', 'shop:2', 'wiki:1']);
    });
  }

  it("stays within a token's scope that is narrower than the prefix", async () => {
    const node = await holding(['shop:eu:1', 'shop:us:1']);
    node.done(1, scopedWrite('shop:eu:', login('shop:eu:2', single('shop:'))));
    assert.deepEqual(await idsIn(node), ['shop:eu:2', 'shop:us:1']);
  });

  describe('of a user whose index another prefix has filled', () => {
    const others = Array.from({ length: limits.sessionsPerUserMax }, (_, i) => `blog:${i}`);
    const listingIn = (scope: string, prefix: string, command: Command, ids: string[]): Command => ({
      ...scopedWrite(scope, command),
      prefixLimits: { isScoped: scope !== '', lists: [{ prefix, user, ids, isComplete: true }] },
    });
    const listing = (command: Command, ...ids: string[]): Command => listingIn('', 'shop:', command, ids);

    it('is refused for a retry until it carries a list of the sessions with the prefix', async () => {
      const node = await holding([...others, 'shop:1']);
      const command = login('shop:2', single('shop:'));
      assert.equal(node.failed(1, command).code, 'OVERLOADED');
      assert.equal(node.failed(1, login('shop:2', single(''))).code, 'VALIDATION');
      assert.deepEqual(await idsIn(node, 'shop:'), ['shop:1']);
      node.done(1, listing(command, 'shop:1'));
      assert.deepEqual(await idsIn(node, 'shop:'), ['shop:2']);
      assert.equal(await node.machine.count({ prefix: 'blog:' }), limits.sessionsPerUserMax);
    });

    const regenerate = (id: string, newId: string) => ({ type: 'regenerate', id, newId }) as const;
    const txn = (...thenDo: RequestOf<'txn'>['thenDo']): Command => ({ type: 'txn', guards: [], thenDo, elseDo: [] });

    it('is refused for a retry if a listed session has moved, unless its own transaction moved it', async () => {
      const node = await holding([...others, 'shop:1']);
      const command = login('shop:new', single('shop:'));
      node.done(1, regenerate('shop:1', 'shop:2'));
      assert.equal(node.failed(1, listing(command, 'shop:1')).code, 'OVERLOADED');
      node.done(1, listing(txn(regenerate('shop:2', 'shop:3'), command), 'shop:2'));
      assert.deepEqual(await idsIn(node, 'shop:'), ['shop:new']);
    });

    it("does not lend its list to the transaction's limit without a prefix", async () => {
      const node = await holding([...others, 'blog:more']);
      const command = txn(login('shop:1', single('shop:')), login('blog:new', single('')));
      assert.equal(node.failed(1, listing(command)).code, 'VALIDATION');
    });

    it('has a list that earlier versions refuse as malformed', async () => {
      const node = await openAtVersion(sinceVersion.limitPrefix - 1);
      assert.equal(node.failed(1, listing(store('shop:1'))).code, 'VALIDATION');
    });

    it('counts a login since its list was made, whose transaction regenerated the session', async () => {
      const node = await holding([...others, 'blog:more']);
      node.done(1, listing(txn(login('shop:1', single('shop:')), regenerate('shop:1', 'shop:2'))));
      node.done(1, listing(login('shop:3', single('shop:'))));
      assert.deepEqual(await idsIn(node, 'shop:'), ['shop:3']);
      await audit(node.machine);
    });

    it("counts a login since its list was made, if the token's scope is narrower than the prefix", async () => {
      const node = await holding([...others, 'blog:more']);
      for (const id of ['blog:eu:1', 'blog:eu:2'])
        node.done(1, listingIn('blog:eu:', 'blog:', login(id, single('blog:')), []));
      assert.deepEqual(await idsIn(node, 'blog:eu:'), ['blog:eu:2']);
    });

    for (const name of ['store', 'save', 'transaction'])
      it(`counts the logins since its list was made, in a ${name}`, async () => {
        const node = await holding(others);
        const logIn = (id: string): Command => logins[name]?.(id, single('shop:'), node) ?? assert.fail();
        node.done(1, logIn('shop:1'));
        for (const id of ['shop:2', 'shop:3']) node.done(1, listing(logIn(id)));
        assert.deepEqual(await idsIn(node, 'shop:'), ['shop:3']);
        assert.equal(await node.machine.count({ user, prefix: 'blog:' }), limits.sessionsPerUserMax);
        await audit(node.machine);
      });
  });
});

describe("a scoped token's limit without a prefix, for a user whose index another scope has filled", () => {
  const others = Array.from({ length: limits.sessionsPerUserMax + 1 }, (_, i) => `blog:${i}`);
  const listing = (id: string, ...ids: string[]): Command =>
    scopedWrite('shop:', login(id, single('')), [{ user, ids, isComplete: true }]);
  const regenerate = { type: 'regenerate', id: 'shop:1', newId: 'shop:2' } as const;

  it('is refused for a retry if a listed session has moved', async () => {
    const node = await holding([...others, 'shop:1'], sinceVersion.exactScopedLimits);
    node.done(1, regenerate);
    assert.equal(node.failed(1, listing('shop:new', 'shop:1')).code, 'OVERLOADED');
    node.done(1, listing('shop:new', 'shop:2'));
    assert.deepEqual(await idsIn(node, 'shop:'), ['shop:new']);
  });

  it('counts the logins since its list was made', async () => {
    const node = await holding(others, sinceVersion.exactScopedLimits);
    for (const id of ['shop:1', 'shop:2', 'shop:3']) node.done(1, listing(id));
    assert.deepEqual(await idsIn(node, 'shop:'), ['shop:3']);
    assert.equal(await node.machine.count({ user, prefix: 'blog:' }), others.length);
    await audit(node.machine);
  });

  it('counts neither in the log of an earlier version', async () => {
    const node = await holding([...others, 'shop:1'], sinceVersion.exactScopedLimits - 1);
    node.done(1, regenerate);
    for (const id of ['shop:3', 'shop:4']) node.done(1, listing(id, 'shop:1'));
    assert.deepEqual(await idsIn(node, 'shop:'), ['shop:2', 'shop:3', 'shop:4']);
  });
});
