// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { mock } from 'node:test';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { freePort } from '../../../../test-kit/src/free-port.ts';
import { until } from '../../../../test-kit/src/waiting.ts';
import { sendThrough, sendTo } from '../src/core/connection.ts';

/** Replies 1 to every command, unless `isIgnored`. It then emits `silence`, and never replies on that connection again. */
async function startServer(isIgnored: (text: string, position: number) => boolean, port = 0) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    const position = sockets.push(socket);
    socket.setEncoding('latin1').on('data', (text: string) => {
      if (!isIgnored(text, position)) return void socket.write(':1\r\n'.repeat(text.match(/^\*\d+\r$/gm)?.length ?? 0));
      socket.removeAllListeners('data').resume();
      server.emit('silence');
    });
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const close = (): void => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  const send = sendTo(`redis://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return { server, sockets, send, [Symbol.dispose]: close };
}

/** Ends an outage by starting a server on the port. Returns all that it has received when a new command succeeds. */
async function sentAfterOutage(send: ReturnType<typeof sendThrough>, port: number): Promise<string> {
  let received = '';
  using _ = await startServer((text) => {
    received += text;
    return false;
  }, port);
  await until('the client reconnects', () => send('EXISTS', 'key').catch(() => undefined));
  return received;
}

describe("the package's own connection", () => {
  afterEach(() => mock.timers.reset());

  for (const [when, pattern] of Object.entries({ 'while it connects': /./, later: /EXISTS/ })) {
    it(`is replaced if it goes silent ${when}`, async () => {
      using started = await startServer((text, position) => position === 1 && pattern.test(text));
      const { server, sockets, send } = started;
      mock.timers.enable({ apis: ['setTimeout'] });
      const failure = assert.rejects(send('EXISTS', 'key'), /no reply within 10 s/);
      await once(server, 'silence');
      const closing = once(sockets[0] as Socket, 'close');
      mock.timers.tick(10_000);
      mock.timers.reset();
      await Promise.all([failure, closing]);
      assert.deepEqual([await send('EXISTS', 'key'), sockets.length], [1, 2]);
    });
  }

  it('repeats a command once if its connection closes', async () => {
    using started = await startServer((text, position) => position !== 2 && text.includes('EXISTS'));
    const { server, sockets, send } = started;
    server.on('silence', () => sockets.at(-1)?.destroy());
    assert.equal(await send('EXISTS', 'key'), 1);
    sockets[1]?.destroy();
    await once(sockets[1] as Socket, 'close');
    await assert.rejects(send('EXISTS', 'key'), /cannot reach/);
    assert.ok(sockets.length <= 4, `${sockets.length} connections`);
  });

  for (const slow of ['SESSION.DEVICES', 'SESSION.ENDDEVICE', 'SESSION.ENDOTHERS', 'SESSION.DELUSER']) {
    it(`lets a check pass a slow ${slow}`, async () => {
      using started = await startServer((text) => text.includes(slow));
      started.send(slow, 'ann').catch(() => {});
      await once(started.server, 'silence');
      assert.equal(await started.send('SESSION.CHECK', 'key', 'bob'), 1);
    });
  }
});

describe("an application's client", () => {
  afterEach(() => mock.timers.reset());
  const clients = {
    'node-redis': (port: number) => {
      const client = createClient({ socket: { port, host: '127.0.0.1', reconnectStrategy: 10 }, RESP: 2 });
      client
        .on('error', () => {})
        .connect()
        .catch(() => {});
      return { client, [Symbol.dispose]: () => client.destroy() };
    },
    ioredis: (port: number) => {
      const options = { retryStrategy: () => 10, maxRetriesPerRequest: null, enableReadyCheck: false };
      const client = new Redis(port, '127.0.0.1', options).on('error', () => {});
      return { client, [Symbol.dispose]: () => client.disconnect() };
    },
  };

  for (const [name, open] of Object.entries(clients)) {
    it(`of ${name} never sends a command that has failed in an outage`, async () => {
      const port = await freePort();
      using opened = open(port);
      const send = sendThrough(opened.client);
      mock.timers.enable({ apis: ['setTimeout'] });
      const failure = assert.rejects(send('SESSION.DELUSER', 'ann'), /no reply within 10 s/);
      mock.timers.tick(10_000);
      mock.timers.reset();
      await failure;
      assert.doesNotMatch(await sentAfterOutage(send, port), /DELUSER/);
    });

    it(`of ${name} does not repeat a command that was in flight when the outage began`, async () => {
      const port = await freePort();
      const first = await startServer((text) => text.includes('DELUSER'), port);
      using opened = open(port);
      const send = sendThrough(opened.client);
      await send('EXISTS', 'key');
      mock.timers.enable({ apis: ['setTimeout'] });
      const failure = assert.rejects(send('SESSION.DELUSER', 'ann'), /no reply within 10 s/);
      await once(first.server, 'silence');
      mock.timers.tick(10_000);
      mock.timers.reset();
      await failure;
      first[Symbol.dispose]();
      assert.doesNotMatch(await sentAfterOutage(send, port), /DELUSER/);
    });
  }

  it('of ioredis may be behind a wrapper that binds its methods, as a lazy singleton does', async () => {
    using started = await startServer(() => false);
    using opened = clients.ioredis((started.server.address() as AddressInfo).port);
    const wrapper = new Proxy(opened.client, {
      get(client, name) {
        const value = Reflect.get(client, name);
        return typeof value === 'function' ? value.bind(client) : value;
      },
    });
    assert.equal(await sendThrough(wrapper)('EXISTS', 'key'), 1);
  });

  it('of ioredis may have a call that awaits its reply, as a subclass with metrics does', async () => {
    using started = await startServer(() => false);
    using opened = clients.ioredis((started.server.address() as AddressInfo).port);
    const { call } = opened.client;
    opened.client.call = async function (this: Redis, ...words: unknown[]) {
      return await Reflect.apply(call, this, words);
    };
    assert.equal(await sendThrough(opened.client)('EXISTS', 'key'), 1);
  });

  it('is not blamed on the network for a fault of its own', async () => {
    const send = sendThrough({ sendCommand: () => Promise.reject(new TypeError('odd argument')) });
    await assert.rejects(send('EXISTS', 'key'), /the Redis client failed: odd argument/);
  });
});
