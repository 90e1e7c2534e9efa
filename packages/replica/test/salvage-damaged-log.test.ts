import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Command } from '@holdfast/protocol';
import { openAtVersion, store } from '../../sessions/test/harness.ts';
import { openSurvivor, type Survivor, salvageSurvivor } from '../src/index.ts';
import { assertReported, ids, write } from './salvaged-sessions.ts';
import { directoryOfLog, directoryWith, overwrite, record, recovered, useDirectories } from './stored-directories.ts';

describe('salvaging a data directory with a damaged log', () => {
  useDirectories();

  it('loses nothing if the log is damaged before the last checkpoint', async () => {
    const checkpoints = Array.from({ length: 4 }, (_, i) => ids.slice(20 * i, 20 * i + 20).map((id) => write(id)));
    const { ports } = await directoryWith(checkpoints, [write('session:80')], undefined, true);
    const [segment] = readdirSync(ports.directory.logDirectory).sort();
    overwrite(`${ports.directory.logDirectory}/${segment}`, 0);
    await assert.rejects(openSurvivor(ports, record), /log file .* is damaged/);
    const survivor = await salvageSurvivor(ports, record);
    assert.deepEqual([assertReported(survivor, ids.slice(0, 81)), survivor.losses.logProblem], [[], null]);
    await survivor.close();
  });

  it('replays the last log file up to the damage, and says so', async () => {
    const { ports } = await directoryWith(
      [[write('session:1')]],
      [{ type: 'delete', ids: ['session:1'] }, store('damaged'), store('later')],
    );
    const { logDirectory } = ports.directory;
    const name = readdirSync(logDirectory)
      .filter((each) => each.endsWith('.log'))
      .sort()
      .at(-1);
    const path = `${logDirectory}/${name}`;
    overwrite(path, readFileSync(path).indexOf('damaged'), 7);
    const before = readFileSync(path);
    const survivor = await salvageSurvivor(ports, record);
    assert.deepEqual(readFileSync(path), before);
    assert.match(survivor.losses.logProblem ?? '', /log file .* is damaged/);
    await recovered(ports, survivor, (machine) => {
      assert.deepEqual([machine.get('session:1'), machine.get('later')], [undefined, undefined]);
      assert.ok(machine.get('last'));
    });
  });

  describe('with log files that follow the last checkpoint', () => {
    const logOut = (id: string): Command => ({ type: 'delete', ids: [id] });
    const filler = (from: number) => ids.slice(from, from + 40).map((id) => write(id));
    const users = ['early', 'middle', 'late', 'revoked', 'idle'];
    const revocation: Command = { type: 'revoke-sessions', user: 'revoked', prefix: '' };

    /** @param damage gets the path of the log file that has a given text */
    async function salvaged(damage: (fileWith: (text: string) => string) => void): Promise<Survivor> {
      const { ports } = await directoryWith(
        [users.map((user) => store(user, { user }))],
        [
          ...[logOut('early'), store('first'), ...filler(100), store('mark 1'), ...filler(200)],
          ...[logOut('middle'), ...filler(300), store('mark 2'), ...filler(400)],
          ...[logOut('late'), revocation, ...filler(500), store('mark 3')],
        ],
        undefined,
        false,
        7,
      );
      const { logDirectory } = ports.directory;
      const paths = readdirSync(logDirectory).map((name) => `${logDirectory}/${name}`);
      damage((text) => paths.find((path) => readFileSync(path).includes(text)) ?? assert.fail(text));
      return salvageSurvivor(ports, record);
    }

    const overwriteMark = (path: string, mark: string) => overwrite(path, readFileSync(path).indexOf(mark), 4);
    const cases: Record<string, Parameters<typeof salvaged>[0]> = {
      'a record in the middle': (fileWith) => overwriteMark(fileWith('mark 1'), 'mark 1'),
      'the header of a file in the middle': (fileWith) => overwrite(fileWith('mark 1'), 0),
      'a missing file': (fileWith) => rmSync(fileWith('mark 1')),
      'two files': (fileWith) => {
        for (const mark of ['mark 1', 'mark 2']) overwriteMark(fileWith(mark), mark);
      },
      'the header of the newest file': (fileWith) => overwrite(fileWith('mark 3'), 0),
    };
    for (const [name, damage] of Object.entries(cases)) {
      it(`undoes no readable logout on either side of the damage: ${name}`, async () => {
        const { machine, losses, close } = await salvaged(damage);
        assert.deepEqual(
          [...users, 'first'].filter((id) => machine.get(id) !== undefined),
          ['idle', 'first'],
        );
        assert.match(losses.logProblem ?? '', /log file .* is damaged/);
        assert.ok(losses.backupsInDoubt);
        const isListed = losses.entries?.writes.some(({ user }) => user === 'revoked') === true;
        assert.equal(isListed, !name.includes('newest'));
        await close();
      });
    }

    it('replays the intact files if the damaged one holds the record of that checkpoint', async () => {
      const node = await openAtVersion(7);
      for (const command of [store('early'), ...filler(100)]) node.applyAll(1, [command]);
      const { appliedIndex } = node.machine;
      for (const command of [logOut('early'), store('first'), ...filler(200)]) node.log.add(1, [command]);
      const { entries } = node.log;
      const ports = await directoryOfLog(entries, [appliedIndex], appliedIndex, undefined, entries.at(-1)?.index);
      const { logDirectory } = ports.directory;
      const names = readdirSync(logDirectory).filter((name) => name.endsWith('.log'));
      overwrite(`${logDirectory}/${names.sort().at(-1)}`, 0);
      const { machine, losses, close } = await salvageSurvivor(ports, record);
      assert.deepEqual(
        ['early', 'first'].filter((id) => machine.get(id) !== undefined),
        ['first'],
      );
      assert.ok(losses.backupsInDoubt);
      await close();
    });
  });

  it('keeps the checkpoint if the log is damaged, and says so', async () => {
    const { ports } = await directoryWith(
      [[write('session:1')]],
      ids.slice(10, 50).map((id) => write(id)),
    );
    const [, segment] = readdirSync(ports.directory.logDirectory).sort();
    overwrite(`${ports.directory.logDirectory}/${segment}`, 0);
    const survivor = await salvageSurvivor(ports, record);
    assert.match(survivor.losses.logProblem ?? '', /log file .* is damaged|log does not continue/);
    await recovered(ports, survivor, (machine) => assert.ok(machine.get('session:1')));
  });
});
