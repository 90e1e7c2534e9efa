/** Every role against every operation, route and command. The expected rights are stated here, apart from the tables. */
import assert from 'node:assert/strict';
import type { AccessLevel, Request, RequestError } from '../../../packages/protocol/src/index.ts';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { isThroughProxy } from '../../src/redis-route.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';
import { sampleArguments, sampleRequests } from './samples.ts';

const rightsOfRoles = {
  monitor: ['monitor'],
  helpdesk: ['monitor'],
  read: ['monitor', 'read'],
  app: ['monitor', 'read', 'write'],
  admin: ['monitor', 'read', 'write', 'admin'],
  root: ['monitor', 'read', 'write', 'admin'],
};

/** All others need admin access. */
const operationRights: Partial<Record<AccessLevel, string>> = {
  monitor:
    'status members overview stats check keys slowlog list-quotas list-policies time redis-status redis-read redis-call',
  read: 'get meta read-members list count history history-since watch redis-write redis-get redis-watch redis-changes redis-stream-update redis-stream-read',
  write:
    'store touch touch-due persist patch save increment regenerate take delete delete-by-user delete-unchanged deletion-report revoke-sessions revoke-keys set-user set-tags txn load-members cleanup redis-set redis-expire redis-flush redis-begin-flush redis-publish-batch',
};
const monitorRoutes = ['/v1/cluster', '/v1/cluster/stream', '/v1/stats', '/v1/slowlog', '/v1/openapi.json'];
const adminCommands = [
  'client kill id 999999',
  'config set timeout 0',
  'config resetstat',
  'slowlog reset',
  'script flush',
  'script kill',
  'function flush',
];

function rightOf(request: Request): string {
  if (request.type === 'keys' && request.rotate) return 'admin';
  if (request.type === 'slowlog' && request.reset) return 'admin';
  return Object.entries(operationRights).find(([, names]) => names.split(' ').includes(request.type))?.[0] ?? 'admin';
}

describe('roles', () => {
  const cluster = new EmbeddedCluster();
  let requests: readonly Request[];
  let routes: (readonly [method: string, path: string])[];
  let commands: string[];

  before(async () => {
    await cluster.start(1);
    requests = sampleRequests();
    const paths: Record<string, object> = (await cluster.root.http('GET /v1/openapi.json')).json.paths;
    routes = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => [method.toUpperCase(), path.replace('{id}', 'x')] as const),
    );
    commands = (await cluster.root.redis.call('command', 'list')) as string[];
    assert.ok(routes.length > 20 && commands.length > 100);
  });
  after(() => cluster.stop());

  async function refusalOf({ native }: TokenHolder, request: Request): Promise<string | undefined> {
    return native.execute(request).then(
      () => undefined,
      (error: RequestError) => (error.code === 'FORBIDDEN' ? error.message : undefined),
    );
  }

  /** On a connection of its own, since a command may change or close it. */
  async function replyTo({ redis: { options } }: TokenHolder, line: string): Promise<string> {
    const wire = new Wire(options.port!);
    const request = `auth ${options.password}\r\n${line}\r\n`;
    // A blocked client that closes its half gets no reply.
    const isBlocking = /^b(z|l|r)(pop|mpop|move)/.test(line);
    const replies = await (isBlocking ? wire.send(`${request}quit\r\n`, '\r\n+OK\r\n') : wire.end(request));
    assert.match(replies, /^\+OK\r\n./, line);
    return replies.slice('+OK\r\n'.length);
  }

  for (const [role, rights] of Object.entries(rightsOfRoles) as [keyof typeof rightsOfRoles, string[]][]) {
    describe(role, () => {
      let holder: TokenHolder;
      before(async () => {
        holder = role === 'root' ? cluster.root : await cluster.createToken(role, { role });
      });

      it('over the native protocol', async () => {
        for (const request of requests) {
          const right = rightOf(request);
          const refusal = `'${request.type}' needs ${right} access, but token ${role} has the role ${role}`;
          assert.equal(await refusalOf(holder, request), rights.includes(right) ? undefined : refusal);
        }
      });

      it('over HTTP', async () => {
        for (const [method, path] of [...routes, ['GET', '/'] as const]) {
          const right =
            method !== 'GET' ? 'write' : monitorRoutes.includes(path) || !path.startsWith('/v1/') ? 'monitor' : 'read';
          const status = await holder.httpStatus(method, path);
          assert.ok(
            (rights.includes(right) || (role === 'helpdesk' && path.startsWith('/v1/devices'))
              ? [200, 400, 404]
              : [403]
            ).includes(status),
            `${method} ${path}: ${status}`,
          );
        }
      });

      it('over the Redis protocol', async () => {
        const cases = [
          ...commands.map(
            (name) => [[name, ...sampleArguments(name)].join(' '), commandOf(Buffer.from(name))!.access] as const,
          ),
          ...adminCommands.map((line) => [line, 'admin'] as const),
        ];
        await Promise.all(
          cases.map(async ([line, right]) => {
            const missing = /^-NOPERM .* needs (\w+) access/.exec(await replyTo(holder, line))?.[1];
            assert.equal(missing, rights.includes(right) ? undefined : right, line);
          }),
        );
      });
    });
  }

  it('with a scope are refused every operation and command on other keys', async () => {
    const holder = await cluster.createToken('scoped', { role: 'app', prefix: 'scoped:' });
    const allowed: string[] = [];
    for (const request of requests) if ((await refusalOf(holder, request)) === undefined) allowed.push(request.type);
    assert.deepEqual(allowed.sort(), [
      'delete-by-user',
      'deletion-report',
      'keys',
      'members',
      'redis-call',
      'redis-changes',
      'redis-read',
      'redis-status',
      'redis-stream-read',
      'redis-stream-update',
      'redis-write',
      'revoke-keys',
      'revoke-sessions',
      'slowlog',
      'status',
      'time',
    ]);
    const onKeys = commands.filter((name) => commandOf(Buffer.from(name))?.kind === 'keys');
    for (const name of [
      ...onKeys,
      'session.create',
      'session.check',
      'session.end',
      'session.abandon',
      'session.rename',
      'session.setuser',
      'watch',
      'select',
      'publish',
      'subscribe',
      'spublish',
      'ssubscribe',
    ]) {
      assert.match(
        await replyTo(holder, [name, ...sampleArguments(name)].join(' ')),
        /^-NOPERM .* outside the scope/,
        name,
      );
    }
    for (const path of ['/v1/cluster', '/v1/cluster/stream', '/v1/stats', '/v1/sessions/x', '/v1/events?id=x']) {
      assert.equal(await holder.httpStatus('GET', path), 403, path);
    }
  });

  it('abort a transaction that contains a refused command', async () => {
    const holder = await cluster.createToken('aborted', { role: 'app', prefix: 'a:' });
    for (const refused of ['set b:1 x', 'config set timeout 0']) {
      assert.match(
        await replyTo(holder, `multi\r\nset a:1 x\r\n${refused}\r\nexec\r\nexists a:1`),
        /-NOPERM.*-EXECABORT.*:0\r\n$/s,
      );
    }
  });

  it('show a monitor no id, user or value', async () => {
    const monitor = await cluster.createToken('watcher', { role: 'monitor' });
    await cluster.root.native.store('canary-id', 'canary-value', { user: 'canary-user', tags: ['canary-tag'] });
    await cluster.root.redis.get('canary-id');
    const seen: unknown[] = [await replyTo(monitor, 'info everything\r\nclient list\r\nconfig get *')];
    for (const request of requests) seen.push(await monitor.native.execute(request).catch(String));
    for (const path of ['/', '/metrics', '/v1/cluster', '/v1/stats'])
      seen.push(String((await monitor.http(`GET ${path}`)).bytes));
    assert.doesNotMatch(JSON.stringify(seen), /canary/);
  });
});

