import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { secondaryStorage } from '../../adapters/better-auth/src/index.ts';
import { connectedIo } from './properties/commands.ts';

const newToken = (): string => randomBytes(16).toString('hex');
const sessionOf = (token: string, userId: string): string => JSON.stringify({ session: { token, userId }, user: {} });

describe('a deletion by user beside the keys of Better Auth', () => {
  const server = useRedisNode({ token: randomBytes(32), auth: 'remote' });
  const directory = useTemporaryDirectory();
  const [redis, second] = [server.connect(), server.connect({ db: 2 })];
  const run = (line: string, io = connectedIo()) => io.run([...line.split(' '), '--node', server.node.address]);
  let client: Client;
  before(() => {
    client = new Client({ nodes: server.node.address, timeoutMs: 30_000 });
  });
  after(() => client.close());
  beforeEach(() => redis.flushall());

  /** Stores a session without a user, and its user's list. */
  async function storeOlder(prefix: string, user: string, token = newToken()): Promise<string> {
    await client.store(prefix + token, sessionOf(token, user));
    await client.store(`${prefix}active-sessions-${user}`, JSON.stringify([{ token, expiresAt: 1 }]));
    return token;
  }

  it('says nothing about lists, revocation times, rate limits and one-time values', async () => {
    for (const prefix of ['auth:', 'shop']) {
      const token = newToken();
      await client.store(prefix + token, sessionOf(token, '42'), { user: '42' });
      await client.store(`${prefix}active-sessions-42`, JSON.stringify([{ token, expiresAt: 1 }]));
      for (const key of ['revoked-sessions-before-42', `verification:${newToken()}`, '127.0.0.1|/sign-in', '::1|/ok'])
        await client.store(prefix + key, '1');
    }
    const { exitCode, stdout, stderr } = await run('delete --user 42 --all');
    assert.deepEqual({ exitCode, stdout, stderr }, { exitCode: 0, stdout: '2\n', stderr: '' });
  });

  it('exits with 10 while a session has no user, and names a step that ends it', async () => {
    const token = await storeOlder('shop:', '7');
    const { exitCode, stderr } = await run('delete --user 42');
    assert.equal(exitCode, 10);
    assert.doesNotMatch(stderr, new RegExp(`${token}|some sessions have no user`));
    const json = await run('delete --user 42 --json');
    assert.deepEqual([json.exitCode, JSON.parse(json.stdout)], [10, { deleted: 0 }]);
    assert.match(json.stderr, /have no user yet/);
    assert.equal((await run('delete --user 42 --prefix other:')).exitCode, 0);
    await run(/holdfast (delete .*?)\. See/.exec(stderr)?.[1]?.replaceAll('"', '') ?? assert.fail(stderr));
    assert.equal((await run('delete --user 42')).exitCode, 0);
  });

  it('finds a session that was stored over Redis, in another database', async () => {
    const token = newToken();
    await second.set(`better-auth:${token}`, sessionOf(token, '42'));
    await second.set('better-auth:active-sessions-42', '[]');
    const { exitCode, stderr } = await run('delete --user 42');
    assert.equal(exitCode, 10);
    assert.match(stderr, /delete --db 2 --prefix "better-auth:"/);
  });

  it("tells other libraries' sessions apart, and does not count as an access to them", async () => {
    const id = `sess:${newToken()}`;
    await client.store(id, JSON.stringify({ user: '42' }));
    const { exitCode, stderr } = await run('delete --user 42');
    assert.equal(exitCode, 10);
    assert.doesNotMatch(stderr, /Better Auth/);
    assert.match(stderr, /some sessions have no user/);
    assert.equal((await client.meta(id))?.accessCount, 0);
  });

  it("finds a session that only the user's list reveals, also with a scoped token", async () => {
    const token = await storeOlder('auth:', '42', 'a token of another form');
    const file = join(directory, 'token');
    const secret = (await run('token create shop --role app --prefix auth:')).stdout.trim();
    writeFileSync(file, secret, { mode: 0o600 });
    assert.equal((await run(`delete --user 42 --token-file ${file}`)).exitCode, 10);

    const storage = secondaryStorage({ nodes: server.node.address, token: secret });
    try {
      await storage.get(token);
      await storage.set(token, sessionOf(token, '42'), 60);
      await storage.delete('active-sessions-42');
      assert.equal(JSON.parse((await storage.get('active-sessions-42')) ?? '')[0].token, token);
    } finally {
      await storage.close();
    }
    const { exitCode, stdout } = await run(`delete --user 42 --token-file ${file}`);
    assert.deepEqual([exitCode, stdout], [0, '1\n']);
  });

  it('exits with 10 if a session gets its user just after the deletion', async () => {
    const token = await storeOlder('auth:', '42');
    const io = connectedIo();
    const { connect } = io;
    io.connect = async (options) => {
      const connected = await connect(options);
      const deleteByUser = connected.deleteByUser.bind(connected);
      connected.deleteByUser = (...given) =>
        deleteByUser(...given).finally(() => secondaryStorage({ client }).get(token));
      return connected;
    };
    const { exitCode, stderr } = await run('delete --user 42', io);
    assert.equal(exitCode, 10);
    assert.match(stderr, /Run this command again/);
    const again = await run('delete --user 42');
    assert.deepEqual([again.exitCode, again.stdout], [0, '1\n']);
  });
});
