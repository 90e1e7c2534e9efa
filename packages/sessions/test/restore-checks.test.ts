import assert from 'node:assert/strict';
import { viewOf, withThresholds } from '@holdfast/base';
import { type CollectionKind, encodeArray, encodeValue, type MemberChange } from '@holdfast/protocol';
import { Random } from '../../simulation/src/world/random.ts';
import { isHiddenId } from '../src/bytes.ts';
import { headAt } from '../src/collections/head.ts';
import { isPageId, pageId } from '../src/collections/record-ids.ts';
import type { Context } from '../src/commands/context.ts';
import { checkRestorable, requireNativeData, type SessionRecord } from '../src/index.ts';
import { bootstrapState } from '../src/machine-state.ts';
import { plain } from '../src/records/session-record.ts';
import { decodeRestoreChunk, encodeRestoreChunk } from '../src/restore/restore-chunk.ts';
import { runRestoreBegin } from '../src/restore/restore-commands.ts';
import { encodeItem } from '../src/restore/restore-source.ts';
import { SnapshotItemWriter } from '../src/snapshots/snapshot-item-writer.ts';
import { itemBatches, itemKinds } from '../src/snapshots/snapshot-items.ts';
import { addition, additions, assertEmpty, edit, effects, reclaimAll } from './collection-harness.ts';
import { audit, Driven, each, openAtVersion, openMachine, options, store, takeSnapshot } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const kinds: readonly CollectionKind[] = ['hash', 'set', 'list', 'zset'];

/** Trees of three levels with long names, garbage, and a deleted collection. */
async function withCollections(version = 4): Promise<Driven> {
  const node = await openAtVersion(version);
  for (const kind of kinds) {
    const long = addition(kind, 'long'.repeat(30), 7);
    node.done(1, effects(edit(kind, kind, null, [...additions(kind, 60), long])));
  }
  for (const kind of ['list', 'zset'] as const) {
    node.done(1, effects(edit(`trimmed ${kind}`, kind, null, additions(kind, 80))));
    node.done(1, effects(edit(`trimmed ${kind}`, kind, `trimmed ${kind}`, [{ type: 'remove', from: 5, to: 70 }])));
  }
  node.done(
    1,
    effects(edit('small', 'set', null, additions('set', 2)), edit('gone', 'set', null, additions('set', 30))),
  );
  node.done(1, { type: 'delete', ids: ['gone'] });
  return node;
}

async function recordsOf(node: Driven): Promise<SessionRecord[]> {
  return (await backUp(node)).flatMap((chunk) => decodeRestoreChunk(chunk, 1, options.hashBytes));
}

function withData(record: SessionRecord, data: Uint8Array): SessionRecord {
  return { ...plain(record), data, sizeBytes: data.length, dataHash: options.hashBytes(data, 0) >>> 0 };
}

function patched(record: SessionRecord, patch: (view: DataView) => void): SessionRecord {
  const data = Uint8Array.from(record.data);
  patch(viewOf(data));
  return withData(record, data);
}

function chunksOf(records: readonly SessionRecord[]): Uint8Array[] {
  return records.map((record) => encodeRestoreChunk([encodeItem(record)]));
}

