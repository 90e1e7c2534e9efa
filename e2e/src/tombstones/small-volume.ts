/** Nodes with little disk space or memory get many times the deletions whose tombstones would fit, while users log in. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Client } from '../../../packages/client/src/index.ts';
import { problemOf } from '../../../packages/protocol/src/index.ts';
import { ClusterProcess, holdfast } from '../cluster-process.ts';
import { Mount, NodeDisks } from '../mounts.ts';
import { mebibytes, print } from '../stress-tests/output.ts';

const VOLUME_BYTES = 200 * 1_048_576;
const KEYS_PER_BATCH = 100;
const { values } = parseArgs({
  options: {
    keys: { type: 'string', default: '600000' },
    nodes: { type: 'string', default: '1' },
    memory: { type: 'string' },
  },
});
const flags = ['--log-keep-size', '1M'];

await using disks = await NodeDisks.create(values.memory ? undefined : (path) => Mount.tmpfs(path, VOLUME_BYTES));
await using cluster = await ClusterProcess.start(0, [], disks.directory);
for (let count = 0; count < Number(values.nodes); count += 1) {
  const used = values.memory ? ['--backend', 'memory', '--max-memory', values.memory] : flags;
  await cluster.add(used);
}
await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
const [oldest, newest] = [join(disks.directory, 'oldest'), join(disks.directory, 'newest')];

/** Each of these resolves to the problem, if any. */
const logIn = (id = 'login') => client.store(id, {}, { user: id }).then(() => undefined, problemOf);
async function churn(): Promise<string | undefined> {
  // Random keys hardly compress.
  const ids = Array.from({ length: KEYS_PER_BATCH }, () => randomBytes(1_500).toString('base64'));
  const work = Promise.all(ids.map((id) => client.store(id, 1))).then(() => client.execute({ type: 'delete', ids }));
  return work.then(() => undefined, problemOf);
}

await client.store('early', {});
await cluster.run('backup', 'create', oldest);
await client.delete('early');

const failures: string[] = [];
let freeBytesMin = Number.POSITIVE_INFINITY;
for (let keys = 0; keys < Number(values.keys); keys += KEYS_PER_BATCH) {
  for (const problem of await Promise.all([churn(), logIn()]))
    if (problem) failures.push(`after ${keys} keys: ${problem}`);
  assert.deepEqual(failures, [], `${failures}\n${cluster.nodes[0]?.stderr}`);
  freeBytesMin = Math.min(freeBytesMin, freeBytes());
  if (keys % 20_000 === 0) print(`${keys} deletions, at least ${mebibytes(freeBytesMin)} free`);
}
const cutoffs = cluster.nodes[0]?.stderr.match(/dropped the oldest tombstones/g)?.length ?? 0;
print(`${values.keys} deletions, ${cutoffs} cutoffs, no failed login, at least ${mebibytes(freeBytesMin)} free`);

await client.store('late', {});
await cluster.run('backup', 'create', newest);
await client.delete('late');
assert.equal(JSON.parse(await cluster.run('restore', newest, '--merge', '--json')).skippedDeleted, 1);
const target = ['--node', cluster.addresses.join()];
const declined = await holdfast(['restore', oldest, '--merge', ...target]);
print(declined.stderr);
assert.equal(declined.code, 10);
assert.match(declined.stderr, /has dropped its tombstones/);
assert.equal((await client.count({ prefix: 'early' })) + (await client.count({ prefix: 'late' })), 0);
assert.match((await holdfast(['doctor', '--json', ...target])).stdout, /tombstones-dropped/);

function freeBytes(): number {
  const { bavail, bsize } = statfsSync(join(disks.directory, 'n1'));
  return bavail * bsize;
}
