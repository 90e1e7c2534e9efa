/** `recover` and `backup create --data` on the directories of real, encrypted nodes. The tests are steps of one outage. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { type RunningNode, startNode } from '@holdfast/node';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { connectClient } from '../src/connect.ts';
import { FakeIo } from './fake-io.ts';

describe('a cluster that loses its quorum', () => {
  const nodes = new Map<string, RunningNode>();
  const root = useTemporaryDirectory('suite', async () => {
    await client.close();
    await Promise.all([...nodes.keys()].map(stop));
  });
  let address: string;
  let client: Client;
  let watchEnd: Promise<unknown>;
  const leakedKey = new Uint8Array(32).fill(1);
  const at = (name: string) => join(root, name);

  async function start(name: string, ...members: string[]): Promise<string> {
    const listen = existsSync(at(name)) ? {} : { listen: `127.0.0.1:${await freePort()}` };
    const node = await startNode({
      name,
      dataDirectory: at(name),
      encryptionKeyFile: at('keys'),
      join: members,
      log: () => {},
      ...listen,
    });
    nodes.set(name, node);
    return node.address;
  }

  async function stop(name: string): Promise<void> {
    await nodes.get(name)?.stop();
    nodes.delete(name);
  }

  function holdfast(args: readonly string[], ...typedLines: string[]) {
    const io = Object.assign(new FakeIo(), { connect: connectClient });
    Object.defineProperty(io, 'typedLine', { get: () => typedLines.shift() ?? '' });
    return io.run([...args, '--encryption-key-file', at('keys')]);
  }

  async function refuses(args: readonly string[], exitCode: number, message: RegExp): Promise<void> {
    const result = await holdfast(args);
    assert.match(result.stderr, message);
    assert.equal(result.exitCode, exitCode);
  }

  before(async () => {
    await new FakeIo().run(['key', 'create', at('keys')]);
    address = await start('n1');
    await start('n2', address);
    client = new Client({ nodes: [address], timeoutMs: 30_000 });
    await client.store('a', 1);
    await client.store('ann', 1, { user: 'ann' });
    await client.execute({ type: 'set-policy', pattern: 'cart:*', db: 0, stayDeletedMs: 60_000 });
    await client.store('cart:1', 1);
    await client.store(`sess:${'a'.repeat(32)}`, 1);
    const verifier = { storedKey: new Uint8Array(32), serverKey: new Uint8Array(32) };
    const token = { name: 'web', role: 'app', prefix: null, db: null, validMs: null, ...verifier } as const;
    await client.execute({ type: 'create-token', ...token });
    await client.execute({ type: 'create-token', ...token, name: 'leaked', storedKey: leakedKey });
    const watch = client.watch({ id: 'watched' });
    await watch.begin();
    watchEnd = watch.next().catch((error: { code: string }) => error.code);
    assert.equal((await holdfast(['backup', 'create', at('chain'), '--node', address])).exitCode, 0);
  });

  it('refuses a running node, a wrong path, and a cluster that still answers', async () => {
    await refuses(['recover', '--yes', '--data', at('n2')], 2, /in use/);
    await refuses(['recover', '--yes', '--data', at('typo')], 2, /data directory of a stopped node/);
    assert.equal(existsSync(at('typo')), false);
    await stop('n2');
    await refuses(['recover', '--yes', '--data', at('n2')], 2, new RegExp(`is still running at ${address}`));
  });

  it('fails a backup and a restore within --timeout', async () => {
    for (const command of [
      ['backup', 'create', at('never')],
      ['restore', at('chain'), '--merge'],
    ]) {
      const { stderr } = await holdfast([...command, '--node', address, '--timeout', '200ms', '--json']);
      assert.match(stderr, /NO_QUORUM|within \d{1,3} ms/);
    }
  });

  it('prints the plan and changes nothing until it is confirmed', async () => {
    await stop('n1');
    const files = await readdir(at('n1'));
    const { stdout, stderr, exitCode } = await holdfast(['recover', '--data', at('n1')], 'y');
    assert.equal(exitCode, 2);
    assert.match(
      stdout,
      /retires\s+n2 .*sessions\s+4, kept.*logins\s+2, to be decided.*tokens\s+web, leaked: to be decided/s,
    );
    assert.match(stderr, /deletion was lost become valid again.*Fence.*not confirmed/s);
    await refuses(['recover', '--data', at('n1'), '--yes', '--json'], 2, /2 logins.*--end-logins.*--keep-logins/);
    const dry = await holdfast(['recover', '--data', at('n1'), '--dry-run', '--json']);
    assert.equal(JSON.parse(dry.stdout).recovered, false);
    assert.match((await new FakeIo().run(['recover', '--yes', '--data', at('n1')])).stderr, /--encryption-key-file/);
    assert.deepEqual(await readdir(at('n1')), files);
  });

  it('keeps no token without a choice, and refuses a wrong one', async () => {
    const recover = ['recover', '--data', at('n1'), '--yes', '--json'];
    const undecided = /2 tokens.*web, leaked.*nothing was changed.*--revoke-tokens.*--keep-tokens/;
    for (const logins of ['--keep-logins', '--end-logins', '--drop-sessions'])
      await refuses([...recover, logins], 2, undecided);
    await refuses([...recover, '--keep-logins', '--revoke-tokens', 'web', 'typo'], 2, /no token named typo/);
    await refuses([...recover, '--keep-tokens', '--revoke-tokens'], 2, /cannot be used with/);
    assert.equal((await holdfast(['recover', '--data', at('n1')], 'recover', 'keep', 'typo')).exitCode, 2);
    const planned = async (...flags: string[]) =>
      JSON.parse((await holdfast(['recover', '--data', at('n1'), '--dry-run', '--json', ...flags])).stdout)
        .revokedTokens;
    assert.deepEqual(
      [await planned(), await planned('--keep-tokens'), await planned('--revoke-tokens')],
      [null, [], ['web', 'leaked']],
    );
  });

  it('lists what --until and --salvage would drop, and refuses a wrong index', async () => {
    const dry = ['recover', '--data', at('n1'), '--dry-run'];
    await refuses([...dry, '--until', '1.5'], 2, /--until 1.5 is not valid/);
    await refuses([...dry, '--until', '1'], 2, /too early/);
    assert.match((await holdfast([...dry, '--salvage'])).stdout, /sessions\s+4, kept.*dropped\s+nothing/s);
    assert.deepEqual(JSON.parse((await holdfast([...dry, '--salvage', '--json'])).stdout).dropped.sessions, []);
  });

  it('backs up the stopped node, for a restore into another cluster', async () => {
    assert.equal((await holdfast(['backup', 'create', at('export'), '--data', at('n1')])).exitCode, 0);
    await refuses(['backup', 'create', at('export'), '--data', at('n1')], 2, /already contains a backup/);
    const restore = ['restore', at('export'), '--merge', '--node', await start('other')];
    await refuses([...restore, '--json'], 2, /2 logins.*another cluster.*--end-logins.*--keep-logins/);
    const { stdout, stderr } = await holdfast(restore, 'end');
    assert.match(stdout, /restored\s+2/);
    assert.match(stderr, /Type "end".*restored policy "cart:\*".*they are logins: 2.*no user or policy: 1/s);
    assert.match((await holdfast([...restore, '--keep-logins'])).stdout, /restored\s+2/);
    assert.match(stderr, /restart that cluster's applications/);
  });

  it('serves its running clients again, with new revisions', async () => {
    const { exitCode, stderr } = await holdfast(['recover', '--data', at('n1')], 'recover', 'end', 'leaked');
    assert.equal(exitCode, 0, stderr);
    assert.match(stderr, /no user or policy: 1/);
    await start('n1');
    assert.deepEqual([await client.get('ann'), await client.get('cart:1')], [undefined, undefined]);
    assert.equal((await client.get('a'))?.data, 1);
    assert.ok((await client.store('b', 2)).revision > 2 ** 40);
    const { items } = await client.execute<'list-tokens'>({ type: 'list-tokens' });
    assert.deepEqual(
      items.map(({ name }) => name),
      ['web'],
    );
    const again = { name: 'leaked', role: 'app', prefix: null, db: null, validMs: null } as const;
    await assert.rejects(
      client.execute({ type: 'create-token', ...again, storedKey: leakedKey, serverKey: leakedKey }),
      /revoked/,
    );
    assert.equal(await watchEnd, 'COMPACTED');
    await refuses(['backup', 'create', at('chain'), '--incremental', '--node', address], 1, /take a full backup/);
  });

  it('takes a former member back only as a new one', async () => {
    await assert.rejects(start('n2'), /recovered without this node/);
    await assert.rejects(start('n2', address), /recovered without this node/);
    await refuses(['recover', '--yes', '--data', at('n2')], 2, /recovered without this node/);
    await rm(at('n2'), { recursive: true });
    await using reader = new Client({ nodes: [await start('n2', address)] });
    assert.equal((await reader.get('b'))?.data, 2);
  });

  it('lets running clients fail over to a member that joined after they connected', async () => {
    await stop('n1');
    assert.equal((await client.get('b', { stale: true }))?.data, 2);
  });
});
