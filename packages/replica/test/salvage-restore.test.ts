import assert from 'node:assert/strict';
import { type Command, decodeValue, encodeValue } from '@holdfast/protocol';
import { store } from '../../sessions/test/harness.ts';
import { backUp, openAt } from '../../sessions/test/restore-harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import { directoryWith, overwriteText, record, useDirectories } from './stored-directories.ts';

const write = (id: string, value: string): Command => store(id, { data: encodeValue(value), user: 'ann' });
/** Fills a block, so that it can be lost alone. */
const large = (text: string): string => text.padEnd(9_000, '.');

/** Begins, uploads two chunks, and commits. */
async function restoreOf(mode: 'replace' | 'merge', values: Record<string, string>): Promise<Command[]> {
  const chunks: Uint8Array[] = [];
  for (const part of [values, { late: 'backup' }]) {
    const source = await openAt(3);
    for (const [id, value] of Object.entries(part)) source.done(1, write(id, value));
    chunks.push(...(await backUp(source, 100_000)));
  }
  return [
    { type: 'restore-begin', restoreId: 'r', mode, deletedAfter: 0 },
    ...chunks.map((chunk, number): Command => ({ type: 'restore-chunk', restoreId: 'r', number, chunk })),
    { type: 'restore-commit', restoreId: 'r', chunks: chunks.length },
  ];
}

/** Overwrites `damaged` in the engine's files, and salvages the directory. */
async function salvage(checkpoints: Command[][], tail: Command[], damaged: string) {
  const { ports } = await directoryWith(checkpoints, tail);
  overwriteText(ports, damaged);
  const { machine, losses, close } = await salvageSurvivor(ports, record);
  const { items } = await machine.list({ filter: {}, limit: 100, cursor: null, withData: true });
  await close();
  const found = items.filter(({ id }) => id !== 'last').map(({ id, data }) => [id, data && decodeValue(data)]);
  return { values: Object.fromEntries(found), losses, dropped: losses.sessions.map(({ id }) => id) };
}

describe('salvaging a data directory during a restore', function () {
  this.timeout(60_000);
  useDirectories();
  const old = [[write('old', 'live'), write('both', 'live')], [write('lost', large('damaged'))]];
  const later = write('later', 'live');

  for (const mode of ['replace', 'merge'] as const) {
    const kept = mode === 'merge' ? { old: 'live', both: 'live' } : {};

    it(`completes a ${mode} that the log commits`, async () => {
      const restore = await restoreOf(mode, { both: 'backup', restored: 'backup' });
      const { values, losses } = await salvage([...old, restore.slice(0, 2)], [...restore.slice(2), later], 'damaged');
      assert.deepEqual(values, { both: 'backup', restored: 'backup', late: 'backup', later: 'live', ...kept });
      assert.deepEqual([losses.unfinishedRestore, losses.lostRestore], [false, false]);
    });

    it(`keeps nothing outdated if a committed ${mode} has lost its upload`, async () => {
      const restore = await restoreOf(mode, { both: 'backup', restored: large('uploaded') });
      const touch = { type: 'touch', id: 'restored', ttlMs: 5_000, ifRevision: null } as Command;
      const tail = [...restore.slice(2), later, touch];
      const { values, losses } = await salvage([...old.slice(0, 1), restore.slice(0, 2)], tail, 'uploaded');
      assert.deepEqual(values, { later: 'live', ...kept });
      assert.deepEqual([losses.unfinishedRestore, losses.lostRestore], [true, true]);
      assert.deepEqual(
        losses.uncertainWrites.map(({ ids }) => ids),
        [['later'], ['restored']],
      );
    });

    it(`drops a ${mode} that the log does not commit`, async () => {
      const restore = await restoreOf(mode, { both: 'backup', restored: large('uploaded') });
      const { values, losses } = await salvage([...old.slice(0, 1), restore.slice(0, 2)], [later], 'uploaded');
      assert.deepEqual(values, { old: 'live', both: 'live', later: 'live' });
      assert.deepEqual([losses.unfinishedRestore, losses.lostRestore], [true, false]);
    });
  }

  it('does not let a merge replace a lost session by its old value', async () => {
    const { values, dropped } = await salvage(old, await restoreOf('merge', { lost: 'backup' }), 'damaged');
    assert.deepEqual([values, dropped], [{ old: 'live', both: 'live', late: 'backup' }, ['lost']]);
  });

  // The directory of a segment repeats the first key of each block.
  for (const [lost, ids, kept] of [
    [
      'a block',
      ['logged-out', ...Array.from({ length: 900 }, (_, i) => `${i % 2 ? 'a' : 'z'}:${i}`)],
      { late: 'backup' },
    ],
    ['the directory', ['logged-out'], {}],
  ] as const) {
    it(`does not let a restore undo a logout if ${lost} of the tombstones is lost`, async () => {
      const restore = await restoreOf('replace', { 'logged-out': 'backup' });
      const logouts: Command[] = [...ids.map((id) => write(id, 'live')), { type: 'delete', ids }];
      const { values, dropped, losses } = await salvage([...old, logouts], restore, 'logged-out');
      assert.deepEqual([values, losses.tombstones > 0], [kept, true]);
      assert.deepEqual(dropped.sort(), 'late' in kept ? ['logged-out'] : ['late', 'logged-out']);
    });
  }
});
