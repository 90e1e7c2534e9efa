import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { TrackingTable } from '../src/tracking/tracking-table.ts';

const split = (...commands: readonly string[]): string[][] => commands.map((command) => command.split(' '));

describe('CLIENT TRACKING on a real node', () => {
  const server = useRedisNode();

  it('accepts and refuses the same options as redis-server, and reports them alike', async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    await using reference = await startRedisServer();
    using ours = new RespClient(server.port);
    using theirs = new RespClient(reference.port);
    const modes = ['', ' BCAST', ' OPTIN', ' OPTOUT NOLOOP', ' BCAST PREFIX ab PREFIX b', ' PREFIX a', ' OPTIN OPTOUT'];
    const wrong = [' BCAST OPTIN', ' BCAST PREFIX a PREFIX ab', ' BCAST PREFIX bc', ' REDIRECT x', ' PREFIX', ' X'];
    const inspect = ['CLIENT TRACKINGINFO', 'CLIENT GETREDIR', 'CLIENT CACHING YES', 'CLIENT CACHING no'];
    for (const first of modes) {
      for (const second of [...modes, ...wrong]) {
        const sent = ['CLIENT TRACKING OFF', `CLIENT TRACKING ON${first}`, `CLIENT TRACKING on${second}`, ...inspect];
        const commands = split(...sent, 'CLIENT TRACKINGINFO', 'PING', 'CLIENT TRACKINGINFO', 'CLIENT TRACKING MAYBE');
        assert.deepEqual(await ours.send(commands), await theirs.send(commands), `${first}, then${second}`);
      }
    }
  });

  it('shows in CLIENT LIST and INFO, and obeys tracking-table-max-keys', async () => {
    using client = new RespClient(server.port);
    using broadcast = new RespClient(server.port);
    await broadcast.send(split('CLIENT TRACKING ON BCAST PREFIX a PREFIX b'));
    await client.send(split('CLIENT TRACKING ON', 'MGET x y z'));
    const report = async (): Promise<unknown> => {
      const text = String(await client.send(split('CLIENT LIST', 'INFO')));
      return text.match(/flags=t\S*|redir=0|tracking_\w+:\d+/g)?.join(' ');
    };
    const expected = (keys: number): string =>
      `flags=t redir=0 flags=tB redir=0 tracking_clients:2 tracking_total_keys:${keys} tracking_total_items:${keys} tracking_total_prefixes:2`;
    await until('the earlier connections have closed', async () => (await report()) === expected(3), 5_000);
    const limit = (value: string): string => `CONFIG SET tracking-table-max-keys ${value}`;
    assert.match(String(await client.send(split(limit('many'), limit('1')))), /^-ERR .* integer,\+OK$/);
    assert.equal(await report(), expected(1));
    await client.send(split(limit('1000000')));
  });

  it('refuses too many and too long prefixes', async () => {
    using client = new RespClient(server.port);
    const many = Array.from({ length: 1_025 }, (_, i) => `PREFIX ${i}:`).join(' ');
    for (const prefixes of [many, `PREFIX ${'x'.repeat(1_025)}`]) {
      const replies = await client.send(split(`CLIENT TRACKING ON BCAST ${prefixes}`, 'CLIENT GETREDIR'));
      assert.match(String(replies), /^-ERR a connection can track 1024 prefixes.*,:-1$/);
    }
  });

  it("keeps node-redis's cache current", async () => {
    const client = createClient({ url: `redis://127.0.0.1:${server.port}`, RESP: 3, clientSideCache: {} });
    await client.connect();
    try {
      await client.set('greeting', 'hello');
      assert.deepEqual([await client.get('greeting'), await client.get('greeting')], ['hello', 'hello']);
      assert.equal(client.clientSideCache?.stats().hitCount, 1);
      using writer = new RespClient(server.port);
      await writer.send(split('SET greeting goodbye'));
      await until('the cache is invalidated', async () => (await client.get('greeting')) === 'goodbye', 5_000);
    } finally {
      client.destroy();
    }
  });

  it('reports a version in HELLO with which redis-py enables its cache', async () => {
    using client = new RespClient(server.port);
    assert.match(String(await client.send(split('HELLO 3'))), /\$server,\$redis,\$version,\$7\.4\.0,/);
  });
});

describe('the tracking table', () => {
  it('evicts the oldest keys when the memory budget shrinks it, and counts what remains', () => {
    const evicted: string[] = [];
    const table = new TrackingTable<string>(1_000_000, (id, reader) => evicted.push(`${id}:${reader}`));
    for (const [id = '', reader = ''] of ['a1', 'a2', 'a2', 'b1', 'c2', 'c3']) table.add(id, reader);
    assert.deepEqual([table.keys, table.items], [3, 5]);
    table.resize(table.sizeBytes - 1);
    assert.deepEqual(evicted, ['a:1', 'a:2']);
    table.removeReader('2');
    table.removeReader('1');
    assert.deepEqual([table.take('b'), [...(table.take('c') ?? [])]], [undefined, ['3']]);
    table.add('d', '3');
    table.removeReader('3');
    assert.deepEqual([table.keys, table.items, table.sizeBytes, table.hasKeysOf('3')], [0, 0, 0, false]);
  });
});
