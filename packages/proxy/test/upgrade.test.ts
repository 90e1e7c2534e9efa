import assert from 'node:assert/strict';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { TestCluster, until } from './test-cluster.ts';

describe('a proxy in front of a cluster that holds its upgrade', () => {
  const { directory, start, stopAll } = useRealNodes({ diskReserveBytes: 0 }, 'suite');
  const reason = /finished the upgrade to 0\.5\.0 or later: upgrade every node, and remove --hold-upgrade/;

  it('says that it cannot serve, and serves after the switch without a restart', async () => {
    // Release 0.4.0 wrote this data directory, at state machine version 5.
    await unpackArchive(new URL('../../backup/test/fixtures/fourth-release.json.br', import.meta.url), directory);
    await using cluster = new TestCluster();
    const password = cluster.rootSecret;
    const config = { listen: `127.0.0.1:${await freePort()}`, token: Buffer.from(password) };
    const held = await start('plain', { ...config, holdUpgrade: true });
    assert.equal((await held.client().execute<'redis-status'>({ type: 'redis-status' })).machineVersion, 5);
    const { proxy, port, connect, warnings } = await cluster.addProxy({ nodes: [config.listen] });

    const [local, withPassword] = [connect(), connect()];
    for (const refused of [() => local.incr('n'), () => local.get('n'), () => withPassword.auth(password)])
      await assert.rejects(refused, ({ message }: Error) => /^LOADING /.test(message) && reason.test(message));
    assert.match(String(await proxy.problem()), reason);
    assert.equal(warnings.filter((warning) => reason.test(warning)).length, 1);

    // What follows these commands must not run without them, even if the cluster switches in between.
    for (const first of ['select 1', 'multi', 'watch n']) {
      using client = new RespClient(port);
      const replies: Resp[] = [];
      await assert.rejects(client.send([first.split(' '), ['incr', 'n']], replies), /the connection closed/);
      assert.equal(replies.length, 1);
      assert.match(String(replies[0]), /^-LOADING /);
    }

    await stopAll();
    await start('plain', config);
    await until('it is ready', async () => (await proxy.problem()) === undefined);
    assert.equal(warnings.at(-1), 'the proxy can serve again');
    assert.equal(await local.incr('n'), 1);
    await withPassword.auth(password);
    assert.equal(await withPassword.incr('n'), 2);
  });
});
