import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk, readNodeRecord } from '@holdfast/storage';
import { isRedisInstalled, startRedisServer } from '../../../../test-kit/src/redis-server.ts';
import { skip } from '../../../../test-kit/src/skip.ts';
import { replaceJsonFile } from '../../../storage/src/directory/json-file.ts';
import { SEGMENT_HEADER_BYTES } from '../../../storage/src/log/log-segment.ts';
import { commands, connectedIo, takes, useSamples } from './commands.ts';

function digestsOf(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter(
    (name) => !name.startsWith('lock'),
  );
  return names.sort().map((name) => {
    const path = join(directory, name);
    return statSync(path).isFile() ? `${name} ${createHash('sha1').update(readFileSync(path)).digest('hex')}` : name;
  });
}

/** Flips a bit of the last record, and erases the header's note that it was synced, as a crash would leave it. */
function tearLog(data: string, offset: number): void {
  const names = readdirSync(join(data, 'log')).filter((name) => name.endsWith('.log'));
  const path = join(data, 'log', names.sort().at(-1) ?? assert.fail());
  const bytes = readFileSync(path).fill(0, 512, SEGMENT_HEADER_BYTES);
  const position = bytes.lastIndexOf('HFRC') + offset;
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  writeFileSync(path, bytes);
}

const states: Readonly<Record<string, (data: string) => unknown>> = {
  'no damage': () => {},
  'a torn log': (data) => tearLog(data, 50),
  'a damaged engine': (data) => writeFileSync(join(data, 'engine', 'CURRENT'), 'damaged'),
  'an unfinished rebuild': (data) => renameSync(join(data, 'engine'), join(data, 'engine.damaged')),
  'an unfinished snapshot': (data) => writeFileSync(join(data, 'snapshots', '1.partial'), 'part'),
  'an interrupted recovery': async (data) => {
    const record = await readNodeRecord(new NodeDisk(), data);
    await replaceJsonFile(new NodeDisk(), data, 'recovery.json', { record, isArchived: true });
  },
};

describe('--dry-run and --check', () => {
  const { at, lineOf, succeed } = useSamples();
  const data = at('copy');

  function copyDirectory(): void {
    rmSync(data, { recursive: true, force: true });
    cpSync(at('stopped'), data, { recursive: true, filter: (path) => !/(ballast|spare-\d+)$/.test(path) });
  }

  for (const [name, { options }] of commands) {
    const switches = options.filter((option) => option.isBoolean() && !option.hidden).map(({ long = '' }) => long);
    for (const flag of switches.filter((each) => each === '--dry-run' || each === '--check')) {
      /** Runs the command alone and with each other switch, some of which it refuses. Returns the first run's result. */
      const assertUnchanged = async (line: readonly string[], observe: () => unknown) => {
        const before = await observe();
        const results = [];
        for (const other of new Set([flag, ...switches])) {
          results.push(await connectedIo().run([...line.filter((word) => word !== flag), ...new Set([flag, other])]));
          assert.deepEqual(await observe(), before, other);
        }
        return results[0] ?? assert.fail();
      };

      for (const [state, prepare] of takes(name, '--data') ? Object.entries(states) : []) {
        it(`${name} ${flag} changes no byte of a directory with ${state}`, async () => {
          copyDirectory();
          await prepare(data);
          const { stdout, stderr } = await assertUnchanged(await lineOf(name, { '--data': data }), () =>
            digestsOf(data),
          );
          assert.ok(stdout !== '' || /was interrupted|--salvage/.test(stderr), stderr);
        });
      }

      if (takes(name, '--data')) continue;
      it(`${name} ${flag} changes neither the cluster nor a Redis`, async function () {
        if (!isRedisInstalled) skip(this, 'requires redis-server');
        await using server = await startRedisServer();
        const { redis, port } = server;
        await redis.set('session', 'value');
        const line = (await lineOf(name)).map((word) => word.replace(/^redis:.*/, `redis://127.0.0.1:${port}`));
        const { stdout, stderr } = await assertUnchanged(line, async () => [
          await succeed('export', '--json'),
          await redis.config('GET', 'notify-keyspace-events'),
          /changes_since_last_save:\d+/.exec(await redis.info('persistence'))?.[0] ?? assert.fail(),
        ]);
        // `drain` refuses to stop the only voter.
        assert.ok(stdout !== '' || /voter/.test(stderr), stderr);
      });
    }
  }

  it('recover --salvage reports a torn tail, whichever field of the last record is damaged', async () => {
    const line = [...(await lineOf('recover', { '--data': data })), '--salvage'];
    for (let offset = 0; offset <= 48; offset += 4) {
      copyDirectory();
      tearLog(data, offset);
      const { stdout, stderr } = await connectedIo().run(line);
      assert.match(stdout, /log problem\s+the write after entry \d+ is torn or damaged/, `at ${offset}: ${stdout}`);
      assert.doesNotMatch(stderr, /no logout or token revocation is undone/);
    }
  });
});
