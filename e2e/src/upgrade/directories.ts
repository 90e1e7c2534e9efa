/** Takes over the directories and backups of a release. Each node is alone, so no peer can hide a loss. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { print } from '../stress-tests/output.ts';
import { hasListeners, hasRowLayout, isPrevious, released, releasedClient, runReleased } from './release.ts';

/** Enough for a flush to go through `engine/BATCH`, and for the log to be compacted. */
const SESSIONS = 1_500;
const external = fileURLToPath(new URL('../../../examples/engine-file/src/file-engine.js', import.meta.url));
const cases = {
  plain: { backend: 'disk', isEncrypted: false },
  encrypted: { backend: 'disk', isEncrypted: true },
  memory: { backend: 'memory', isEncrypted: false },
  external: { backend: external, isEncrypted: true },
} as const;

const chosen = process.argv[3]?.split(',') ?? Object.keys(cases);
assert.ok(
  chosen.every((name) => name in cases),
  `the cases are ${Object.keys(cases).join(', ')}`,
);
for (const [name, { backend, isEncrypted }] of Object.entries(cases)) {
  if (chosen.includes(name)) print(`${name}: ${await takeOver(backend, isEncrypted)}`);
}

async function takeOver(backend: string, isEncrypted: boolean): Promise<string> {
  await using cluster = await ClusterProcess.start(0);
  const at = (name: string) => join(cluster.directory, name);
  await writeFile(at('keys'), randomBytes(32).toString('hex'), { mode: 0o600 });
  const keys = isEncrypted ? ['--encryption-key-file', at('keys')] : [];
  const run = async (args: readonly string[]) => {
    const { code, stderr } = await holdfast([...args, ...keys]);
    assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stderr}`);
  };
  const oldFlags = [...keys, ...(hasListeners ? ['--http', 'none'] : [])];
  const newFlags = [...keys, '--http', 'none', '--hold-upgrade'];
  const node = new NodeProcess('n1', at('n1'), [...oldFlags, '--backend', backend, '--log-keep-size', '1M']);
  cluster.nodes.push(node);

  await node.start(undefined, released);
  await write(node, 0);
  await until('the log is compacted', async () => !existsSync(at('n1/log/0000000000000001.log')), 60_000);
  const backedUp = await contentsOf(node);
  await runReleased('backup', 'create', at('backup'), '--node', node.address, ...keys);
  await node.stop();
  await node.start(oldFlags, released);
  await write(node, SESSIONS / 2);
  const before = await contentsOf(node);
  // The second new table shows that the flush at the stop is partly in LevelDB.
  const tables = () => (backend === 'disk' ? readdirSync(at('n1/engine')).filter((name) => name.endsWith('.ldb')) : []);
  const known = tables();
  process.kill(node.pid ?? assert.fail(), 'SIGTERM');
  await killWhen(node, () => backend !== 'disk' || tables().filter((name) => !known.includes(name)).length >= 2);
  const leftBatch = existsSync(at('n1/engine/BATCH'));

  if (isEncrypted) await run(['recover', '--data', at('n1'), '--dry-run']);
  else await run(['backup', 'create', at('offline'), '--data', at('n1')]);
  const isConverted = hasRowLayout && backend !== 'memory';
  if (isConverted) {
    const killed = assert.rejects(node.start(newFlags), /SIGKILL/);
    await Promise.all([killed, killWhen(node, () => existsSync(at('n1/engine.new')))]);
  }
  await node.start(newFlags);
  assert.deepEqual(await contentsOf(node), before);
  await write(node, SESSIONS);
  const after = await contentsOf(node);
  await node.kill();

  if (isConverted) await assert.rejects(node.start(oldFlags, released), /ended with exit 1.*format.* 2/s);
  await run(['downgrade', '--data', at('n1')]);
  if (isPrevious) {
    await node.start(oldFlags, released);
    assert.deepEqual(await contentsOf(node), after);
    await node.stop();
  }

  await node.start(newFlags);
  assert.deepEqual(await contentsOf(node), after);
  await run(['restore', at('backup'), '--replace', '--include-deleted', '--yes', '--node', node.address]);
  assert.deepEqual(await contentsOf(node), backedUp);
  return `opened ${before.length} sessions${leftBatch ? ' with a leftover BATCH' : ''}, restarted with ${after.length}, restored ${backedUp.length}`;
}

async function killWhen(node: NodeProcess, isDue: () => boolean): Promise<void> {
  while (node.pid !== undefined && !node.hasEnded && !isDue()) await sleep(1);
  await node.kill();
}

async function write({ address }: NodeProcess, from: number): Promise<void> {
  await using client = await releasedClient([address]);
  const writes = Array.from({ length: SESSIONS }, async (_, i) => {
    const id = `session:${from + i}`;
    await client.store(id, randomBytes(i % 2 ? 100 : 12_000), { ttlMs: 3_600_000, user: `u${i % 100}`, tags: ['t'] });
    if (i % 50 === 1) await client.delete(id);
  });
  await Promise.all(writes);
}

async function contentsOf({ address }: NodeProcess): Promise<string[]> {
  await using client = await releasedClient([address]);
  const sessions: string[] = [];
  for await (const { id, data, metadata } of client.loadAll({ tag: 't' })) {
    assert.ok(data instanceof Uint8Array);
    const { createdAt, expiresAt, user } = metadata;
    sessions.push([id, createHash('sha256').update(data).digest('hex'), createdAt, expiresAt, user].join(' '));
  }
  return sessions.sort();
}
