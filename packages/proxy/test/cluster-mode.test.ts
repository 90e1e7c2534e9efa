import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { Random } from '../../../test-kit/src/random.ts';
import { RedisCluster } from '../../../test-kit/src/redis-cluster.ts';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { useCluster } from './test-cluster.ts';

async function send(port: number, ...lines: string[]): Promise<Resp[]> {
  using client = new RespClient(port);
  return await client.send(lines.map((line) => line.split(' ')));
}

describe('a proxy in cluster mode', () => {
  const cluster = useCluster(1);
  let port: number;
  before(async () => {
    ({ port } = await cluster.addProxy({ clusterMode: {} }));
  });

  it('serves a cluster client, with keys of different slots in one command', async () => {
    const client = new Cluster([{ host: '127.0.0.1', port }], { clusterRetryStrategy: () => null });
    using _ = { [Symbol.dispose]: () => client.disconnect() };
    await client.mset('a', 1, 'b', 2);
    assert.deepEqual(await client.mget('a', 'b'), ['1', '2']);
  });

  it('announces a given address, under the same node ID as any other proxy with that address', async () => {
    const describeSelf = async () => {
      const proxy = await cluster.addProxy({ clusterMode: { advertise: '[::1]:7000', isEncrypted: true } });
      return String(await send(proxy.port, 'CLUSTER SLOTS', 'CLUSTER NODES', 'CLUSTER SHARDS'));
    };
    const first = await describeSelf();
    assert.match(first, /\$::1,:7000,.* ::1:7000@.*tls-port,:7000/s);
    assert.equal(await describeSelf(), first);
  });

  it('refuses to list a slot or to change the topology', async () => {
    const replies = await send(port, 'CLUSTER GETKEYSINSLOT 1 1', 'CLUSTER FLUSHSLOTS');
    assert.match(String(replies), /^-ERR .*use SCAN.*,-ERR unknown subcommand/);
  });

  describe('compared with a Redis Cluster of one node', () => {
    const reference = new RedisCluster((...flags) => startRedisServer(...flags, '--cluster-announce-ip', '127.0.0.1'));
    before(async function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
      await reference.start(1);
    });
    after(() => reference[Symbol.asyncDispose]());

    async function compare(observe: (port: number) => Promise<unknown>): Promise<void> {
      assert.deepEqual(await observe(port), await observe(reference.node(0).port));
    }

    for (const version of [2, 3]) {
      it(`describes itself alike in RESP${version}`, () =>
        compare(async (at) => {
          const id = String(await send(at, 'CLUSTER MYID')).slice(1);
          const subcommands = `INFO|slots|SHARDS|NODES|LINKS|MYID|REPLICAS ${id}|SLAVES ${id}|REPLICAS x|SLOTS x|KEYSLOT|x|COUNT-FAILURE-REPORTS ${id}`;
          const lines = subcommands.split('|').map((words) => `CLUSTER ${words}`);
          lines.push(...'CLUSTER|ASKING|READONLY|READWRITE|SELECT 0|INFO cluster|MULTI|CLUSTER SLOTS|EXEC'.split('|'));
          const [hello, server, ...replies] = await send(at, `HELLO ${version}`, 'INFO server', ...lines);
          const modes = String([hello, server]).match(/mode\W+\w+/g);
          // Releases of Redis differ in what follows the bus port, and in whether they list an empty host name.
          const neutral = (reply: Resp): string =>
            JSON.stringify(reply)
              .replaceAll(id, 'ID')
              .replaceAll(`:${at}`, ':PORT')
              .replace(/@\S+|"\$hostname","\$",/, '');
          return [modes, replies.map(neutral)];
        }));
    }

    it('gives random keys the same slots', () => {
      const { next } = new Random(1);
      const key = () => Array.from({ length: next() * 9 }, () => '{{}}ab\0\xff'[Math.floor(next() * 8)]).join('');
      const lines = Array.from({ length: 2_000 }, () => `CLUSTER KEYSLOT ${key()}`);
      return compare((at) => send(at, ...lines));
    });

    it('reports the same flags, key positions and subcommands, by which clients route commands', async () => {
      const routingOf = (entries: Resp | undefined): [string, string][] =>
        (entries as Resp[][]).slice(1).flatMap(([, name, , flags, first, last, step, ...rest]) => {
          const routed = (flags as string[]).filter((flag) =>
            /^.(readonly|write|pubsub|blocking|movablekeys)$/.test(flag),
          );
          const own: [string, string] = [String(name).slice(1), `${routed.sort()} ${[first, last, step]}`];
          return [own, ...routingOf(rest.at(-1))];
        });
      const [ours = [], theirs = []] = await Promise.all(
        [port, reference.node(0).port].map(async (at) => routingOf((await send(at, 'COMMAND'))[0])),
      );
      const expected = new Map(theirs);
      const differences = ours.flatMap(([name, routing]) =>
        (expected.get(name) ?? routing) === routing ? [] : `${name}: ${routing}, not ${expected.get(name)}`,
      );
      assert.ok(ours.length > 250);
      assert.deepEqual(differences, []);

      // `import --check` and the reports of unsupported commands rely on this list of subcommands.
      const listed = new Set(ours.map(([name]) => name));
      for (const name of new Set([...listed, ...expected.keys()])) {
        if (!name.includes('|') || !listed.has(name.replace(/\|.*/, ''))) continue;
        const [reply] = await send(
          port,
          name.replace('|', ' ') + (/^(object|memory)\|(?!help)|\|get(keys)?$/.test(name) ? ' x' : ''),
        );
        const isRefused = /^-.*(unknown subcommand|not allowed|does not index)/.test(String(reply));
        // OBJECT refuses these only for a key that exists.
        if (!/^object\|(freq|idletime)/.test(name)) assert.equal(isRefused, !listed.has(name), `${name}: ${reply}`);
      }
    });

    it('finds the same keys with COMMAND GETKEYS', () => {
      const lines = `GET a|MSET a 1 b 2|EVAL x 2 a b c|EVAL x 0|EVAL x 3 a|SORT a BY w STORE b|SORT_RO a GET #|ZUNION 2 a b
        ZINTERSTORE a 2 b c|XREAD COUNT 1 STREAMS a b 0 0|XGROUP CREATE a g 0|XINFO HELP|OBJECT ENCODING a|WATCH a b
        MEMORY USAGE a|BLMPOP 0 2 a b LEFT|RESTORE a 0 x|PUBLISH a b|SPUBLISH a b|PING x|NONE a|MSET a|CLIENT ID`;
      return compare((at) => send(at, ...lines.split(/[|\n] */).map((line) => `COMMAND GETKEYS ${line}`)));
    });
  });
});
