import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent } from 'node:http';
import { createConnection } from 'node:net';
import { hostname } from 'node:os';
import { HttpListener } from '../src/http-listener.ts';
import { send } from './http-node.ts';
import { startingNode } from './starting-node.ts';

describe('the HTTP listener', () => {
  let listener: HttpListener | undefined;

  before(async () => {
    listener = await HttpListener.open({ listen: '127.0.0.1:0', names: ['Sessions.example'] }, startingNode);
  });

  after(() => listener?.close());

  const get = (path: string, headers: Record<string, string> = {}) =>
    send(listener?.address ?? '', `GET ${path}`, undefined, headers);

  it('is live but not ready while the node starts', async () => {
    const [live, ready] = [await get('/livez'), await get('/readyz')];
    assert.deepEqual([live.status, live.bytes.toString()], [200, 'ok\n']);
    assert.deepEqual([ready.status, ready.bytes.toString()], [503, 'this node is starting\n']);
    const { status, headers, json } = await get('/v1/sessions/s1');
    assert.deepEqual([status, headers['retry-after'], json.error.retryable], [503, '1', true]);
  });

  it('requires a voter only if the parameter says so', async () => {
    const notReady = async (_: string, needsVoter = false) => (needsVoter ? 'this node is a learner' : undefined);
    const learner = await HttpListener.open({ listen: '127.0.0.1:0', names: [] }, { ...startingNode, notReady });
    assert.ok(learner);
    const statusOf = async (query: string) => (await send(learner.address, `GET /readyz${query}`)).status;
    const queries = ['', '?voter=false', '?voter', '?voter=true', '?voter=no'];
    const statuses = await Promise.all(queries.map(statusOf)).finally(() => learner.close());
    assert.deepEqual(statuses, [200, 200, 503, 503, 400]);
  });

  it('refuses cross-origin requests and DNS rebinding', async () => {
    for (const headers of [
      { origin: 'https://shop.example' },
      { origin: 'null' },
      { host: 'shop.example' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'iframe' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'object' },
    ]) {
      const { status, json } = await get('/livez', headers as Record<string, string>);
      assert.deepEqual([status, json.error.code], [403, 'NOT_AUTHORISED']);
    }
  });

  it('accepts requests to its address and its own names, and from its own pages', async () => {
    const address = listener?.address ?? '';
    for (const headers of [
      { host: 'localhost:1' },
      { host: '[::1]:8400' },
      { host: hostname().toUpperCase() },
      { host: 'sessions.example.:8400' },
      { host: address, origin: `http://${address}` },
      { host: 'sessions.example', origin: 'https://sessions.example' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' },
    ]) {
      assert.equal((await get('/livez', headers as Record<string, string>)).status, 200, JSON.stringify(headers));
    }
  });

  it('names the alternatives to an unknown route', async () => {
    assert.match((await get('/nothing')).json.error.hint, /openapi/);
  });

  it('answers invalid HTTP with an error, and keeps serving', async () => {
    for (const [sent, status] of [
      ['\x16\x03\x01', 400],
      [`GET /${'a'.repeat(120_000)} HTTP/1.1\r\n\r\n`, 431],
    ] as const) {
      const { port: number, hostname: host } = new URL(`http://${listener?.address}`);
      const socket = createConnection({ port: Number(number), host });
      let heard = '';
      socket.on('data', (chunk) => {
        heard += chunk;
      });
      socket.write(sent);
      await once(socket, 'close');
      assert.match(heard, new RegExp(`^HTTP/1.1 ${status} `));
      assert.equal(JSON.parse(heard.slice(heard.indexOf('\r\n\r\n'))).error.code, 'VALIDATION');
    }
    assert.equal((await get('/livez')).status, 200);
  });

  it('keeps a connection open after refusing a request with a body', async () => {
    const { port: number, hostname: host } = new URL(`http://${listener?.address}`);
    const socket = createConnection({ port: Number(number), host });
    const statuses: (string | undefined)[] = [];
    for (const sent of ['GET /livez', 'PUT /nothing', 'PUT /v1/sessions/s1', 'POST /livez', 'GET /livez']) {
      const body = sent.startsWith('GET') ? '' : 'x'.repeat(100_000);
      socket.write(`${sent} HTTP/1.1\r\nhost: ${host}\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
      const [reply] = await once(socket, 'data');
      statuses.push(/^HTTP\/1.1 (\d+)/.exec(String(reply))?.[1]);
      assert.doesNotMatch(String(reply), /connection: close/i);
    }
    socket.destroy();
    assert.deepEqual(statuses, ['200', '404', '503', '405', '200']);
  });

  it('accepts a probe while idle clients hold all connections', async () => {
    const small = await HttpListener.open({ listen: '127.0.0.1:0', connectionsMax: 10 }, startingNode);
    const agent = new Agent({ keepAlive: true });
    try {
      const live = (agent?: Agent) => send(small?.address ?? '', 'GET /livez', undefined, {}, agent);
      await Promise.all(Array.from({ length: 10 }, () => live(agent)));
      // If all connections arrived at once, idle ones are closed only after a client is rejected.
      await live().catch(() => {});
      assert.equal((await live()).status, 200);
    } finally {
      agent.destroy();
      await small?.close();
    }
  });

  it('warns if the default port is in use, and fails if a requested one is', async () => {
    const listen = listener?.address ?? '';
    const warnings: string[] = [];
    const told = { ...startingNode, report: (_: string, message: string) => void warnings.push(message) };
    assert.equal(await HttpListener.open({ listen, isOptional: true }, told), undefined);
    assert.match(warnings[0] ?? '', /--http none/);
    await assert.rejects(HttpListener.open({ listen }, told), { code: 'VALIDATION' });
  });
});
