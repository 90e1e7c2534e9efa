/** What the first release wrote opens in this one: data directories, keys and backups. */

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { type EmbeddedNode, startNode } from '@holdfast/node';
import { useTemporaryDirectory } from '../../base/test/temporary-directory.ts';
import { restoreBackup } from '../src/index.ts';

/**
 * Files of two clusters of one node, as base64 by path, written by the first release itself. `plain` is as a killed node
 * left it, `sealed` as a stopped one did. Of each there is a full backup of revision 4, and an incremental one of
 * revision 8.
 */
const archive = new URL('fixtures/first-release.json.br', import.meta.url);

describe('what the first release wrote', () => {
  const directory = useTemporaryDirectory('suite');
  let node: EmbeddedNode | undefined;

  before(async () => {
    const files: Record<string, string> = JSON.parse(brotliDecompressSync(await readFile(archive)).toString());
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 });
      await writeFile(join(directory, path), content, { encoding: 'base64', mode: 0o600 });
    }
  });

  afterEach(() => node?.stop());

  for (const kind of ['plain', 'sealed'] as const) {
    it(`opens, ${kind}: a data directory and a backup with its increment`, async () => {
      const keys = kind === 'sealed' ? { encryptionKeyFile: join(directory, 'keys') } : {};
      const dataDirectory = join(directory, kind);
      node = await startNode({
        dataDirectory,
        listen: '127.0.0.1:0',
        diskReserveBytes: 0,
        join: [],
        log: () => {},
        ...keys,
      });
      const client = node.client();
      const dataOf = async (id: string) => (await client.get(id))?.data;

      const checkLast = async () => {
        assert.deepEqual(await dataOf('ann'), {
          ...{ cart: ['book'], at: new Date(5), raw: Uint8Array.of(1, 2), big: 2n ** 60n, text: 'héllo 🎉', half: 0.5 },
          theme: 'dark',
        });
        assert.deepEqual(
          [await dataOf('long'), await dataOf('gone'), await dataOf('counter'), await dataOf('bob')],
          ['abc'.repeat(2_000), undefined, { n: 3 }, { last: true }],
        );
        const { items } = await client.list({ user: 'ann', tag: 'ü' });
        assert.deepEqual(
          items.map(({ id, metadata }) => [id, metadata.lifetimeMs]),
          [['ann', 3_153_600_000_000]],
        );
      };
      await checkLast();

      const backup = join(directory, `backup-${kind}`);
      await restoreBackup(client, backup, { ...keys, mode: 'replace', toRevision: 4, includeDeleted: true });
      assert.deepEqual([await dataOf('gone'), await dataOf('counter'), await dataOf('bob')], [1, { n: 1 }, undefined]);
      await restoreBackup(client, backup, { ...keys, mode: 'replace', includeDeleted: true });
      await checkLast();
    });
  }
});
