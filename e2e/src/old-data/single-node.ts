/** Takes over the directories and backups of a release. Each node is alone, so no peer can hide a loss. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { previousCommit } from '../../../packages/sessions/test/previous-release.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { contentsOf, type Release, writeSessions } from './releases.ts';

/** Enough for a flush to go through `engine/BATCH`, and for the log to be compacted. */
const SESSIONS = 1_500;
export const EXTERNAL_BACKEND = fileURLToPath(
  new URL('../../../examples/engine-file/src/file-engine.js', import.meta.url),
);
const current = { Client };

export async function openSingleNode(release: Release, backend: string, isEncrypted: boolean): Promise<string> {
  await using cluster = await ClusterProcess.start(0);
  const at = (name: string) => join(cluster.directory, name);
  await writeFile(at('keys'), randomBytes(32).toString('hex'), { mode: 0o600 });
  const keys = isEncrypted ? ['--encryption-key-file', at('keys')] : [];
  const run = async (args: readonly string[]) => {
    const { code, stderr } = await holdfast([...args, ...keys]);
    assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stderr}`);
  };
  const oldFlags = [...keys, ...(release.hasListeners ? ['--http', 'none'] : [])];
  const newFlags = [...keys, '--http', 'none', '--hold-upgrade'];
  const node = new NodeProcess('n1', at('n1'), [...oldFlags, '--backend', backend, '--log-keep-size', '1M']);
  cluster.nodes.push(node);

  await node.start(undefined, release.command);
  await writeSessions(node.address, release, 0, SESSIONS);
  await until('the log is compacted', async () => !existsSync(at('n1/log/0000000000000001.log')), 60_000);
  const backedUp = await contentsOf(node.address, release);
  await release.run('backup', 'create', at('backup'), '--node', node.address, ...keys);
  await node.stop();
  await node.start(oldFlags, release.command);
  await writeSessions(node.address, release, SESSIONS / 2, SESSIONS);
  const before = await contentsOf(node.address, release);
  // The second new table shows that the flush at the stop is partly in LevelDB.
  const tables = () => (backend === 'disk' ? readdirSync(at('n1/engine')).filter((name) => name.endsWith('.ldb')) : []);
  const known = tables();
  process.kill(node.pid ?? assert.fail(), 'SIGTERM');
  await killWhen(node, () => backend !== 'disk' || tables().filter((name) => !known.includes(name)).length >= 2);
  const leftBatch = existsSync(at('n1/engine/BATCH'));

  if (isEncrypted) await run(['recover', '--data', at('n1'), '--dry-run']);
  else await run(['backup', 'create', at('offline'), '--data', at('n1')]);
  // Both builds of 0.1.0 stored one row per session.
  const isConverted = release.machineVersion <= 2 && backend !== 'memory';
  if (isConverted) {
    const killed = assert.rejects(node.start(newFlags), /SIGKILL/);
    await Promise.all([killed, killWhen(node, () => existsSync(at('n1/engine.new')))]);
  }
  await node.start(newFlags);
  assert.deepEqual(await contentsOf(node.address, current), before);
  await writeSessions(node.address, current, SESSIONS, SESSIONS);
  const after = await contentsOf(node.address, current);
  await node.kill();

  if (isConverted) await assert.rejects(node.start(oldFlags, release.command), /ended with exit 1.*format.* 2/s);
  await run(['downgrade', '--data', at('n1')]);
  if (release.commit === previousCommit) {
    await node.start(oldFlags, release.command);
    assert.deepEqual(await contentsOf(node.address, release), after);
    await node.stop();
  }

  await node.start(newFlags);
  assert.deepEqual(await contentsOf(node.address, current), after);
  await run(['restore', at('backup'), '--replace', '--include-deleted', '--yes', '--node', node.address]);
  assert.deepEqual(await contentsOf(node.address, current), backedUp);
  return `opened ${before.length} sessions${leftBatch ? ' with a leftover BATCH' : ''}, restarted with ${after.length}, restored ${backedUp.length}`;
}

async function killWhen(node: NodeProcess, isDue: () => boolean): Promise<void> {
  while (node.pid !== undefined && !node.hasEnded && !isDue()) await sleep(1);
  await node.kill();
}
