/** The role helpdesk, and the history of all users, from a cluster of both releases to a restore after its upgrade. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { hasHistory } from '../../../packages/sessions/test/previous-release.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { builtRelease, VERSION_9_COMMIT } from '../../src/built-release.ts';
import { ClusterProcess, holdfast, type NodeProcess, succeed } from '../../src/cluster-process.ts';

describe('the role helpdesk in an upgrade', function () {
  this.timeout(300_000);

  it('is refused until the switch, and then outlasts a restart, a join and a restore', async function () {
    if (!hasHistory()) skip(this, 'needs the Git history');
    const previous = join(await builtRelease(VERSION_9_COMMIT), 'packages/cli/bin/holdfast.js');
    await using cluster = await ClusterProcess.start(0);
    const old = await cluster.add([], [], previous);
    await cluster.run('store', 'gone', '{}', '--user', 'bob');
    await cluster.run('delete', 'gone');
    const current = await cluster.add();
    const run = ({ address }: NodeProcess, line: string) =>
      holdfast([...line.split(' '), '--node', address, '--timeout', '1m']);
    const create = (node: NodeProcess) => run(node, 'token create alice --role helpdesk');
    assert.match((await create(old)).stderr, /the role helpdesk needs state machine version 10/);
    assert.match((await create(current)).stderr, /needs state machine version 10.*waiting for n1/);
    assert.match((await run(old, 'history --since 1h')).stderr, /lists the history only by user/);
    assert.match((await run(current, 'history --since 1h')).stderr, /warning: the history is complete only since/);

    await old.stop();
    await old.start(['--hold-upgrade']);
    assert.match((await create(old)).stderr, /needs state machine version 10, and the cluster is at 9/);
    await old.stop();
    await old.start([]);
    await until('the switch', async () => (await run(old, 'token create first --role helpdesk')).code === 0, 60_000);
    const backup = join(cluster.directory, 'backup');
    await cluster.run('store', 's1', '{}', '--user', 'ann');
    await cluster.run('backup', 'create', backup);
    const token = (await create(current)).stdout.trim();
    await cluster.run('store', 's2', '{}', '--user', 'ann');
    await cluster.run('backup', 'create', backup, '--incremental');

    await current.stop();
    await current.restart();
    const joined = await cluster.add();
    const devices = new URL('v1/devices?user=ann', await joined.httpOrigin());
    const call = async (query: string, method = 'GET') =>
      (await fetch(devices + query, { method, headers: { authorization: `Bearer ${token}` } })).text();
    const [{ name }] = JSON.parse(await call('')).items;
    assert.equal(await call(`&device=${name}`, 'DELETE'), '{"deleted":1}\n');
    await cluster.run('restore', backup, '--replace', '--yes');
    // The restore keeps the token, and does not undo its logout.
    assert.equal(JSON.parse(await call('')).items.length, 1);
    assert.match(await succeed('token', 'list', '--node', joined.address), /^alice\thelpdesk\t/m);
    const { stdout } = await run(joined, 'history --since 1h --not-by local');
    assert.match(stdout, /^\S+\t\trestore\t.*\n\S+\tann\trevoked-one\talice\t.*\n\S+\tbob\tdeleted\t\t.*\n$/);
  });
});
