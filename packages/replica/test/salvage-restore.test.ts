import assert from 'node:assert/strict';
import { type Command, decodeValue, encodeValue } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import { openAtVersion, store } from '../../sessions/test/harness.ts';
import { backUp } from '../../sessions/test/restore-harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import {
  directoryOfLog,
  directoryWith,
  overwriteText,
  record,
  recovered,
  useDirectories,
} from './stored-directories.ts';

const write = (id: string, value: string): Command => store(id, { data: encodeValue(value), user: 'ann' });
/** Fills a block, so that it can be lost alone. */
const large = (text: string): string => text.padEnd(9_000, '.');

/** Begins, uploads two chunks, and commits. */
async function restoreOf(mode: 'replace' | 'merge', values: Record<string, string>): Promise<Command[]> {
  const chunks: Uint8Array[] = [];
  for (const part of [values, { late: 'backup' }]) {
    const source = await openAtVersion(3);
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
  await overwriteText(ports, damaged);
  const { machine, losses, close } = await salvageSurvivor(ports, record);
  const { items } = await machine.list({ filter: {}, limit: 100, cursor: null, withData: true });
  await close();
  const found = items.filter(({ id }) => id !== 'last').map(({ id, data }) => [id, data && decodeValue(data)]);
  return { values: Object.fromEntries(found), losses, dropped: losses.sessions.map(({ id }) => id) };
}

describe('salvaging a data directory during a restore', () => {
  useDirectories();
  const old = [[write('old', 'live'), write('both', 'live')], [write('lost', large('damaged'))]];
  const later = write('later', 'live');

  for (const mode of ['replace', 'merge'] as const) {
    const kept = mode === 'merge' ? { old: 'live', both: 'live' } : {};

    it(`keeps nothing outdated if the log commits a ${mode}`, async () => {
      const restore = await restoreOf(mode, { both: 'backup', restored: 'backup', lost: 'backup' });
      const tail: Command[] = [...restore.slice(2), { type: 'touch', id: 'restored', ttlMs: 5_000 }];
      const { values, losses, dropped } = await salvage([...old, restore.slice(0, 2)], tail, 'damaged');
      assert.deepEqual(values, kept);
      assert.deepEqual([losses.unfinishedRestore, losses.lostRestore], [true, true]);
      assert.ok(dropped.includes('restored') && dropped.includes('lost'));
    });

    it(`drops a ${mode} that the log does not commit`, async () => {
      const restore = await restoreOf(mode, { both: 'backup', restored: large('uploaded') });
      const { values, losses } = await salvage([...old.slice(0, 1), restore.slice(0, 2)], [later], 'uploaded');
      assert.deepEqual(values, { old: 'live', both: 'live', later: 'live' });
      assert.deepEqual([losses.unfinishedRestore, losses.lostRestore], [true, false]);
    });
  }

  for (const dropSessions of [false, true]) {
    it(
      dropSessions ? 'allows a merge but awaits none after dropping all sessions on purpose' : 'awaits a merge',
      async () => {
        const node = await openAtVersion(6);
        for (const command of [...old.flat(), later]) node.done(1, command);
        const { appliedIndex: index, revision } = node.machine;
        const ports = await directoryOfLog(node.log.entries, [index], index - 1);
        await overwriteText(ports, 'damaged');
        const check = ({ restores }: SessionMachine) => {
          assert.equal(restores.salvageRevision > revision, !dropSessions);
          assert.equal(restores.isInDoubt({ revision, index }), false);
          assert.ok(restores.recordsMisses);
        };
        await recovered(ports, await salvageSurvivor(ports, record), check, dropSessions);
      },
    );
  }

  it('puts every earlier backup in doubt if tombstones are lost', async () => {
    const logout: Command[] = [write('logged-out', 'live'), { type: 'delete', ids: ['logged-out'] }];
    const { ports, revision, appliedIndex: index } = await directoryWith([...old, logout]);
    await overwriteText(ports, 'logged-out');
    await recovered(ports, await salvageSurvivor(ports, record), (machine) => {
      assert.equal(machine.restores.isInDoubt({ revision, index }), true);
      assert.equal(machine.restores.isInDoubt({ revision: machine.revision, index: machine.appliedIndex }), false);
    });
  });
});
