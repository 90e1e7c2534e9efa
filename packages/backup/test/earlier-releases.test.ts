/** What earlier releases wrote opens in this one: data directories, keys and backups. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EmbeddedNode } from '@holdfast/node';
import { downgradeNode } from '@holdfast/node/offline';
import { MACHINE_VERSION_MAX, verifierOf } from '@holdfast/protocol';
import { SERVED_VERSION } from '@holdfast/sessions';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { restoreBackup } from '../src/index.ts';

/**
 * Each archive holds two clusters of one node, written by that release itself. `plain` is as a killed node left it,
 * `sealed` as a stopped one did. Of each there is a full backup of revision 4, and an incremental one. The second release
 * added a Redis list, the third a quota, the seventh a stream, the eighth a login with a limit within a prefix, the
 * ninth a policy with a Redis key that has a user, the tenth three login records under a limit of one, the eleventh
 * a helpdesk's token and a deletion with a reason, and the twelfth a revoked token, which is in the file `revoked-token`.
 */
const releases = [
  { name: 'first', version: 2 },
  { name: 'second', version: 3 },
  { name: 'third', version: 4 },
  { name: 'fourth', version: 5 },
  { name: 'sixth', version: 6 },
  { name: 'seventh', version: 7 },
  { name: 'eighth', version: 8 },
  { name: 'ninth', version: 9 },
  { name: 'tenth', version: 9 },
  { name: 'eleventh', version: 10 },
  { name: 'twelfth', version: 11 },
] as const;
const CENTURY_MS = 3_153_600_000_000;

for (const { name, version } of releases) {
  describe(`what the ${name} release wrote`, () => {
    const { directory, start, stopAll } = useRealNodes({ listen: '127.0.0.1:0', diskReserveBytes: 0 }, 'suite');

    before(() => unpackArchive(new URL(`fixtures/${name}-release.json.br`, import.meta.url), directory));

    async function checkLast(node: EmbeddedNode): Promise<void> {
      const client = node.client();
      assert.deepEqual(await dataOf(node, 'ann', 'long', 'gone', 'counter', 'bob'), [
        {
          ...{ cart: ['book'], at: new Date(5), raw: Uint8Array.of(1, 2), big: 2n ** 60n, text: 'héllo 🎉', half: 0.5 },
          theme: 'dark',
        },
        ...['abc'.repeat(2_000), undefined, { n: 3 }, { last: true }],
      ]);
      const { items } = await client.list({ user: 'ann', tag: 'ü' });
      assert.deepEqual(
        items.map(({ id, metadata }) => [id, metadata.lifetimeMs]),
        [['ann', CENTURY_MS]],
      );
      const list = Array.from({ length: 1_000 }, (_, i) => `item ${i}`);
      if (name !== 'first') assert.deepEqual(await dataOf(node, 'list'), [list]);
      if (version >= 7) assert.match(JSON.stringify(await dataOf(node, 'stream')), /1-0.*event.*added/);
      if (version >= 8) assert.deepEqual(await dataOf(node, 'shop:1', 'blog:1', 'shop:2'), [undefined, 1, 1]);
      if (version < 9) return;
      assert.deepEqual(await dataOf(node, 'sess:1', 'sess:2'), ['saved', undefined]);
      assert.equal((await client.meta('sess:1'))?.user, 'joe');
      if (name === 'ninth') return;
      const logins = await client.list({ user: 'kim', tag: 'device:tablet' });
      assert.deepEqual(
        logins.items.map(({ id }) => id),
        ['shop:login:3'],
      );
    }

    async function checkHistory(node: EmbeddedNode): Promise<void> {
      const { items, completeSince } = await node.client().endedSessions('kim');
      assert.deepEqual(
        items.map(({ cause, device }) => `${cause} ${device}`),
        ['user-limit laptop', 'user-limit phone'],
      );
      assert.ok(items.every(({ endedAt }) => completeSince !== null && completeSince <= endedAt));
      if (version < 10) return;
      const [ending] = (await node.client().endedSessions('eve')).items;
      assert.deepEqual([ending?.by, ending?.reason], ['local', 'ticket 4711']);
      const tokens = await node.client().execute<'list-tokens'>({ type: 'list-tokens' });
      assert.deepEqual(
        tokens.items.map(({ role }) => role),
        ['helpdesk'],
      );
      if (version < 11) return;
      const verifier = verifierOf(Buffer.from(readFileSync(join(directory, 'revoked-token'), 'utf8').trim()));
      const rights = { name: 'former', role: 'app', prefix: null, db: null, validMs: null } as const;
      await assert.rejects(node.client().execute({ type: 'create-token', ...rights, ...verifier }), /was revoked/);
    }

    for (const kind of ['plain', 'sealed'] as const) {
      it(`opens, ${kind}: a data directory, held and migrated, and a backup with its increment`, async () => {
        const keys = kind === 'sealed' ? { encryptionKeyFile: join(directory, 'keys') } : {};
        const downgrade = () => downgradeNode({ dataDirectory: join(directory, kind), log: () => {}, ...keys });
        const held = await start(kind, { ...keys, holdUpgrade: true, historyRetentionMs: CENTURY_MS });
        await checkLast(held);
        if (name === 'tenth' || version >= 10) await checkHistory(held);
        await stopAll();
        if (version <= SERVED_VERSION) assert.equal((await downgrade()).machineVersion, SERVED_VERSION);
        await checkLast(await start(kind, keys));
        await stopAll();
        await assert.rejects(downgrade(), new RegExp(`switched to state machine version ${MACHINE_VERSION_MAX}`));

        const node = await start(kind, keys);
        await checkLast(node);
        if (version >= 4) await assert.rejects(node.client().store('q:2', 1), { code: 'QUOTA_EXCEEDED' });
        const backup = join(directory, `backup-${kind}`);
        await restoreBackup(node.client(), backup, { ...keys, mode: 'replace', toRevision: 4, includeDeleted: true });
        assert.deepEqual(await dataOf(node, 'gone', 'counter', 'bob'), [1, { n: 1 }, undefined]);
        await restoreBackup(node.client(), backup, { ...keys, mode: 'replace', includeDeleted: true });
        await checkLast(node);
        await stopAll();
      });
    }
  });
}

function dataOf(node: EmbeddedNode, ...ids: string[]): Promise<unknown[]> {
  return Promise.all(ids.map(async (id) => (await node.client().get(id))?.data));
}
