// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, createConnection, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import type { Requester } from '@holdfast/frontend';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Bodies } from '../src/exchange/body.ts';
import { exchange } from '../src/exchange/exchange.ts';
import { text } from '../src/exchange/http-response.ts';
import type { Route } from '../src/exchange/route.ts';
import { Router } from '../src/exchange/router.ts';
import { send } from './http-node.ts';

describe('the memory for request bodies', () => {
  let signals: AbortSignal[];
  let server: Server;
  let socket: Socket;
  let address: string;
  const route: Route = {
    method: 'PUT',
    path: '/',
    access: 'anyone',
    async handle({ body, query, signal }) {
      await body(100);
      signals.push(signal);
      if (query.has('slow')) await once(signal, 'abort');
      if (query.has('endless')) return { status: 200, headers: {}, body: new PassThrough() };
      return text('ok');
    },
  };
  const largest = async () => (await send(address, 'PUT /', 'x'.repeat(100))).status;

  beforeEach(async () => {
    signals = [];
    const accessPolicy = { authenticator: authenticatorOf(), isOwnName: () => true, isEncrypted: false };
    const ports = { router: new Router([route]), accessPolicy, requests: testService(), bodies: new Bodies(100) };
    server = createServer((request, response) => void exchange(request, response, ports));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    address = `127.0.0.1:${port}`;
    socket = createConnection(port, '127.0.0.1');
  });

  afterEach(() => {
    socket.destroy();
    server.close();
  });

  it('is freed when the connection of pipelined requests breaks', async () => {
    socket.write('PUT /?slow HTTP/1.1\r\nhost: here\r\ncontent-length: 1\r\n\r\nx'.repeat(20));
    await until('all are read', async () => signals.length === 20);
    assert.equal(await largest(), 503);
    socket.destroy();
    await until('all are told of the end', async () => signals.every(({ aborted }) => aborted), 5_000);
    assert.equal(await largest(), 200);
  });

  it('is not held by responses that wait to be sent', async () => {
    socket.write('PUT /?endless HTTP/1.1\r\nhost: here\r\ncontent-length: 1\r\n\r\nx'.repeat(20));
    await until('all are read', async () => signals.length === 20);
    assert.equal(await largest(), 200);
  });

  it('is taken from a stalled upload when another request needs it', async () => {
    socket.write(`PUT / HTTP/1.1\r\nhost: here\r\ncontent-length: 100\r\n\r\n${'x'.repeat(99)}`);
    await once(server, 'request');
    assert.equal(await largest(), 200);
    socket.write('x');
    assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 503 /);
  });

  it('is freed when an upload is abandoned', async () => {
    socket.write(`PUT / HTTP/1.1\r\nhost: here\r\ncontent-length: 100\r\n\r\n${'x'.repeat(99)}`);
    await once(server, 'request');
    socket.destroy();
    assert.deepEqual([await largest(), signals.length], [200, 1]);
  });
});

describe('the pending write of a connection that closes at once', () => {
  const closes: Record<string, [isLate: boolean, close: (client: Socket, accepted: Socket) => void]> = {
    'the client has nothing more to send': [false, (client) => client.end()],
    'the client resets it': [false, (client) => client.resetAndDestroy()],
    'the node disconnects the client, which may fail over': [true, (_, accepted) => accepted.destroy()],
  };
  for (const [cause, [isLate, close]] of Object.entries(closes)) {
    it(`is ${isLate ? 'dropped' : 'kept'} if ${cause}`, async () => {
      let pending: Requester | undefined;
      const route: Route = {
        method: 'PUT',
        path: '/',
        access: 'members',
        async handle({ requester, signal }) {
          pending = requester;
          await once(signal, 'abort');
          return text('ok');
        },
      };
      const accessPolicy = { authenticator: authenticatorOf(), isOwnName: () => true, isEncrypted: false };
      const requests = testService(undefined, { clock: new ManualClock() });
      const ports = { router: new Router([route]), accessPolicy, requests, bodies: new Bodies(100) };
      await using server = createServer((request, response) => void exchange(request, response, ports));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const client = createConnection((server.address() as AddressInfo).port, '127.0.0.1').resume();
      client.write('PUT / HTTP/1.1\r\nhost: here\r\ncontent-length: 0\r\n\r\n');
      const [accepted] = await once(server, 'connection');
      const requester = await until('the request is handled', async () => pending);
      close(client, accepted);
      await until('the connection has closed', async () => accepted.closed);
      assert.equal(requester.isLate(), isLate);
    });
  }
});
