/** Runs the commands of docs/operating/session-runbooks.md, as they are written. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { keysWithoutMarkers } from '../../test-kit/src/without-markers.ts';
import { ClusterProcess, command, type NodeProcess } from '../src/cluster-process.ts';
import { runProgram } from '../src/program.ts';
import { ProxyProcess } from '../src/proxy-process.ts';

const read = (page: string): string => readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8');
const blocks = new Map(
  [...read('operating/session-runbooks.md').matchAll(/```sh ([\w-]+)\n(.*?)```/gs)].map(([, name, code]) => [
    name,
    code,
  ]),
);

const recordKey = (): string => `shop:login:d${randomBytes(16).toString('hex').slice(1)}`;

describe("the runbooks for users' sessions", () => {
  let cluster: ClusterProcess;
  let node: NodeProcess;
  let proxy: ProxyProcess;
  let root: Client;

  before(async () => {
    cluster = await ClusterProcess.start(0);
    const tokenFile = join(cluster.directory, 'root');
    const secret = randomBytes(32).toString('hex');
    writeFileSync(tokenFile, secret, { mode: 0o600 });
    node = await cluster.add(['--token-file', tokenFile]);
    proxy = await ProxyProcess.start(cluster.addresses);
    root = new Client({ nodes: cluster.addresses, token: secret, timeoutMs: 60_000 });
    const token = await cluster.run('token', 'create', 'on-call', '--role', 'app', '--token-file', tokenFile);
    writeFileSync(join(cluster.directory, 'on-call'), token, { mode: 0o600 });
  });
  after(async () => {
    await root?.close();
    await proxy?.kill();
    await cluster?.[Symbol.asyncDispose]();
  });

  for (const db of [0, 5]) {
    describe(`in database ${db}`, () => {
      let redis: Redis;

      before(async () => {
        const scope = ['--prefix', 'shop:', '--db', `${db}`, '--token-file', join(cluster.directory, 'root')];
        const token = await cluster.run('token', 'create', `shop${db}`, '--role', 'app', ...scope);
        redis = new Redis(`redis://:${token.trim()}@${proxy.address}/${db}`).on('error', () => {});
        await root.execute({ type: 'set-policy', pattern: 'shop:sess:*', db, stayDeletedMs: 3_600_000 });
      });
      beforeEach(() => redis.flushall());
      after(() => redis?.disconnect());

      /** @param time replaces the time in the page's commands */
      async function run(
        name: string,
        time = '',
        tokenFile = 'on-call',
        exitCode = 0,
      ): Promise<{ stdout: string; stderr: string }> {
        const script = (blocks.get(name) ?? assert.fail(name))
          .replaceAll('--db 5', `--db ${db}`)
          .replace('--not-by shop', `--not-by shop${db}`)
          .replace('create alice', `create alice${db}`)
          .replaceAll('2026-11-23T12:00:00Z', time);
        const holdfast = `holdfast() { '${process.execPath}' '${command}' "$@" --timeout 1m; }`;
        const env = { ...process.env, HOLDFAST_NODE: node.address, HOLDFAST_TOKEN_FILE: tokenFile };
        const result = await runProgram(['sh', '-ec', `${holdfast}\n${script}`], { cwd: cluster.directory, env });
        assert.equal(result.code, exitCode, result.stderr);
        return result;
      }

      async function logIn(user: string | null, device = 'a phone', ...options: string[]): Promise<string> {
        if (device !== 'session' && user !== null) {
          const key = recordKey();
          await redis.call('SESSION.CREATE', key, user, '{}', 'PX', 600_000, 'DEVICE', device, ...options);
          return key;
        }
        const key = `shop:sess:${randomBytes(16).toString('hex')}`;
        await redis.set(key, 'data', 'EX', 600);
        if (user !== null) await redis.call('SESSION.SETUSER', key, user);
        return key;
      }

      /** A time between the writes before and after the call. */
      async function now(): Promise<string> {
        await sleep(100);
        const time = new Date().toISOString();
        await sleep(100);
        return time;
      }

      it('end a stolen account, including a running login and an idle imported session', async () => {
        await logIn(null);
        const usersAreSetSince = await now();
        const bystander = await logIn('43', 'session');
        await logIn('42', 'session');
        await logIn('42', 'Firefox on Windows');
        const { stdout, stderr } = await run('stolen', '', 'on-call', 10);
        assert.match(stdout, /device:Firefox on Windows.*\n2\n$/s);
        assert.match(stderr, /may still be logged in/);
        await logIn('42');
        assert.equal((await run('stolen-again')).stdout, '1\n');
        assert.equal((await run('stolen-idle', usersAreSetSince)).stdout, '1\n');
        assert.deepEqual(await keysWithoutMarkers(redis), [bystander]);
      });

      it('end the sessions from before a leak, count the remaining users, and spare the queue', async () => {
        await redis.rpush('shop:queue', 'job');
        const old = [await logIn('1', 'session'), await logIn(null)];
        const time = await now();
        const kept = ['shop:queue', await logIn('2', 'session'), await logIn('2'), await logIn('3', 'session')];
        await redis.set(old[0] ?? '', 'saved later', 'EX', 600);
        assert.equal((await run('leaked-sessions', time)).stdout, '2\n2\n');
        assert.deepEqual(await keysWithoutMarkers(redis), kept.sort());
        assert.equal((await run('users')).stdout, '2\n2\n');
      });

      it('explain a logout, and name the token that caused it, but no key', async () => {
        for (const device of ['old phone', 'laptop']) await logIn('42', device, 'LIMIT', '1', 'PREFIX', 'shop:login:d');
        assert.equal(await redis.call('SESSION.DELUSER', '42'), 1);
        const { stdout } = await run('history');
        assert.match(stdout, /^\S+\trevoked\tlaptop\t.*\n\S+\tuser-limit\told phone\t/);
        const line = new RegExp(`delete-by-user by shop${db} .* details=user="42" db=${db} deleted=1\n`);
        await until('the deletion is logged', async () => line.test(node.stderr), 20_000);
        writeFileSync(join(cluster.directory, 'node.log'), node.stderr);
        const audit = (await run('audit')).stdout;
        assert.match(audit, line);
        assert.doesNotMatch(audit + stdout, /shop:\w|[0-9a-f]{31}/);
      });

      it("spot a stolen cookie, let a helpdesk end that device, and list the operators' endings", async () => {
        const token = (await run('helpdesk', '', 'root')).stdout.trim();
        const user = `7${db}`;
        await redis.call('SESSION.END', await logIn(user, 'laptop'), 'REASON', 'logout');
        const key = await logIn('42', 'a phone', 'ADDRESS', '192.0.2.7');
        await redis.call('SESSION.CHECK', key, '42', 'ADDRESS', '198.51.100.9');
        const both = /198\.51\.100\.9.*192\.0\.2\.7/;
        await until('the second address is listed', async () => both.test((await run('addresses')).stdout), 30_000);

        await logIn(user, 'tablet');
        const devices = new URL(`v1/devices?user=${user}`, await node.httpOrigin());
        const headers = { authorization: `Bearer ${token}` };
        const { items } = (await (await fetch(devices, { headers })).json()) as { items: { name: string }[] };
        await fetch(`${devices}&device=${items[0]?.name}&reason=lost`, { method: 'DELETE', headers });
        // The cluster is younger than the week that the runbook asks for.
        const { stdout } = await run('operators', '', 'on-call', 10);
        const rows = stdout.split('\n').filter((row) => row.includes(`\t${user}\t`));
        assert.deepEqual(
          rows.map((row) => row.split('\t').slice(2, 6)),
          [['revoked-one', `alice${db}`, 'lost', 'tablet']],
        );
      });
    });
  }
});
