import assert from 'node:assert/strict';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { luaSamples, wideKeySamples } from './lua-samples.ts';

async function replies(port: number, version: number, commands: readonly (readonly string[])[]): Promise<string> {
  const wire = new Wire(port);
  await wire.send(`HELLO ${version}\r\nECHO end\r\n`, 'end\r\n');
  const requests = commands.map(
    (args) => `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`,
  );
  const received = await wire.send(`${requests.join('')}ECHO end\r\n`, '$3\r\nend\r\n');
  wire.close();
  return received;
}

describe('scripts and floats, compared with redis-server', () => {
  let node: RedisNode;
  let server: RedisServer;
  before(async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    [node, server] = await Promise.all([startRedisNode(), startRedisServer()]);
  });
  after(() => Promise.all([node?.[Symbol.asyncDispose](), server?.[Symbol.asyncDispose]()]));

  async function compare(...commands: readonly (readonly string[])[]): Promise<void> {
    for (const version of [2, 3]) {
      assert.equal(await replies(node.port, version, commands), await replies(server.port, version, commands));
    }
  }

  for (const source of [
    ...luaSamples,
    "local a = 1\nredis.call('nothing')\nreturn a",
    "local a = 1\n\nreturn redis.call('get')",
    "local function f()\nlocal s = string.format('%d', 'x')\nend\nreturn {pcall(f)}",
    "local function f()\nreturn string.format('%d', 'x')\nend\nreturn select(2, pcall(f))",
    "#!lua flags=no-writes,allow-stale\nredis.call('set', 'a', 1)",
    '#!lua\nreturn 1',
    '#!lua flags=other\nreturn 1',
    '#!lua other\nreturn 1',
    '#!python\nreturn 1',
    '#!lua',
  ]) {
    it(source.slice(0, 100).replaceAll('\n', ' '), () => compare(['EVAL', source, '0']));
  }

  it('encodes tables with very large keys as cjson does on x86-64', async function () {
    if (process.arch !== 'x64') skip(this, 'requires x86-64');
    await compare(...wideKeySamples.map((source) => ['EVAL', source, '0']));
  });

  it('adds floats with the precision of Redis on x86-64', async function () {
    if (process.arch !== 'x64') skip(this, 'requires x86-64');
    const edges = [
      '0.1',
      '0.2',
      '-0.3',
      '1e-20',
      '1000.1',
      '.5',
      '5.',
      '0x1.8p1',
      '.',
      '',
      ' 1',
      'nan',
      '1e5000',
      '1e-5000',
    ];
    const spread = Array.from({ length: 100 }, (_, n) => String(Math.sin(n) * 10 ** (n / 3 - 12)));
    const increments = [...edges, ...spread, '1e4932', '1e4932'];
    await compare(['DEL', 'float'], ...[...increments, 'inf'].map((by) => ['INCRBYFLOAT', 'float', by]));
    await compare(['DEL', 'float'], ...edges.map((by) => ['HINCRBYFLOAT', 'float', 'field', by]));
  });
});
