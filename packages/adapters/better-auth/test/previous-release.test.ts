import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { builtRelease } from '../../../../e2e/src/built-release.ts';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { connectedIo } from '../../../cli/test/properties/commands.ts';
import { Instance, newDatabase, tokensOf } from './first-screen.ts';

describe("Better Auth beside the previous release's storage", function () {
  this.timeout(600_000);
  const nodes = useLocalCluster();
  const deleteUser = (user: string) =>
    connectedIo().run(['delete', '--user', user, '--node', nodes.cluster.addresses.join()]);
  let old: Instance;
  let current: Instance;
  before(async () => {
    const file = join(await builtRelease(), 'packages/adapters/better-auth/dist/index.js');
    const { secondaryStorage } = await import(pathToFileURL(file).href);
    const options = { database: newDatabase() };
    [old, current] = [new Instance(nodes.client, options, secondaryStorage), new Instance(nodes.client, options)];
  });
  beforeEach(() => nodes.client.deleteMatching({ prefix: 'auth:' }));

  it('accepts an older session, which delete --user reports until a read has given it its user', async () => {
    const ann = await old.signUp();
    const missed = await deleteUser(ann.user);
    assert.equal(missed.exitCode, 10);
    assert.match(missed.stderr, /have no user yet.*Revoke the user's sessions in Better Auth/);
    assert.equal(await current.accepts(ann), true);
    const { exitCode, stdout, stderr } = await deleteUser(ann.user);
    assert.deepEqual({ exitCode, stdout, stderr }, { exitCode: 0, stdout: '1\n', stderr: '' });
    assert.deepEqual([await old.accepts(ann), await current.accepts(ann)], [false, false]);
  });

  it("lists, updates and revokes each other's sessions", async () => {
    for (const [one, other] of [[old, current] as const, [current, old] as const]) {
      const ann = await one.signUp();
      const [second, third] = [await other.logIn(ann), await one.logIn(ann)];
      for (const instance of [one, other]) {
        await instance.call('update-user', second, { name: 'Anna' });
        assert.deepEqual(await instance.listedTokens(ann), tokensOf([ann, second, third]));
      }
      await other.call('revoke-other-sessions', second, {});
      assert.deepEqual(await Promise.all([ann, second, third].map((each) => one.accepts(each))), [false, true, false]);
    }
  });

  it('revokes an older session that it has never read', async () => {
    const ann = await old.signUp();
    await (await current.auth.$context).internalAdapter.deleteUserSessions(ann.user);
    assert.equal(await old.accepts(ann), false);
    assert.equal((await deleteUser(ann.user)).exitCode, 0);
  });
});
