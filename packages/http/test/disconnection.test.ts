import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, createConnection, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { Authenticator } from '@holdfast/frontend';
import type { ReplyTarget } from '@holdfast/protocol';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Bodies } from '../src/exchange/body.ts';
import { ClientBuffers } from '../src/exchange/client-buffers.ts';
import { exchange } from '../src/exchange/exchange.ts';
import { text } from '../src/exchange/http-response.ts';
import type { Route } from '../src/exchange/route.ts';
import { Router } from '../src/exchange/router.ts';

const SECRET = 'the-root-secret-of-this-test';
const REQUEST = `PUT / HTTP/1.1\r\nhost: here\r\nauthorization: Bearer ${SECRET}\r\ncontent-length: 0\r\n\r\n`;
const twoWrites: Route = {
  method: 'PUT',
  path: '/',
  access: 'members',
  async handle({ requester }) {
    for (const id of ['first', 'second']) await requester.store(id, 1).catch(() => {});
    return text('ok');
  },
};

describe('an HTTP client that is disconnected during a write', () => {
  let writes: ReplyTarget[];
  let tokenClock: ManualClock;
  let authenticator: Authenticator;
  let server: Server;
  let client: Socket;
  let accepted: Socket;

  beforeEach(async () => {
    writes = [];
    tokenClock = new ManualClock();
    authenticator = authenticatorOf(Buffer.from(SECRET), { clock: tokenClock });
    const clock = new ManualClock();
    const propose = (target: ReplyTarget): void => {
      target.sender?.validity(clock.monotonicMs());
      writes.push(target);
    };
    const requests = testService(
      { submitQuery: () => {}, submitWrite: (_identity, _code, _body, _timeoutMs, target) => propose(target) },
      { clock },
    );
    const accessPolicy = { authenticator, isOwnName: () => true, isEncrypted: false };
    const ports = { router: new Router([twoWrites]), accessPolicy, requests, bodies: new Bodies(100) };
    server = createServer((request, response) => void exchange(request, response, ports));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    client = createConnection((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
    [accepted] = await once(server, 'connection');
    ClientBuffers.track(accepted, requests.resources.memory);
    client.write(REQUEST);
    await until('the write is in flight', async () => writes.length === 1);
  });

  afterEach(() => {
    client.destroy();
    server.close().closeAllConnections();
  });

  const evict = (): void => ClientBuffers.of(accepted)?.destroy();
  async function revoke(): Promise<void> {
    authenticator.rootSecrets = [];
    await tokenClock.pass(5_000);
  }

  for (const [cause, disconnect] of Object.entries({ 'low memory': evict, 'a revoked token': revoke })) {
    it(`for ${cause} sees the close when that write has ended, and makes no other`, async () => {
      await disconnect();
      assert.ok(!accepted.destroyed);
      writes[0]?.fail(0, { code: 'NOT_FOUND', id: 'first' });
      await setImmediate();
      assert.deepEqual([accepted.destroyed, writes.length], [true, 1]);
    });
  }

  it('for low memory is closed at once if it sends another request', async () => {
    evict();
    client.write(REQUEST);
    await once(server, 'request');
    await setImmediate();
    assert.deepEqual([accepted.destroyed, writes.length], [true, 1]);
  });

  it('for low memory is closed at once if it has unsent responses', () => {
    accepted.cork();
    accepted.write('an earlier response');
    evict();
    assert.ok(accepted.destroyed);
  });
});
