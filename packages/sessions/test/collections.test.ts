// Tier: short
import assert from 'node:assert/strict';
import {
  basicKinds,
  type Command,
  decodeValue,
  encodeValue,
  incrementCommand,
  limits,
  patchCommand,
  saveCommand,
  txnCommand,
} from '@holdfast/protocol';
import { CollectionAudit } from '../src/collections/collection-audit.ts';
import { encodeHead } from '../src/collections/head.ts';
import { pageId } from '../src/collections/record-ids.ts';
import { newCollection, openCollection, requireNativeData } from '../src/index.ts';
import {
  addition,
  additions,
  assertEmpty,
  collectionAt,
  edit,
  effects,
  nameIn,
  reclaimAll,
} from './collection-harness.ts';
import { audit, type Driven, openAtVersion, store } from './harness.ts';

const listAll = { filter: {}, limit: 100, cursor: null, withData: true };

function eventsOf({ machine }: Driven) {
  return machine.events({ revision: 1, order: 0 }, {}, { events: 100, bytes: 1e8 }).events;
}

describe('collections stored as trees', () => {
  const object = Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`m${i}`, i]));
  const nativeWrites: Readonly<Record<string, Command>> = {
    patch: patchCommand('h', { set: { m7: 'x', added: 1 }, unset: ['m9'] }),
    'patch without a change': patchCommand('h', { set: { m7: 7 } }),
    save: saveCommand('h', 1, { set: { m1: 'x' } }, {}),
    increment: incrementCommand('h', 'm5', {}),
    take: { type: 'take', id: 'h' },
    touch: { type: 'touch', id: 'h', ttlMs: 70 },
    regenerate: { type: 'regenerate', id: 'h', newId: 'g' },
    store: store('h'),
    txn: txnCommand({
      guards: [{ type: 'field', id: 'h', field: 'm3', value: 3 }],
      thenDo: [
        { type: 'regenerate', id: 'h', newId: 'g' },
        { type: 'increment', id: 'g', field: 'm1' },
      ],
    }),
    'txn that fails': txnCommand({
      thenDo: [
        { type: 'delete', ids: ['h'] },
        { type: 'touch', id: 'missing' },
      ],
    }),
  };
  for (const [name, command] of Object.entries(nativeWrites)) {
    it(`look like one value to a native ${name}, and to lists, statistics and events`, async () => {
      const observe = async (create: Command) => {
        const node = await openAtVersion(3);
        node.done(1, create);
        const reply = node.apply(2, command);
        const seen = [reply, await node.machine.list(listAll), node.machine.stats()];
        node.done(100, { type: 'expire', ids: ['h', 'g'] });
        node.done(100, { type: 'delete', ids: ['h', 'g'] });
        assertEmpty(node);
        return [seen, eventsOf(node)];
      };
      assert.deepEqual(
        await observe(effects(edit('h', 'hash', null, additions('hash', 300), { ttlMs: 50, user: 'u' }))),
        await observe(store('h', { data: encodeValue(object), ttlMs: 50, user: 'u' })),
      );
    });
  }

  it('are listed and deleted without data beyond the limit of one value', async () => {
    const node = await openAtVersion(3);
    const value = encodeValue(new Uint8Array(limits.valueBytesMax).fill(7));
    node.done(1, effects(edit('l', 'list', null, [{ type: 'insert', rank: 0, value }])));
    await audit(node.machine);
    assert.equal(Buffer.compare([...collectionAt(node, 'l').range(0, 1)][0]?.value ?? assert.fail(), value), 0);
    const { items } = await node.machine.list(listAll);
    assert.deepEqual(
      items.map(({ data, metadata }) => [data, metadata.sizeBytes]),
      [[null, value.length + 1]],
    );
    assert.equal(node.failed(1, { type: 'take', id: 'l' }).code, 'TOO_LARGE');
    node.done(1, { type: 'delete', ids: ['l'] });
    assert.equal(eventsOf(node).at(-1)?.data, null);
    assertEmpty(node);
  });

  it('cannot be forged or addressed by clients', async () => {
    const node = await openAtVersion(3);
    node.done(1, effects(edit('s', 'set', null, additions('set', 100))));
    const data = Uint8Array.from(node.machine.get('s')?.data ?? []);
    const ids = ['forged', pageId(0, 0).toWellFormed(), '\u00ffp0.0', '\u{10000}p0.0'];
    for (const id of ids) node.done(1, store(id, { data }));
    assert.equal(await node.machine.count(), 5);
    assert.equal(node.machine.get(pageId(0, 0)), undefined);
    node.done(1, { type: 'delete', ids });
    assert.equal(reclaimAll(node), 0);
    assert.equal([...collectionAt(node, 's').range(0, 100)].length, 100);
  });

  it('swap keys and change in one command, alike in the overlay and the state', async () => {
    const node = await openAtVersion(3);
    node.done(1, effects(edit('a', 'list', null, additions('list', 90)), edit('b', 'set', null, additions('set', 50))));
    const swap = [edit('a', 'set', 'b', []), edit('b', 'list', 'a', [{ type: 'remove', from: 1, to: 89 }])];
    const [hash, overlay] = [node.machine.stateHash(), node.machine.overlay(1)];
    overlay.apply([...swap, edit('c', 'zset', null, additions('zset', 50))]);
    assert.deepEqual(decodeValue(requireNativeData(overlay.get('b') ?? assert.fail(), overlay.readPage)), [
      'm0',
      'm89',
    ]);
    assert.equal(node.machine.stateHash(), hash);
    node.done(1, effects(...swap));
    assert.ok(reclaimAll(node, 2) > 1);
    assert.deepEqual(
      ['a', 'b'].map((id) => [...collectionAt(node, id).range(0, 99)].length),
      [50, 2],
    );
    node.done(1, { type: 'delete', ids: ['a', 'b'] });
    assertEmpty(node);
  });

  it('change nothing if one member change is invalid', async () => {
    const node = await openAtVersion(3);
    const invalid = edit('l', 'list', null, [...additions('list', 99), addition('list', 'x', 100)]);
    assert.equal(node.failed(1, effects(store('a'), invalid)).code, 'VALIDATION');
    assertEmpty(node);
  });

  for (const kind of basicKinds) {
    it(`touch few pages to change a large ${kind}, and free it in steps`, async () => {
      const node = await openAtVersion(3);
      node.done(1, effects(edit('k', kind, null, additions(kind, 5_000), { pageBytes: 256 })));
      let pages = 0;
      const draft = openCollection(node.machine.get('k')?.data ?? assert.fail(), (id) => {
        pages += 1;
        return node.machine.readPage(id);
      });
      draft.apply(addition(kind, 'new', 2_500));
      const isRanked = kind === 'list' || kind === 'zset';
      draft.apply(isRanked ? { type: 'remove', from: 5, to: 4_995 } : { type: 'delete', name: nameIn(kind, 'm7') });
      assert.ok(pages < (kind === 'zset' ? 70 : 15), `${pages} pages were read`);
      node.done(1, { type: 'delete', ids: ['k'] });
      assert.ok(reclaimAll(node) > 3);
      assertEmpty(node);
    });
  }

  it('fail a check if two keys share their pages', async () => {
    const node = await openAtVersion(3, { memoryBytes: 16_384 });
    const { treeCheck } = node.machine;
    node.done(1, effects(edit('a', 'set', null, additions('set', 2_000), { pageBytes: 4_096 })));
    await node.machine.flush();
    await treeCheck.run();
    assert.equal(treeCheck.problem, undefined);
    node.done(1, effects(edit('b', 'set', 'a', [])));
    await treeCheck.run();
    assert.match(String(treeCheck.problem), /missing/);
  });

  it('fail their audit if a page is missing, orphaned or replaced', () => {
    const collection = newCollection('zset', 128);
    for (const change of additions('zset', 50)) collection.apply(change);
    const records = [{ id: 'z', data: encodeHead(collection.pager.head), collectionBytes: collection.sizeBytes }];
    collection.pager.commit((id, data) => records.push({ id, data: data ?? assert.fail(), collectionBytes: 0 }));
    const problemOf = (some: typeof records): string => {
      const check = new CollectionAudit();
      for (const record of some) check.add(record);
      return check.problem() ?? 'none';
    };
    assert.equal(problemOf(records), 'none');
    assert.match(problemOf(records.toSpliced(1, 1)), /missing/);
    assert.match(problemOf(records.slice(1)), /no collection/);
    assert.match(problemOf(records.with(1, { ...(records[2] ?? assert.fail()), id: pageId(0, 0) })), /do not match/);
  });
});
