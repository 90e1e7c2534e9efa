/** Runs docs/using/any-stack.md and other-languages.md as they are written, and `holdfast/logins` on a real node. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createLogins, type LoginsApi } from '../../packages/adapters/express-logins/src/core/index.ts';
import { useRedisNode } from '../../test-kit/src/redis-node.ts';
import { inParallel, until } from '../../test-kit/src/waiting.ts';
import { runProgram } from '../src/program.ts';

const read = (page: string): string => readFileSync(new URL(`../../docs/using/${page}`, import.meta.url), 'utf8');
const hasEnded = { status: 401 };

describe('logins without a framework', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const url = (): string => `redis://127.0.0.1:${server.port}`;
  let logins: LoginsApi;
  beforeEach(async () => {
    await redis.flushall();
    logins = createLogins({ url: url(), prefix: 'shop:' });
  });
  afterEach(() => logins.close());

  for (const where of ['a node', 'memory://']) {
    it(`print what the page's comments say, on ${where}`, async () => {
      const code = [...read('any-stack.md').matchAll(/```js\n(.*?)```/gs)].map(([, block]) => block).join('');
      const program = code.replace('redis://:TOKEN@127.0.0.1:6379', where === 'a node' ? url() : where);
      const words = [process.execPath, ...process.execArgv, '--input-type=module', '-e', program];
      const {
        stdout,
        stderr,
        code: exitCode,
      } = await runProgram(words, { cwd: fileURLToPath(new URL('..', import.meta.url)) });
      assert.equal(exitCode, 0, stderr);
      assert.equal(stdout, [...code.matchAll(/; \/\/ (.*\n)/g)].map(([, line]) => line).join(''));
    });
  }

  it('reply to the plain commands as their page says', async () => {
    const examples = [...read('other-languages.md').matchAll(/^> (.*)\n(?:\(\w+\) )?(.*)$/gm)];
    assert.ok(examples.length > 5);
    for (const [, line = '', expected] of examples) {
      const [name = '', ...words] = line.replaceAll('…', '0'.repeat(28)).replaceAll("'", '').split(' ');
      assert.equal(String(await redis.call(name, ...words).catch(({ message }) => message)), expected, line);
    }
  });

  it("accept a secret whose key that page's script has derived", async () => {
    const script = /```sh key\n(.*?)```/s.exec(read('other-languages.md'))?.[1];
    const [secret, key = ''] = (await runProgram(['sh', '-ec', `${script}echo "$secret $key"`])).stdout
      .trim()
      .split(' ');
    await redis.call('SESSION.CREATE', key, '42', '{}', 'PX', 60_000);
    assert.equal(await logins.check(42, secret), true);
  });

  it("keep a token outside the limit and the logins' times, and end it with the devices", async () => {
    const limited = createLogins({ client: redis, prefix: 'shop:', limit: 1, ttl: 60, lifetime: 60 });
    const token = await limited.start('ann', { token: 'Büro' });
    const [key = ''] = await redis.keys('shop:login:k*');
    assert.ok((await redis.ttl(key)) > 360 * 86_400);
    const secrets = [await limited.start('ann'), await limited.start('ann')];
    for (const secret of secrets) assert.equal(await limited.check('ann', secret), true);
    const rows = (await logins.devices('ann')).map(({ kind, label }) => [kind, kind === 'token' && label]);
    assert.deepEqual(rows, [
      ['token', 'Büro'],
      ['device', false],
    ]);
    const renewed = await logins.endOthers('ann', token);
    assert.deepEqual([renewed.count, (await logins.devices('ann')).map(({ kind }) => kind)], [1, ['token']]);
    assert.deepEqual([await logins.endAll('ann'), await logins.check('ann', renewed.secret)], [1, false]);
  });

  it('let no ended login end a later one, or leave a token, in 300 races', async () => {
    await inParallel(300, 20, async (user) => {
      const caller = { user, secret: await logins.start(user) };
      const attempt = () =>
        user % 2 === 0 ? logins.endOthers(user, caller.secret) : logins.start(user, { token: 'CI', caller });
      const owner = redis.call('SESSION.DELUSER', user).then(() => logins.start(user));
      const [secret] = await Promise.all([owner, attempt().catch(({ status }) => assert.equal(status, 401))]);
      const [own = assert.fail('the later login has ended'), ...others] = await logins.devices(user, {
        caller: { user, secret },
      });
      assert.deepEqual([own.isCurrent, others], [true, []]);
      await assert.rejects(attempt(), hasEnded);
      await assert.rejects(logins.endDevice(user, own.id, { caller }), hasEnded);
    });
  });

  /** Watches through a relay, which gives `pass` each chunk from the node, with the number of its connection. */
  async function watchingThrough(pass: (chunk: string, connection: number) => Promise<string> | string) {
    const sockets: Socket[] = [];
    const relay = createServer((near) => {
      const far = connect(server.port, server.host).setEncoding('latin1');
      const connection = sockets.push(near, far) / 2;
      pipeline(near, far, map, near, () => {});
      async function* map(chunks: AsyncIterable<string>) {
        for await (const chunk of chunks) yield Buffer.from(await pass(chunk, connection), 'latin1');
      }
    });
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const warnings: string[] = [];
    const url = `redis://127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const watching = createLogins({ url, prefix: 'shop:', log: (text) => warnings.push(text) });
    return {
      warnings,
      /** Calls `end` once a new login is being watched, and resolves when `onEnd` has reported its end. */
      async reported(end: () => Promise<unknown>) {
        const ending = (user: string, secret: string) =>
          new Promise<void>((resolve) => watching.onEnd({ user, secret }, resolve));
        const ended = ending('ann', await logins.start('ann'));
        await ending('bob', 'x'.repeat(32));
        await end();
        await ended;
      },
      async [Symbol.asyncDispose]() {
        await watching.close();
        for (const socket of sockets) socket.destroy();
        relay.close();
      },
    };
  }

  it('replace a connection that has gone silent, and report the logout that it missed', async () => {
    let [last, silenced] = [0, 0];
    await using relay = await watchingThrough((chunk, connection) => {
      last = connection;
      return connection <= silenced ? '' : chunk;
    });
    await relay.reported(() => {
      silenced = last;
      return logins.endAll('ann');
    });
    assert.match(relay.warnings.join(), /no reply within/);
  });

  it('report a logout although every read takes longer than the first timeout', async () => {
    await using relay = await watchingThrough((chunk) => (/^:1\r\n/.test(chunk) ? sleep(1_200, chunk) : chunk));
    await relay.reported(() => logins.endAll('ann'));
    assert.match(relay.warnings.join(), /no reply within 1 s/);
  });

  it('report a logout with a node-redis that passes on no invalidations', async () => {
    // Such a release has not turned tracking on, so it gets -1 for CLIENT GETREDIR, which is the first integer.
    let isTold = false;
    await using relay = await watchingThrough((chunk) => {
      if (isTold || !chunk.startsWith(':0\r\n')) return chunk.replaceAll(/>2\r\n.*?login:\w{32}\r\n/gs, '');
      isTold = true;
      return chunk.replace(':0', ':-1');
    });
    await relay.reported(() => logins.endAll('ann'));
    assert.match(relay.warnings.join(), /5\.9/);
  });

  it('watch ten thousand logins on one connection, which closes with the last watch', async () => {
    const trackers = async () => String(await redis.client('LIST')).match(/ flags=\S*t/g)?.length ?? 0;
    const secrets = await Promise.all(Array.from({ length: 100 }, (_, user) => logins.start(user)));
    const calls = new Array<number>(secrets.length).fill(0);
    const stops = Array.from({ length: 10_000 }, (_, at) => {
      const user = at % secrets.length;
      return logins.onEnd({ user, secret: secrets[user] ?? '' }, () => calls.splice(user, 1, (calls[user] ?? 0) + 1));
    });
    await until('the connection is open', async () => (await trackers()) === 1);
    stops[7]?.();
    await logins.endAll(7);
    await until('the logout is reported', async () => calls[7] !== 0);
    assert.deepEqual([calls[7], calls.filter(Boolean).length, await trackers()], [99, 1, 1]);
    for (const stop of stops) stop();
    await until('the connection is closed', async () => (await trackers()) === 0);
  });
});
