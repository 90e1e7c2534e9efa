import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { RespClient } from '../../test-kit/src/resp-client.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { memoryOf } from '../src/memory-of.ts';
import { ProxyProcess } from '../src/proxy-process.ts';

const LIMIT_BYTES = 128 * 1_048_576;
const value = 'x'.repeat(1_000_000);
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

describe('holdfast proxy with --max-memory', () => {
  let cluster: ClusterProcess;
  let proxy: ProxyProcess;
  let good: RespClient;
  let sampler: NodeJS.Timeout;
  let peakBytes = 0;
  const sockets: Socket[] = [];

  before(async function () {
    if (process.platform !== 'linux') skip(this, 'it measures memory in /proc');
    cluster = await ClusterProcess.start(1);
    proxy = await ProxyProcess.start(cluster.addresses, ['--max-memory', `${LIMIT_BYTES}`, '--http', '127.0.0.1:0']);
    good = new RespClient(proxy.port);
    await good.send([['MSET', 'small', 'value', 'large', value]]);
    sampler = setInterval(() => {
      peakBytes = Math.max(peakBytes, memoryOf(proxy.pid ?? 0, 'RssAnon'));
    }, 10);
  });
  afterEach('it has stayed below the limit, and has kept the well-behaved client', async () => {
    for (const socket of sockets.splice(0)) socket.destroy();
    // On a busy machine, a read can time out behind the large replies.
    await until('it gets a reply', async () => (await good.send([['GET', 'small']]))[0] === '$value', 30_000);
    assert.ok(peakBytes < LIMIT_BYTES, `the proxy took ${peakBytes} bytes`);
    peakBytes = 0;
  });
  after(async () => {
    clearInterval(sampler);
    good?.[Symbol.dispose]();
    await Promise.all([proxy?.kill(), cluster?.[Symbol.asyncDispose]()]);
  });

  const disconnected = (): Promise<number> => proxy.metric('holdfast_memory_disconnected_clients_total');

  /** A connection that reads nothing until it is resumed. */
  function send(request: string | Buffer, times = 1): Socket {
    const socket = connect(proxy.port, '127.0.0.1').on('error', () => {});
    for (let count = 0; count < times; count += 1) socket.write(request);
    sockets.push(socket);
    return socket;
  }

  async function receivedBytes(socket: Socket): Promise<number> {
    let sizeBytes = 0;
    socket.on('data', ({ length }) => {
      sizeBytes += length;
    });
    await once(socket.end(), 'close');
    return sizeBytes;
  }

  /** Resolves when the proxy has taken no request and no reply for half a second. */
  async function settled(): Promise<void> {
    for (let last = -1; ; await sleep(500)) {
      const now = (await proxy.metric('holdfast_memory_client_bytes')) + (await disconnected());
      if (now === last) return;
      last = now;
    }
  }

  it('pauses a client that does not read, and then gives it every reply', async () => {
    const socket = send('GET large\r\n'.repeat(150));
    await until('the first reply arrives', async () => socket.bytesRead > 0).then(settled);
    assert.deepEqual(await good.send([['INCR', 'meanwhile']]), [':1']);
    assert.equal(await receivedBytes(socket), 150 * bulk(value).length);
    assert.equal(await disconnected(), 0);
  });

  it('leaves writes with their client while the cluster is slow, and then applies them all', async () => {
    const [node] = cluster.nodes;
    // With NX, they fill no disk.
    const write = Buffer.from(`*4\r\n${['SET', 'large', value, 'NX'].map(bulk).join('')}`);
    node?.freeze();
    const socket = send(write, 150);
    await sleep(1_500);
    const unsentBytes = socket.writableLength;
    node?.thaw();
    assert.ok(unsentBytes > LIMIT_BYTES, `the proxy has left only ${unsentBytes} bytes with the client`);
    // A client that closes during a slow write has given up, and its remaining writes are dropped.
    await until('all writes are answered', async () => socket.bytesRead >= 150 * '$-1\r\n'.length, 100_000);
    assert.equal(await receivedBytes(socket), 150 * '$-1\r\n'.length);
    assert.equal(await disconnected(), 0);
  });

  const unfinished = Buffer.from(`*3\r\n${bulk('SET')}${bulk('key')}$8000000\r\n${value.repeat(7)}`);
  for (const [what, count, request] of [
    ['pipeline large reads and take no reply', 16, `MGET${' large'.repeat(10)}\r\n`.repeat(100)],
    ['never finish a large request', 24, unfinished],
  ] as const) {
    it(`disconnects clients that ${what}, if together they would exceed it`, async () => {
      const before = await disconnected();
      for (let at = 0; at < count; at += 1) send(request);
      await until('clients are disconnected', async () => (await disconnected()) > before, 60_000);
      await settled();
    });
  }
});
