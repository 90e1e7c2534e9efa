// Tier: short
import assert from 'node:assert/strict';
import {
  type CollectionKind,
  type CollectionMember,
  encodeStreamRow,
  encodeValue,
  type MemberChange,
  type StreamRow,
} from '@holdfast/protocol';
import { checkRestorable } from '../src/index.ts';
import { edit, effects } from './collection-harness.ts';
import { each, openAtVersion, options, takeSnapshot } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const name = Buffer.alloc(1_024, 'n');
const rows: readonly StreamRow[] = [
  { type: 'head', lastId: 2n, maxDeletedId: 0n, entriesAdded: 2n, nextNumber: 2 },
  { type: 'entry', id: 1n, fields: [Buffer.from('f'), Buffer.from('v')] },
  { type: 'entry', id: 2n, fields: [name, Buffer.alloc(9_000)] },
  { type: 'group', name, number: 0, lastId: 1n, entriesRead: null },
  { type: 'consumer', group: 0, name, number: 1, seenAt: 1, activeAt: null },
  { type: 'pending', group: 0, id: 1n, consumer: name, deliveredAt: 1, deliveries: 1n },
  { type: 'owned', consumer: 1, id: 1n },
];
const members = rows.map(encodeStreamRow);

/** What `backup verify`, the node that receives a restore, and `check` make of a collection. */
async function verdicts(
  kind: CollectionKind,
  content: readonly CollectionMember[],
  pageBytes: number,
  isDeleted = false,
): Promise<unknown[]> {
  const node = await openAtVersion(7);
  const changes = content.map(
    (member, rank): MemberChange =>
      kind === 'list' ? { type: 'insert', rank, value: member.value } : { type: 'put', ...member },
  );
  node.done(1, effects(edit('s', kind, null, changes, { pageBytes })));
  if (isDeleted) node.done(1, { type: 'delete', ids: ['s'] });
  const { chunks } = await takeSnapshot(node.machine);
  const codeOf = (work: Promise<unknown>) =>
    work.then(
      () => 'ok',
      ({ code }) => code,
    );
  await node.machine.treeCheck.run();
  return [
    await codeOf(checkRestorable(() => each(chunks), options.hashBytes)),
    await codeOf(restore(await openAtVersion(7), 2, await backUp(node), 'merge')),
    node.machine.treeCheck.problem?.includes(kind) ?? 'ok',
  ];
}

for (const pageBytes of [128, 4_096]) {
  describe(`a stream in a backup, with pages of ${pageBytes} bytes`, () => {
    it('is accepted if its rows are valid', async () => {
      assert.deepEqual(await verdicts('stream', members, pageBytes), ['ok', 'ok', 'ok']);
    });

    it('is refused if any name or value is malformed, unless the stream is deleted', async () => {
      const streams = members.flatMap((member, at) => [
        members.with(at, { ...member, value: Buffer.alloc(member.value.length || 1, 0xc1) }),
        members.with(at, { ...member, name: Buffer.concat([member.name, Buffer.alloc(1)]) }),
      ]);
      for (const stream of [...streams, members.slice(1)]) {
        assert.deepEqual(await verdicts('stream', stream, pageBytes), ['CORRUPT', 'VALIDATION', true]);
        assert.deepEqual(await verdicts('stream', stream, pageBytes, true), ['ok', 'ok', 'ok']);
      }
    });
  });
}

for (const [kind, part] of [
  ['hash', 'value'],
  ['hash', 'name'],
  ['list', 'value'],
  ['set', 'name'],
] as const) {
  describe(`a ${part} of a ${kind} in a backup`, () => {
    const memberOf = (number: number) => ({
      name: encodeValue(`m${number}`),
      value: kind === 'set' ? Buffer.alloc(0) : encodeValue(number),
      score: 0,
    });
    const among = (others: number, bytes: Uint8Array) => [
      ...Array.from({ length: others }, (_, i) => memberOf(i)),
      { ...memberOf(others), [part]: bytes },
    ];

    it('is accepted if it is MessagePack', async () => {
      const native = part === 'value' ? [null, 1.5, { at: new Date(0), list: [2n ** 60n] }] : [];
      for (const value of ['', 'é'.repeat(900), Buffer.alloc(900, 0xc1), ...native])
        assert.deepEqual(await verdicts(kind, among(30, encodeValue(value)), 128), ['ok', 'ok', 'ok']);
    });

    it('is refused otherwise, in a root, leaf or overflow page, unless its key is deleted', async () => {
      const truncated = encodeValue('x'.repeat(900)).subarray(0, -1);
      for (const bytes of [Buffer.of(0xc1), Buffer.of(1, 1), Buffer.of(0xa1, 0xff), truncated]) {
        for (const others of [0, 30])
          assert.deepEqual(await verdicts(kind, among(others, bytes), 128), ['CORRUPT', 'VALIDATION', true]);
        assert.deepEqual(await verdicts(kind, among(30, bytes), 128, true), ['ok', 'ok', 'ok']);
      }
    });
  });
}

describe('a sorted set in a backup', () => {
  it('may have any bytes as members', async () => {
    const content = [1, 900].map((length) => ({ name: Buffer.alloc(length, 0xc1), value: Buffer.of(), score: 1 }));
    assert.deepEqual(await verdicts('zset', content, 128), ['ok', 'ok', 'ok']);
  });
});