describe('the audit log and token metrics', () => {
  const cluster = new EmbeddedCluster();
  before(() => cluster.start(1));
  after(() => cluster.stop());

  it('name the token and the address on every protocol, and no key', async () => {
    const shop = await cluster.createToken('shop', { role: 'app', prefix: 'shop:' });
    await assert.rejects(shop.native.get('secret-id'), { code: 'FORBIDDEN' });
    assert.equal((await shop.http('GET /v1/sessions/secret-id')).json.error.code, 'FORBIDDEN');
    await assert.rejects(shop.redis.get('secret-id'), /NOPERM/);
    await Promise.all([shop.native.get('shop:1'), shop.http('GET /v1/sessions/shop:1'), shop.redis.get('shop:1')]);
    await cluster.root.redis.flushall();

    // A client of another test, whose node has stopped, may reach this one if it has got the same port.
    const records = cluster.auditRecords.filter(({ token }) => token !== null);
    // A proxy logs an administrative command, and so does the node that executes it.
    const flushes = new Array(isThroughProxy ? 2 : 1).fill('root flushall');
    assert.deepEqual(
      records.map(({ audit, token, action }) => `${token} ${action ?? audit}`),
      ['root create-token', 'shop refusal', 'shop refusal', 'shop refusal', ...flushes],
    );
    assert.equal(records[0]?.details, 'name="shop" role="app" prefix="shop:"');
    for (const { address } of records) assert.match(String(address), /127\.0\.0\.1/);
    assert.doesNotMatch(JSON.stringify(records), /secret-id/);
    const metrics = String((await shop.http('GET /metrics')).bytes);
    const count = (outcome: string): number =>
      Number(
        new RegExp(`holdfast_token_requests_total{token="shop",outcome="${outcome}"} (\\d+)\n`).exec(metrics)?.[1],
      );
    // A node also counts the proxy's confirmations of the token, and never sees a command that the proxy refuses.
    if (isThroughProxy) assert.deepEqual([count('ok') >= 3, count('forbidden')], [true, 2]);
    else assert.deepEqual([count('ok'), count('forbidden')], [3, 3]);
  });
});
