/** Follows docs/operating/salvage.md on an encrypted node that keeps one chain of scheduled backups. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { openBackup } from '../../packages/backup/src/index.ts';
import { Keyring, openEngine, readKeyFile } from '../../packages/storage/src/index.ts';
import { blockKey } from '../../packages/tables/src/blocks/keys.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { inParallel, until } from '../../test-kit/src/waiting.ts';
import { commandJson } from '../src/backup-commands.ts';
import { ClusterProcess, holdfast, succeed } from '../src/cluster-process.ts';

const SESSIONS = 500;

async function damageBlocksWith(text: string, dataDirectory: string, keyFile: string): Promise<void> {
  const keyring = new Keyring(await readKeyFile(keyFile));
  const engine = await openEngine({ backend: 'disk', directory: join(dataDirectory, 'engine'), sealing: { keyring } });
  const keys = Array.from({ length: 20_000 }, (_, number) => blockKey(number));
  const chosen = keys.filter((key) => Buffer.from(engine.get(key) ?? []).includes(text));
  assert.notEqual(chosen.length, 0);
  await engine.write(chosen.map((key) => ({ type: 'put', key, value: new Uint8Array(100).fill(0xa5) })));
  await engine.checkpoint();
  await engine.close();
}

describe('the salvage procedure', function () {
  this.timeout(600_000);
  const directory = useTemporaryDirectory();

  it('brings back every dropped session and undoes no logout, even if the wrong backup is tried first', async () => {
    const [backups, encryptionKeyFile] = [join(directory, 'backups'), join(directory, 'keys')];
    await succeed('key', 'create', encryptionKeyFile);
    const key = ['--encryption-key-file', encryptionKeyFile];
    const flags = [...key, '--log-keep-size', '1M'];
    const scheduled = [...flags, '--backup-dir', backups, '--backup-every', '500ms', '--backup-keep', '1'];
    await using cluster = await ClusterProcess.start(1, flags);
    const node = cluster.nodes[0] ?? assert.fail();
    await using client = new Client({ nodes: cluster.addresses, timeoutMs: 120_000 });
    const merge = (chain: string, address: string, ...more: string[]) =>
      holdfast(['restore', chain, '--merge', ...key, '--node', address, '--timeout', '2m', ...more]);
    /** Old chains are removed after a part, so a second part shows that the removal has had its turn. */
    const chainOtherThan = (other: string) =>
      until('a chain has two links', async () => {
        const path = join(backups, (await readdir(backups).catch(() => [])).sort().at(-1) ?? 'none');
        const backup = await openBackup(path, { encryptionKeyFile }).catch(() => undefined);
        return path !== other && (backup?.links.length ?? 0) >= 2 && path;
      });

    const ids = Array.from({ length: SESSIONS }, (_, i) => `sess:${i}`);
    await inParallel(SESSIONS, 50, (i) => client.store(`sess:${i}`, `<sess:${i}>`));
    const log = join(node.dataDirectory, 'log');
    const firstFiles = (await readdir(log)).filter((name) => name.endsWith('.log'));
    await until('the log cannot rebuild the engine', async () => {
      await client.store(`filler:${randomBytes(8).toString('hex')}`, randomBytes(400_000));
      return firstFiles.every((name) => !existsSync(join(log, name)));
    });
    await node.stop();
    await node.start(scheduled);
    const right = await chainOtherThan('');
    await node.stop();
    await damageBlocksWith('<sess:7', node.dataDirectory, encryptionKeyFile);

    const recover = ['recover', '--data', node.dataDirectory, '--salvage', ...key];
    const plan = await holdfast([...recover, '--dry-run']);
    assert.doesNotMatch(plan.stdout, /log problem|backups in doubt/);
    const { dropped } = await commandJson<{ dropped: { sessions: unknown[] } }>([...recover, '--yes']);
    await node.start(scheduled);
    const missing = async () => {
      const found = await Promise.all(ids.map((id) => client.get(id)));
      return ids.filter((id, i) => found[i]?.data !== `<${id}>`);
    };
    const lost = await missing();
    assert.ok(lost.length > 2, JSON.stringify(dropped));
    const loggedOut = lost.slice(0, 2);
    await client.delete(loggedOut.slice(0, 1));
    const wrong = await chainOtherThan(right);
    assert.ok(existsSync(right), 'the chain from before the salvage is kept');

    await node.kill();
    await node.start(scheduled);
    const follower = await cluster.add(scheduled);
    const declined = await merge(wrong, follower.address);
    assert.equal(declined.code, 10, declined.stderr);
    assert.ok(declined.stderr.includes(right), declined.stderr);
    const forced = await merge(wrong, node.address, '--include-uncertain', '--json');
    assert.deepEqual([forced.code, JSON.parse(forced.stdout).pendingSalvage.backup], [10, right]);
    await client.delete(loggedOut.slice(1));

    const merged = await merge(right, follower.address);
    assert.equal(merged.code, 0, merged.stderr);
    assert.deepEqual(await missing(), loggedOut);
    await until('the merged chain is removed', async () => !existsSync(right));
    assert.doesNotMatch(plan.stderr, /deletion was lost/, 'an intact log has lost no logout');
  });
});
