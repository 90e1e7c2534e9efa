import assert from 'node:assert/strict';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { commandFailure, commandJson, filesOf } from '../src/backup-commands.ts';
import { ClusterProcess, holdfast } from '../src/cluster-process.ts';

async function contents(client: Client): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for await (const { id } of client.listAll()) found[id] = (await client.get(id))?.data;
  return found;
}

/** For a busy machine. */
const timeoutMs = 30_000;

describe('a backup chain', () => {
  const directory = useTemporaryDirectory();

  it('cannot be restored to a time outside its range', async () => {
    const dir = join(directory, 'b');
    await using cluster = await ClusterProcess.start(1);
    const node = cluster.addresses[0] ?? '';
    await commandJson(['store', 'a', '{}', '--node', node]);
    await commandJson(['backup', 'create', dir, '--node', node]);
    await commandJson(['store', 'a', '{"b":1}', '--node', node]);
    const part = await commandJson(['backup', 'create', dir, '--incremental', '--node', node]);
    assert.deepEqual([part.kind, part.revision, part.sessions], ['incremental', 2, 1]);
    const { links } = await commandJson<{ links: object[] }>(['backup', 'inspect', dir]);
    assert.deepEqual(
      links.map((one) => ['fromRevision', 'revision'].map((name) => Reflect.get(one, name))),
      [
        [null, 1],
        [1, 2],
      ],
    );
    for (const flags of [
      '--to-revision 3',
      '--to-revision 0',
      '--at 2001-01-01',
      '--at 2999-01-01',
      '--at 2001-01-01 --to-revision 1',
    ]) {
      const failure = await commandFailure(['restore', dir, '--node', node, '--replace', '--yes', ...flags.split(' ')]);
      assert.deepEqual([failure.exit, failure.code], [2, 'VALIDATION'], flags);
    }
    const restored = await commandJson(['restore', dir, '--node', node, '--replace', '--yes', '--to-revision', '1']);
    assert.deepEqual([restored.restored, restored.backupRevision], [1, 1]);
    assert.deepEqual(JSON.parse((await holdfast(['get', 'a', '--node', node])).stdout), {});
    for (const { path } of await filesOf(dir)) assert.equal((await stat(path)).mode & 0o777, 0o600, path);
  });

  it('restores no session that its cluster has since deleted, and none that has expired', async () => {
    const dir = join(directory, 'b');
    await using cluster = await ClusterProcess.start(1);
    const node = cluster.addresses[0] ?? '';
    await using client = new Client({ nodes: [node], timeoutMs });
    await commandJson(['backup', 'create', dir, '--node', node]);
    await client.store('kept', {});
    await client.store('deleted', {});
    await client.store('short', {}, { ttlMs: 2_000 });
    await commandJson(['backup', 'create', dir, '--incremental', '--node', node]);
    await client.delete('deleted');
    await client.delete('kept');
    await client.store('kept', { later: true });
    await until('the short session expires', async () => (await client.meta('short')) === undefined);
    const restored = await commandJson(['restore', dir, '--replace', '--yes', '--node', node]);
    assert.equal(restored.restored, 0);
    const all = await commandJson(['restore', dir, '--replace', '--yes', '--include-deleted', '--node', node]);
    assert.equal(all.restored, 2);
    assert.deepEqual(Object.keys(await contents(client)).sort(), ['deleted', 'kept']);
  });

  it('cannot be extended from another cluster, without a backup or after compaction, and suggests a full backup', async () => {
    const dir = join(directory, 'b');
    await using cluster = await ClusterProcess.start(1, ['--log-keep-size', '1M', '--backup-log-limit', '0']);
    const node = cluster.addresses[0] ?? '';
    assert.equal((await commandFailure(['backup', 'create', dir, '--incremental', '--node', node])).exit, 2);
    await commandJson(['backup', 'create', dir, '--node', node]);
    await using other = await ClusterProcess.start(1);
    const elsewhere = other.addresses[0] ?? '';
    const foreign = await commandFailure(['backup', 'create', dir, '--incremental', '--node', elsewhere]);
    assert.deepEqual([foreign.exit, foreign.code], [2, 'WRONG_CLUSTER']);
    await using client = new Client({ nodes: [node], timeoutMs });
    const large = Array.from({ length: 10 }, (_, i) => `s${i}`);
    await until('the log is compacted past the backup', async () => {
      await Promise.all(large.map((id) => client.store(id, 'x'.repeat(250_000))));
      return cluster.nodes[0]?.stderr.includes('no longer retains the log for the next incremental backup');
    });
    const gap = await commandFailure(['backup', 'create', dir, '--incremental', '--node', node]);
    assert.equal(gap.code, 'BACKUP_GAP');
    assert.match(gap.hint, /full backup into another directory/);
    await commandJson(['backup', 'verify', dir]);
  });

  it('of an encrypted cluster has every part encrypted', async () => {
    const dir = join(directory, 'b');
    const keyFile = join(directory, 'keys');
    await writeFile(keyFile, 'ab'.repeat(32), { mode: 0o600 });
    const key = ['--encryption-key-file', keyFile];
    await using cluster = await ClusterProcess.start(1, key);
    const node = cluster.addresses[0] ?? '';
    await using client = new Client({ nodes: [node], timeoutMs });
    const secret = 'a-secret-nobody-may-see';
    await client.store(`${secret}-1`, { secret });
    const plain = await commandFailure(['backup', 'create', dir, '--node', node]);
    assert.deepEqual([plain.exit, plain.code], [2, 'VALIDATION']);
    assert.match(plain.hint, /--encryption-key-file/);
    await commandJson(['backup', 'create', dir, '--node', node, ...key]);
    await client.store(`${secret}-2`, { secret });
    assert.equal(
      (await commandFailure(['backup', 'create', dir, '--incremental', '--node', node])).code,
      'KEY_MISSING',
    );
    await commandJson(['backup', 'create', dir, '--incremental', '--node', node, ...key]);
    for (const { path } of await filesOf(dir)) assert.equal((await readFile(path)).includes(secret), false, path);
    const restored = await commandJson(['restore', dir, '--replace', '--yes', '--node', node, ...key]);
    assert.equal(restored.restored, 2);
  });
});
