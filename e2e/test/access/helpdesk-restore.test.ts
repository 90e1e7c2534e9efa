import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ClusterProcess, holdfast, succeed } from '../../src/cluster-process.ts';

describe('the role helpdesk', () => {
  it('outlasts a restart, a join and a restore', async () => {
    await using cluster = await ClusterProcess.start(0);
    const first = await cluster.add();
    const backup = join(cluster.directory, 'backup');
    await cluster.run('store', 's1', '{}', '--user', 'ann');
    await cluster.run('backup', 'create', backup);
    const token = (await cluster.run('token', 'create', 'alice', '--role', 'helpdesk')).trim();
    await cluster.run('store', 's2', '{}', '--user', 'ann');
    await cluster.run('backup', 'create', backup, '--incremental');

    await first.stop();
    await first.restart();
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
    const { stdout } = await holdfast([
      'history',
      '--since',
      '1h',
      '--not-by',
      'local',
      '--node',
      joined.address,
      '--timeout',
      '2m',
    ]);
    assert.match(stdout, /^\S+\t\trestore\t.*\n\S+\tann\trevoked-one\talice\t.*\n$/);
  });
});
