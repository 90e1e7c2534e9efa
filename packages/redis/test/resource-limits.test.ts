import assert from 'node:assert/strict';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { startNodeOn } from '../../node/src/node.ts';
import type { EmbeddedNode } from '../../node/src/running-node.ts';
import { systemPlatform } from '../../node/src/system-platform.ts';

const MEBIBYTE = 1_048_576;
/** A listener's minimum connections under any descriptor limit. As many again are reserved. */
const SLOTS = 16;

describe('a Redis listener with few descriptors and little memory', () => {
  const directory = useTemporaryDirectory('suite', async () => {
    for (const client of clients) client[Symbol.dispose]();
    await node.stop();
  });
  let node: EmbeddedNode;
  let usedShare = 0.5;
  const clients: RespClient[] = [];

  before(async () => {
    const memoryGauge = (limitBytes: number) => ({ usedBytes: () => usedShare * limitBytes, collectGarbage: () => {} });
    node = await startNodeOn(
      { ...systemPlatform, process: { ...systemPlatform.process, descriptorsMax: () => 128, memoryGauge } },
      {
        dataDirectory: join(directory, 'node'),
        listen: '127.0.0.1:0',
        redis: { listen: '127.0.0.1:0' },
        join: [],
        backend: 'memory',
        memoryBytesMax: 256 * MEBIBYTE,
        log: () => {},
      },
    );
  });

  const port = (): number => Number(node.redis?.split(':').at(-1));

  function connect(): RespClient {
    const client = new RespClient(port());
    clients.push(client);
    return client;
  }

  it('refuses a large read only while memory is low, and still serves smaller reads and deletions', async () => {
    const client = connect();
    const keys = Array.from({ length: 12 }, (_, index) => `large:${index}`);
    for (const key of keys) await client.send([['SET', key, 'x'.repeat(1_000_000)]]);
    assert.equal((await client.send([['MGET', ...keys]]))[0]?.length, 13);
    usedShare = 0.89;
    const [all, some, deleted] = await client.send([
      ['MGET', ...keys],
      ['MGET', ...keys.slice(0, 2)],
      ['DEL', ...keys],
    ]);
    usedShare = 0.5;
    assert.match(String(all), /^-OOM the node is low on memory/);
    assert.deepEqual([some?.length, deleted], [3, ':12']);
  });

  it('serves only administration beyond its limit, and displaces idle connections first', async () => {
    while (clients.length < SLOTS) assert.deepEqual(await connect().send([['PING']]), ['+PONG']);
    const id = String(await clients[1]?.send([['CLIENT', 'ID']])).slice(1);
    const refusal = '-ERR max number of clients reached';
    assert.deepEqual(await connect().send([['GET', 'key']]), [refusal]);

    const administrator = connect();
    assert.match(String(await administrator.send([['INFO', 'stats']])), /rejected_connections:2\r/);
    const idle = Array.from({ length: 2 * SLOTS }, () => createConnection(port(), '127.0.0.1').on('error', () => {}));
    const displaced = await Promise.all(idle.slice(0, SLOTS).map((socket) => text(socket)));
    for (const socket of idle) socket.destroy();
    assert.deepEqual(displaced, Array(SLOTS).fill(`${refusal}\r\n`));
    assert.deepEqual(await administrator.send([['CLIENT', 'KILL', 'ID', id]]), [':1']);
    assert.deepEqual(await clients[0]?.send([['PING']]), ['+PONG']);
  });
});
