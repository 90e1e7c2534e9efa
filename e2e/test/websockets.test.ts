/** Runs the code of docs/using/websockets.md as it is written, through a proxy and with a scoped token. */
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { Manager } from 'socket.io-client';
import { WebSocket } from 'ws';
import { until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { Program } from '../src/program.ts';
import { ProxyProcess } from '../src/proxy-process.ts';

const page = readFileSync(new URL('../../docs/using/websockets.md', import.meta.url), 'utf8');
const recipe = (name: string): string => page.split(`\`\`\`js ${name}\n`)[1]?.split('```')[0] ?? assert.fail(name);
const application = `
  import express from 'express';
  import session from 'express-session';
  import { expressLogins } from 'holdfast/express-logins';
  const store = new session.MemoryStore();
  const sessions = session({ store, secret: 'test', resave: false, saveUninitialized: false });
  const logins = expressLogins({ url: process.env.LOGINS_URL, prefix: 'shop:', store, user: ({ user }) => user });
  const app = express().use(sessions, logins);
  app.get('/login/:user', (req, res) => res.json((req.session.user = req.params.user)));
  app.get('/others', async (req, res) => res.json(await req.logins.endOthers()));
  const [server, ioServer] = [app.listen(0, '127.0.0.1'), app.listen(0, '127.0.0.1')];
  ${recipe('ws')}
  ${recipe('socket.io').replace('(server)', '(ioServer)')}
  sockets.on('connection', (socket) => socket.on('message', () => socket.send('')));
  for (const name of ['/', '/admin', /^\\/room-\\d+$/])
    io.of(name).on('connection', (socket) => socket.on('echo', (reply) => reply()));
  ioServer.on('listening', () => console.log('ports ' + server.address().port + ' ' + ioServer.address().port));`;

interface OpenSocket {
  /** Resolves to ws's close code, or to Socket.IO's reason. */
  readonly closed: Promise<unknown>;
  echo(): Promise<unknown>;
  close(): unknown;
}

describe('the recipes for sockets', () => {
  let cluster: ClusterProcess;
  let proxy: ProxyProcess;
  let server: Program;
  let redis: Redis;
  let [origin, ioOrigin, rootFile] = ['', '', ''];
  const opened: OpenSocket[] = [];
  const run = (...words: string[]) => cluster.run(...words, '--token-file', rootFile);

  before(async () => {
    cluster = await ClusterProcess.start(0);
    rootFile = join(cluster.directory, 'root');
    writeFileSync(rootFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    await cluster.add(['--token-file', rootFile]);
    proxy = await ProxyProcess.start(cluster.addresses);
    const token = await run('token', 'create', 'shop', '--role', 'app', '--prefix', 'shop:', '--db', '5');
    const LOGINS_URL = `redis://:${token.trim()}@${proxy.address}/5`;
    redis = new Redis(LOGINS_URL).on('error', () => {});
    const words = [process.execPath, ...process.execArgv, '--input-type=module', '-e', application];
    server = new Program(words, {
      cwd: fileURLToPath(new URL('..', import.meta.url)),
      env: { ...process.env, LOGINS_URL },
    });
    const ports = (await server.printed(/ports (\d+) (\d+)\n/)).slice(1);
    [origin = '', ioOrigin = ''] = ports.map((port) => `http://127.0.0.1:${port}`);
  });
  afterEach(() => {
    for (const socket of opened.splice(0)) socket.close();
  });
  after(async () => {
    redis?.disconnect();
    await Promise.all([server?.kill(), proxy?.kill(), cluster?.[Symbol.asyncDispose]()]);
  });

  /** Resolves to the browser's next cookie. */
  async function get(path: string, cookie = ''): Promise<string> {
    const response = await fetch(origin + path, { headers: { cookie } });
    assert.equal(response.status, 200, await response.text());
    return response.headers.getSetCookie()[0]?.split(';')[0] ?? cookie;
  }

  async function openWs(cookie: string): Promise<OpenSocket> {
    const socket = new WebSocket(origin, { headers: { cookie } });
    await once(socket, 'open');
    const closed = once(socket, 'close').then(([code]) => code);
    return {
      closed,
      echo: () => Promise.all([once(socket, 'message'), socket.send('')]),
      close: () => socket.terminate(),
    };
  }

  /** One connection with three namespaces. */
  function openIo(cookie: string, transport: string): Promise<OpenSocket>[] {
    const manager = new Manager(ioOrigin, { transports: [transport], extraHeaders: { cookie }, reconnection: false });
    return ['/', '/admin', '/room-7'].map(async (name) => {
      const socket = manager.socket(name);
      await new Promise<void>((resolve, reject) => socket.on('connect', resolve).on('connect_error', reject));
      const closed = new Promise((resolve) => socket.on('disconnect', resolve));
      return { closed, echo: () => socket.emitWithAck('echo'), close: () => socket.close() };
    });
  }

  const attempts = (cookie: string) => [openWs(cookie), ...openIo(cookie, 'websocket'), ...openIo(cookie, 'polling')];
  async function open(cookie: string): Promise<OpenSocket[]> {
    const sockets = await Promise.all(attempts(cookie));
    opened.push(...sockets);
    // The watcher has checked these logins once a later watch has fired, so only an invalidation can close them now.
    const user = randomUUID();
    const last = await openWs(await get(`/login/${user}`));
    await redis.call('SESSION.DELUSER', user);
    await last.closed;
    return sockets;
  }
  async function assertRefused(cookie: string, status: number): Promise<void> {
    const [ws, ...others] = await Promise.allSettled(attempts(cookie));
    assert.match(ws?.status === 'rejected' ? ws.reason.message : 'admitted', new RegExp(`: ${status}$`));
    assert.deepEqual(new Set(others.map((one) => one.status)), new Set(['rejected']));
  }
  async function assertOpen(sockets: readonly OpenSocket[]): Promise<void> {
    await Promise.all(
      sockets.map(({ echo, closed }) => Promise.race([echo(), closed.then((why) => assert.fail(`closed: ${why}`))])),
    );
  }
  async function assertClosed(sockets: readonly OpenSocket[]): Promise<void> {
    assert.equal((await Promise.all(sockets.map(({ closed }) => closed)))[0], 4401);
  }

  it("close a deleted user's sockets and her impersonation's, and no others", async () => {
    const cookies = [
      await get('/login/admin'),
      await get('/login/ann', await get('/login/admin')),
      await get('/login/ann'),
    ];
    const [admins = [], impersonating = [], anns = []] = await Promise.all(cookies.map(open));
    await run('delete', '--user', 'admin');
    await assertClosed([...admins, ...impersonating]);
    await assertOpen(anns);
    for (const cookie of ['', ...cookies.slice(0, 2)]) await assertRefused(cookie, 401);
    assert.equal((await fetch(`${ioOrigin}/socket.io/?EIO=4&transport=polling&sid=`)).status, 400);
  });

  it('close them at a new secret, with which the browser can reconnect', async () => {
    const cookie = await get('/login/bob');
    const sockets = await open(cookie);
    const renewed = await get('/others', cookie);
    await assertClosed(sockets);
    await assertOpen(await open(renewed));
  });

  it('close them at an expiry', async () => {
    const sockets = await open(await get('/login/cy'));
    const [[key = ''] = []] = (await redis.call('SESSION.LIST', 'cy')) as string[][];
    await redis.pexpire(key, 100);
    await assertClosed(sockets);
  });

  it('close them at a flush', async () => {
    const sockets = await open(await get('/login/dee'));
    await redis.flushall();
    await assertClosed(sockets);
  });

  it('close them at a restore that lacks their login', async () => {
    const kept = await open(await get('/login/eve'));
    const backup = join(cluster.directory, 'backup');
    await run('backup', 'create', backup);
    const sockets = await open(await get('/login/flo'));
    await run('restore', backup, '--replace', '--yes');
    await assertClosed(sockets);
    await assertOpen(kept);
  });

  it('close them after a logout that a cut connection has missed', async () => {
    const [kept, sockets] = [await open(await get('/login/gus')), await open(await get('/login/hal'))];
    await proxy.kill();
    await run('delete', '--user', 'hal');
    await assertOpen(sockets);
    await proxy.restart();
    await assertClosed(sockets);
    await assertOpen(kept);
  });

  it('close nothing and admit nobody in an outage', async () => {
    const cookie = await get('/login/ida');
    const sockets = await open(cookie);
    const [node = assert.fail(), logged] = [cluster.nodes[0], server.stderr.length];
    await node.kill();
    await assertRefused(cookie, 503);
    await server.until(() => server.stderr.slice(logged).includes('onEnd'));
    await assertOpen(sockets);
    await node.restart();
    await until('pages are served', () => get('/login/ida', cookie).catch(() => undefined));
    await assertOpen([...sockets, ...(await open(cookie))]);
    await redis.call('SESSION.DELUSER', 'ida');
    await assertClosed(sockets);
  });

  it('keep their one connection only while a socket is open', async () => {
    const trackers = async () => String(await redis.client('LIST')).match(/ flags=\S*t/g)?.length ?? 0;
    const sockets = [...(await open(await get('/login/jo'))), ...(await open(await get('/login/kim')))];
    assert.equal(await trackers(), 1);
    for (const socket of sockets) socket.close();
    await until('the connection is closed', async () => (await trackers()) === 0);
  });
});