describe('the checks of a restore', () => {
  it('accept sound collections, in one pass or many', async () => {
    const source = await withCollections();
    const [chunks, snapshot] = [await backUp(source), await takeSnapshot(source.machine)];
    for (const pages of [200_000, 3]) {
      await withThresholds({ 'sessions.checkedPagesPerPass': pages }, async () => {
        await checkRestorable(() => each(snapshot.chunks), options.hashBytes);
        const node = await openAtVersion(4);
        assert.equal((await restore(node, 2, chunks, 'replace')).restored, 7);
        assert.equal((await restore(node, 2, chunks, 'merge')).skipped, 7);
        await audit(node.machine);
      });
    }
  });

  it('name the key of a broken collection in a backup', async () => {
    const { chunks } = await takeSnapshot((await withCollections()).machine);
    const writer = new SnapshotItemWriter(options.hashBytes);
    for await (const items of itemBatches(each(chunks))) {
      for (const { kind, payload } of items) {
        if (kind === itemKinds.session && Buffer.from(payload).includes('small')) writer.add(kind, payload);
        writer.add(kind, kind === itemKinds.trailer ? encodeArray([writer.hash]) : payload);
      }
    }
    const doubled = writer.takeChunks(true);
    await assert.rejects(
      checkRestorable(() => each(doubled), options.hashBytes),
      /the collection "small"/,
    );
  });

  type Craft = (records: SessionRecord[]) => SessionRecord[];
  const change =
    (id: string, to: (record: SessionRecord) => SessionRecord[]): Craft =>
    (records) =>
      records.flatMap((record) => (record.id === id ? to(record) : [record]));
  const crafts: Readonly<Record<string, Craft>> = {
    'every record twice': (records) => [...records, ...records],
    'two keys with one collection ID': change('small', (head) => [head, { ...plain(head), id: 'twin' }]),
    'a page of an unknown type, whose entries have no length': (records) => [
      ...records,
      {
        ...withData(records.find(({ id }) => isPageId(id)) ?? assert.fail(), Uint8Array.of(9, 0, 0, 0, 0)),
        id: pageId(99, 0),
      },
    ],
    'a head that would reuse page numbers': change('hash', (head) => [
      patched(head, (view) => view.setFloat64(headAt.nextPage, 1)),
    ]),
    'a page size of zero': change('list', (head) => [patched(head, (view) => view.setUint16(headAt.pageBytes, 0))]),
    'a list with the pages of a set': change('set', (head) => [patched(head, (view) => view.setUint8(headAt.kind, 2))]),
    'a wrong size': change('zset', (head) => [{ ...plain(head), collectionBytes: 5 }]),
    'a count that cannot be incremented': change('small', (head) => [
      { ...plain(head), accessCount: Number.MAX_SAFE_INTEGER },
    ]),
    'a cleanup job whose key is not text': (records) =>
      records.map((record) => {
        const isLiveJob = isHiddenId(record.id) && !isPageId(record.id) && record.data[headAt.kind] === 0xff;
        return isLiveJob ? patched(record, (view) => view.setUint8(headAt.kind + 1, 0xc0)) : record;
      }),
  };
  for (const [name, craft] of Object.entries(crafts)) {
    it(`refuse ${name}`, async () => {
      const chunks = chunksOf(craft(await recordsOf(await withCollections())));
      for (const [mode, pages] of [
        ['replace', 3],
        ['replace', 200_000],
        ['merge', 3],
      ] as const) {
        const node = await openAtVersion(4);
        node.done(1, store('kept'));
        const hashes = node.machine.shardHashes();
        await withThresholds({ 'sessions.checkedPagesPerPass': pages }, () =>
          assert.rejects(restore(node, 2, chunks, mode), { code: 'VALIDATION' }),
        );
        assert.deepEqual(node.machine.shardHashes(), hashes);
      }
    });
  }

  it('accept a changed byte of a collection only if the collection still works', async () => {
    const source = await withCollections();
    reclaimAll(source);
    const records = await recordsOf(source);
    const random = new Random(1, 'restore');
    let refusals = 0;
    for (let run = 0; run < 150; run++) {
      const victim = random.pick(records);
      const [at, bit] = [random.pick([...victim.data.keys()]), random.pick([1, 2, 4, 16, 128])];
      const flipped = patched(victim, (view) => view.setUint8(at, view.getUint8(at) ^ bit));
      const node = await openAtVersion(4);
      const chunk = encodeRestoreChunk(records.map((record) => encodeItem(record === victim ? flipped : record)));
      const failure = await restore(node, 2, [chunk], 'replace').then(
        () => undefined,
        (error: { code: string }) => error,
      );
      if (failure !== undefined) {
        assert.equal(failure.code, 'VALIDATION');
        refusals += 1;
        continue;
      }
      for (const kind of kinds) {
        requireNativeData(plain(node.machine.get(kind) ?? assert.fail()), node.machine.readPage);
        const changes: MemberChange[] = [...additions(kind, 70), { type: 'remove', from: 1, to: 50 }];
        node.apply(3, effects(edit(kind, kind, kind, changes)));
      }
      reclaimAll(node);
      await audit(node.machine);
      node.done(4, { type: 'delete', ids: records.map(({ id }) => id).filter((id) => !isHiddenId(id)) });
      assertEmpty(node);
    }
    assert.ok(refusals > 50 && refusals < 150, `${refusals} were refused`);
  });

  it('refuse a begin before collection IDs become unsafe integers', () => {
    const state = bootstrapState(1, {
      index: 1,
      term: 1,
      conf: { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
    });
    state.version = 4;
    state.collections.nextId = 2 ** 52;
    const begin = { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null } as const;
    assert.equal(runRestoreBegin({ state, times: { timeMs: 1 } } as Context, begin).ok, false);
    assert.equal(state.restore, null);
  });
});

describe('a merge of small sessions', () => {
  it('does not load the large sessions that have their IDs', async () => {
    const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
    for (let i = 0; i < 20; i++) {
      source.done(1, store(`s${i}`));
      node.done(1, store(`s${i}`, { data: new Uint8Array(100_000) }));
    }
    await node.machine.flush();
    const restarted = new Driven(node.engine, await openMachine(node.engine));
    restarted.log.entries.push(...node.log.entries);
    assert.equal((await restore(restarted, 2, await backUp(source, 100_000), 'merge')).skipped, 20);
    assert.ok(restarted.machine.memory.usedBytes < 100_000, `${restarted.machine.memory.usedBytes} bytes`);
  });
});

describe('the check of a running node', () => {
  it('names a stored session that a restore would refuse', async () => {
    const node = await withCollections();
    const { treeCheck } = node.machine;
    node.done(1, store('large', { data: new Uint8Array(5_000) }));
    await node.machine.flush();
    node.done(1, store('unflushed', { data: new Uint8Array(5_000) }));
    await treeCheck.run();
    assert.equal(treeCheck.problem, undefined);
    node.done(1, store('odd', { tags: ['twice', 'twice'] }));
    await treeCheck.run();
    assert.match(String(treeCheck.problem), /^the session .*odd.* could not be restored/);
  });

  it('names a session whose field revisions version 3 has damaged, until it is stored again', async () => {
    const node = await openAtVersion(3);
    const problem = () => node.machine.treeCheck.run().then(() => node.machine.treeCheck.problem);
    const set = [{ field: 'a', value: encodeValue(2) }];
    const save = { ownChanges: [], policy: 'last-write', labels: null, ttlMs: null, lifetimeMs: null } as const;
    node.done(1, store('odd', { data: encodeValue({ a: 1, ['k'.repeat(65_536)]: 1 }) }));
    node.done(2, { type: 'save', id: 'odd', baseRevision: node.machine.revision, set, unset: [], ...save });
    assert.equal(await problem(), undefined);
    node.done(3, { type: 'touch', id: 'odd', ttlMs: null });
    assert.match(String(await problem()), /^the session .*odd.* store it again or delete it/);
    node.done(4, store('odd'));
    assert.equal(await problem(), undefined);
    await audit(node.machine);
  });
});

describe('a checked commit', () => {
  it('does not apply to a later restore with the same ID', async () => {
    const node = await openAtVersion(4);
    const begin = { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null } as const;
    node.done(1, begin);
    const commit = await node.machine.restores.proposalCheck.checkCommit({
      type: 'restore-commit',
      restoreId: 'r',
      chunks: 0,
    });
    node.applyAll(1, [{ type: 'restore-drop', restoreId: 'r' }, begin]);
    assert.equal(node.failed(1, commit).code, 'VALIDATION');
  });
});
