import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { startRelay } from '../../e2e/src/relay.ts';
import { Choice } from '../../e2e/src/workload.ts';
import { UsageError } from '../src/arguments.ts';
import { readCommands } from '../src/floor/commands.ts';
import { summarise } from '../src/measure.ts';
import type { Measurement, SystemName } from '../src/model.ts';
import { TrafficClient } from '../src/traffic/client.ts';
import { parseOptions } from '../src/traffic/options.ts';
import { encodeCommand, RedisConnection } from '../src/traffic/redis-connection.ts';
import { trafficTable } from '../src/traffic/table.ts';

describe('traffic benchmark', () => {
  let server: Server | undefined;
  afterEach(() => void server?.close());

  /** Starts a server that answers each command, and returns its address. */
  async function serve(replyTo: (words: string[], connection: object) => string): Promise<string> {
    server = createServer((socket) => {
      let rest = '';
      socket.on('error', () => undefined);
      socket.on('data', (bytes) => {
        rest += bytes.toString('latin1');
        rest = rest.slice(readCommands(rest, (words) => socket.write(replyTo(words, socket))));
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it('delays a round trip through the relay, and keeps the order', async () => {
    using relay = await startRelay(await serve(([, word]) => `+${word}\r\n`), 30);
    const connection = await RedisConnection.open(relay.address);
    const words = Array.from({ length: 20_000 }, (_, index) => `${index}`);
    await connection.exchange(
      words.map((word) => encodeCommand('ECHO', word)).join(''),
      Buffer.from(words.map((word) => `+${word}\r\n`).join('')),
      false,
    );
    const startedMs = performance.now();
    await connection.exchange(encodeCommand('ECHO', 'a'), Buffer.from('+a\r\n'), false);
    // Each of the two timers can fire up to a millisecond early.
    assert.ok(performance.now() - startedMs >= 28);
    connection.close();
  });

  it('creates each key once, uses a connection per request, and rejects a wrong reply of the right length', async () => {
    const created: string[] = [];
    const used = new Set<object>();
    let reply = ':1\r\n';
    const address = await serve(([command, key = ''], connection) => {
      if (command === 'SET') created.push(key);
      else used.add(connection);
      return command === 'SET' ? '+OK\r\n' : reply;
    });
    const traffic = {
      system: 'holdfast',
      addresses: [address],
      connections: 3,
      pipeline: 1,
      keys: 300,
      valueBytes: 8,
    } as const;
    const client = new TrafficClient();
    await client.prepare({ ...traffic, request: 'GET' });
    await client.prepare({ ...traffic, request: 'EXPIRE' });
    assert.deepEqual([created.length, new Set(created).size], [300, 300]);
    const three = () => [client.request(), client.request(), client.request()];
    await Promise.all(three());
    assert.equal(used.size, 3);
    reply = ':0\r\n';
    await Promise.all(three().map((request) => assert.rejects(request, /unexpected reply: ":0/)));
  });

  it('gives each caller on a shared connection its own reply, and fails all who wait after a wrong one', async () => {
    const connection = await RedisConnection.open(await serve(([, word]) => `+${word}\r\n`), undefined, true);
    const echo = (word: string, expected = word) =>
      connection.exchange(encodeCommand('ECHO', word), Buffer.from(`+${expected}\r\n`), false);
    await Promise.all(Array.from({ length: 500 }, (_, index) => echo(`${index}`.repeat(index))));
    const results = await Promise.allSettled([echo('a'), echo('b', 'c'), echo('d')]);
    assert.deepEqual(
      results.map(({ status }) => status),
      ['fulfilled', 'rejected', 'rejected'],
    );
  });

  it('alternates between GET and SET in the mixed workload', async () => {
    const commands: string[] = [];
    let stored = '';
    const address = await serve(([command = '', , value = stored]) => {
      commands.push(command);
      stored = value;
      return command === 'SET' ? '+OK\r\n' : `$8\r\n${stored}\r\n`;
    });
    const traffic = {
      system: 'proxy',
      request: 'GET+SET',
      addresses: [address],
      pipeline: 1,
      keys: 1,
      valueBytes: 8,
    } as const;
    const client = new TrafficClient();
    await client.prepare({ ...traffic, connections: 2 });
    for (let count = 0; count < 4; count += 1) await client.request();
    await client.prepare({ ...traffic, connections: 0 });
    assert.deepEqual(commands.slice(1).sort(), ['GET', 'GET', 'SET', 'SET']);
  });

  it('draws intervals with a mean of 1, of which 63% are shorter', () => {
    const choice = new Choice(1);
    const intervals = Array.from({ length: 20_000 }, () => choice.exponential());
    assert.ok(Math.abs(intervals.reduce((sum, interval) => sum + interval) / 20_000 - 1) < 0.03);
    assert.ok(Math.abs(intervals.filter((interval) => interval < 1).length / 20_000 - 0.63) < 0.02);
  });

  it('selects rows by name and group, and names what is wrong with an option', () => {
    const { rows } = parseOptions(['cold', 'set', '--round-trip', '4']);
    assert.deepEqual(
      rows.map(({ name, roundTripMs }) => `${name} ${roundTripMs}`),
      ['set 4', 'get-cold 4', 'get-256-cold 4'],
    );
    for (const [argv, message] of [
      [['sett'], /not "sett"/],
      [['--systems', 'other'], /needs --beside/],
      [['--beside', import.meta.dirname], /not a clone/],
      [['--round-trip', '0.5'], /whole numbers/],
    ] as const) {
      assert.throws(
        () => parseOptions(argv),
        (error) => error instanceof UsageError && message.test(error.message),
      );
    }
  });

  it('prints round trips and ratios, but no metric of a run with errors', () => {
    const frame = { mode: 'open-loop', workload: 'set', inFlight: 1, seconds: 1, serverCpuUs: 0 } as const;
    const result = (system: SystemName, p50Ms: number, errors = 0): Measurement => ({
      ...summarise([], { ...frame, system }),
      ...{ p50Ms, p99Ms: 2 * p50Ms, errors },
    });
    const table = trafficTable(parseOptions(['set']).rows, [
      result('holdfast', 25),
      result('other', 50),
      result('redis', 1, 1),
    ]);
    assert.deepEqual(table.split('\n'), [
      '| workload | figure              | Holdfast | other |  Redis | ratio to other | ratio to Redis |',
      '| -------- | ------------------- | -------: | ----: | -----: | -------------: | -------------: |',
      '| `SET`    | median, round trips |     1.25 |  2.50 | errors |           0.50 |                |',
      '|          | p99, ms             |     50.0 |   100 | errors |           0.50 |                |',
    ]);
  });
});
