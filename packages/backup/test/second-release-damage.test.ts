/** Directories and backups that release 0.2.0 wrote after inputs that stopped it, or damaged its state. */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import type { EmbeddedNode } from '@holdfast/node';
import { recoverNode } from '@holdfast/node/offline';
import { hintFor, type RequestError } from '@holdfast/protocol';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { createBackup, linksOf, openBackup, restoreBackup, verifyBackup } from '../src/index.ts';
import { noProgress } from '../src/ports.ts';

const plain = 'k'.repeat(62);
const marked = `\ufeff${plain}`;
const nodeDefaults = { listen: '127.0.0.1:0', diskReserveBytes: 0 };

const archive = (name: string): URL => new URL(`fixtures/damaged/${name}.json.br`, import.meta.url);
const keysOf = (name: string, directory: string): { encryptionKeyFile?: string } =>
  name.endsWith('-encrypted') ? { encryptionKeyFile: join(directory, 'keys') } : {};

describe('a data directory that release 0.2.0 poisoned', () => {
  const { directory, start, stopAll } = useRealNodes(nodeDefaults);
  /** The keys that a salvage drops. Without any, this release applies the whole log. */
  const victimsOf: Readonly<Record<string, readonly string[]>> = {
    // Two lists whose keys differ by a byte order mark share their pages, and one is deleted.
    'byte-order-mark': [plain, marked],
    'byte-order-mark-encrypted': [plain, marked],
    // A patch after a last-write save of a session with a field name of 64 KiB.
    'long-field-name': [],
    // A last-write save of 2 MB into a session with 128 field names of 60 KB.
    'oversized-record': [],
    // A transaction of 128 increments of a session of 8 MB.
    increments: [],
    // A login that drops 800 sessions of 1 MB.
    'drop-oldest': [],
    // The results of 23 takes of 3 MB fill the table of clients.
    'client-table': [],
  };

  /** What was written before and after the input was prepared. */
  async function checkUnrelated(node: EmbeddedNode): Promise<void> {
    const client = node.client();
    const dataOf = async (id: string) => (await client.get(id))?.data;
    const members = Array.from({ length: 300 }, (_, i) => `member ${i}`);
    for (const phase of ['before', 'after']) {
      for (let i = 0; i < 20; i += 1) assert.deepEqual(await dataOf(`${phase}:${i}`), i === 0 ? undefined : { i });
      assert.equal(await dataOf(`${phase}:string`), phase);
      assert.deepEqual(await dataOf(`${phase}:list`), members);
      assert.deepEqual(new Set((await dataOf(`${phase}:set`)) as Iterable<string>), new Set(members));
    }
    assert.equal(await client.count({ user: 'user 1' }), 4);
    await client.store('new', 1);
  }

  for (const [name, victims] of Object.entries(victimsOf)) {
    it(`starts or names the remedy, and is salvaged: ${name}`, async () => {
      await unpackArchive(archive(name), directory);
      const [keys, dataDirectory] = [keysOf(name, directory), join(directory, 'salvaged')];
      await cp(join(directory, 'n1'), dataDirectory, { recursive: true });
      const until = await start('n1', keys).then(checkUnrelated, (error: RequestError) => {
        const [, index] = /recover --data DIR --salvage --until (\d+)/.exec(hintFor(error.failure)) ?? [];
        if (index === undefined || victims.length === 0) throw error;
        return Number(index);
      });
      await stopAll();

      const options = { dataDirectory, ...keys, log: () => {}, dropSessions: false, confirm: async () => true };
      const { losses } = (await recoverNode({ ...options, keepLogins: true, salvage: true, until: until ?? undefined }))
        .survivor;
      assert.deepEqual([losses.sessions.map(({ id }) => id).sort(), losses.unidentifiedSessions], [victims, 0]);
      const node = await start('salvaged', keys);
      await checkUnrelated(node);
      await start('n2', { ...keys, join: [node.address] });
      assert.ok((await node.client().check()).equal);
      await createBackup(node.client(), join(directory, 'backup'), keys);
      await restoreBackup(node.client(), join(directory, 'backup'), { ...keys, mode: 'replace' });
      await checkUnrelated(node);
    });
  }
});

describe('a backup that release 0.2.0 cannot restore, or restores wrongly', () => {
  const { directory, start } = useRealNodes({ ...nodeDefaults, backend: 'memory' });
  interface Expected {
    /** Undefined for a key that is absent. */
    readonly holds: Readonly<Record<string, unknown>>;
    /** The keys that a salvage reports. Undefined if the backup needs none. */
    readonly loses?: readonly string[];
  }
  const longName = { holds: { s: { a: 2 } } };
  const manyNames = { holds: { s: { a: 'v'.repeat(2_000_000) } } };
  const poisonedEntry = { holds: { late: undefined }, loses: [plain, 'late', marked] };
  const cases: Readonly<Record<string, Expected>> = {
    'long-name': longName,
    'long-name-chain': longName,
    'long-name-chain-encrypted': longName,
    'long-name-in-log': longName,
    'many-names': manyNames,
    'many-names-chain': manyNames,
    // The release deleted the wrong key, and the backup holds what the cluster did.
    mark: { holds: { [plain]: undefined, [marked]: '1' } },
    'broken-list': { holds: { [plain]: undefined, [marked]: undefined }, loses: [plain, marked] },
    // With msgpackr's addon, the release decoded the marks exactly.
    addon: { holds: { [plain]: undefined, [marked]: ['a', 'b'] } },
    // One part replays only without the addon, and the next then has an entry that cannot be applied.
    'poisoned-entry': poisonedEntry,
    'poisoned-entry-encrypted': poisonedEntry,
  };

  for (const [name, { holds, loses }] of Object.entries(cases)) {
    it(`is ${loses === undefined ? 'restored whole' : 'refused, and salvaged'}: ${name}`, async () => {
      await unpackArchive(archive('backups'), directory);
      const [keys, path] = [keysOf(name, directory), join(directory, name)];
      const client = (await start('n1')).client();
      const backup = await openBackup(path, keys);
      const parts = linksOf(backup, path);
      for (const run of [() => verifyBackup(backup, parts, noProgress), () => restoreBackup(client, path, keys)]) {
        if (loses === undefined) await run();
        else await assert.rejects(run(), ({ failure }: RequestError) => /restore --salvage/.test(hintFor(failure)));
      }
      if (loses !== undefined) {
        assert.equal(await client.count(), 0);
        const warnings: string[] = [];
        const warnOfLogouts = (warning: string) => void warnings.push(warning);
        const { dropped, lostWrites } =
          (await restoreBackup(client, path, { ...keys, salvage: true, warnOfLogouts })).loss ?? assert.fail();
        assert.equal(/cannot be replayed/.test(warnings.join()), lostWrites.length > 0);
        const reported = new Set([...dropped.map(({ id }) => id), ...lostWrites.flatMap(({ ids }) => ids)]);
        assert.deepEqual([...reported].sort(), loses);
      }
      assert.equal(await client.count({ prefix: 'unrelated:' }), 20 * parts.length);
      for (const [id, data] of Object.entries(holds)) assert.deepEqual((await client.get(id))?.data, data);
    });
  }
});
