/** Requests that are sent before the answer to the last one has come. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createConnection } from 'node:net';
import { until } from '../../../e2e/src/waiting.ts';
import { authenticatorOf } from '../../frontend/test/authenticators.ts';
import { testService } from '../../frontend/test/test-service.ts';
import { text } from '../src/exchange/answer.ts';
import { Bodies } from '../src/exchange/body.ts';
import { exchange } from '../src/exchange/exchange.ts';
import type { Route } from '../src/exchange/route.ts';
import { Router } from '../src/exchange/router.ts';
import { ask } from './http-node.ts';

describe('requests that wait behind another one', () => {
  it('give back what they hold when their connection breaks', async () => {
    const signals: AbortSignal[] = [];
    const route: Route = {
      method: 'PUT',
      path: '/',
      access: 'anyone',
      async answer({ body, query, signal }) {
        await body(100);
        signals.push(signal);
        if (query.has('slow')) await once(signal, 'abort');
        return text('ok');
      },
    };
    const door = { authenticator: authenticatorOf(), isOwnName: () => true, isEncrypted: false };
    const ports = { router: new Router([route]), door, requests: testService(), bodies: new Bodies(100) };
    const server = createServer((request, response) => void exchange(request, response, ports));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { address, port } = server.address() as AddressInfo;
    const socket = createConnection(port, address);
    const largest = async () => (await ask(`${address}:${port}`, 'PUT /', 'x'.repeat(100))).status;
    try {
      socket.write('PUT /?slow HTTP/1.1\r\nhost: here\r\ncontent-length: 1\r\n\r\nx'.repeat(20));
      await until('all are read', async () => signals.length === 20);
      assert.equal(await largest(), 503);
      socket.destroy();
      await until('all are told of the end', async () => signals.every(({ aborted }) => aborted), 5_000);
      assert.equal(await largest(), 200);
    } finally {
      socket.destroy();
      server.close();
    }
  });
});
