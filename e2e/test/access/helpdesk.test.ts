/**
 * A helpdesk's token against every route, operation and Redis command. The lists come from the product's own tables, so a
 * new one is covered. Every ID and value holds a mark that no request of the helpdesk contains.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { RequestService } from '../../../packages/frontend/src/index.ts';
import { type Failure, type RequestError, retryRules } from '../../../packages/protocol/src/index.ts';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { ProxyProcess } from '../../src/proxy-process.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';
import { sampleArguments, sampleRequests } from './samples.ts';

const MARK = 'c0ffee';
/** The mark as text, as a list's cursor would hold it, and as bytes in JSON. */
const marks = new RegExp([MARK, Buffer.from(MARK).toString('hex'), [...Buffer.from(MARK)].join()].join('|'), 'i');
/** A key whose name the helpdesk has guessed. */
const KNOWN = 'shop:known';
const secret = (): string => (MARK + randomBytes(16).toString('hex')).slice(0, 31);
const subcommands = `info everything|client list|client info|client tracking on bcast|client kill id 1|config get *|slowlog get -1
  |slowlog reset|memory usage ${KNOWN}|memory stats|object freq ${KNOWN}|cluster getkeysinslot 0 9|pubsub channels|keys *|scan 0
  |psubscribe *|script flush|session.list ann withvalues|session.deluser ann|multi\r\ndel ${KNOWN}\r\nexec|eval return(1) 0`;

interface Parameter {
  readonly name: string;
  readonly in: string;
}

describe("a helpdesk's token", () => {
  const cluster = new EmbeddedCluster();
  const holders: Record<string, TokenHolder> = {};
  let stored: string;

  /** All sessions and tokens. */
  async function state(): Promise<string> {
    const { native } = cluster.root;
    const { items } = await native.list({}, { limit: 100, withData: true });
    const sessions = items.map(({ id, metadata }) => `${id} ${metadata.revision} ${metadata.expiresAt}`).sort();
    const tables = ['list-tokens', 'list-policies', 'list-quotas'] as const;
    return JSON.stringify([sessions, await Promise.all(tables.map((type) => native.execute({ type })))]);
  }

  before(async () => {
    await cluster.start(3);
    holders.unscoped = await cluster.createToken('unscoped', { role: 'helpdesk' });
    holders.scoped = await cluster.createToken('scoped', { role: 'helpdesk', prefix: 'shop:' });
    const { native, redis } = cluster.root;
    const value = JSON.stringify({ agent: 'Firefox', address: '192.0.2.7', other: MARK });
    for (const start of ['shop:login:t', 'shop:login:d', 'blog:login:d'])
      await redis.call('SESSION.CREATE', start + secret(), 'ann', value, 'PX', 3_600_000);
    // The large one enters the slow log.
    for (const data of [{ agent: MARK }, MARK.repeat(100_000)])
      await native.store(`shop:${secret()}`, data, { user: 'ann', tags: [MARK] });
    await native.store(KNOWN, { field: MARK });
    // The history's row `user-removed` stands for a live session.
    const moved = `shop:${secret()}`;
    for (const user of ['ann', 'bob']) await native.store(moved, MARK, { user });
    assert.match(JSON.stringify(await native.execute({ type: 'slowlog', limit: 9, token: null, reset: false })), marks);
    stored = await state();
  });
  afterEach(async () => assert.equal(await state(), stored));
  after(() => cluster.stop());

  async function tryRedis(port: number, { redis: { options } }: TokenHolder): Promise<void> {
    const names = (await cluster.root.redis.call('command', 'list')) as string[];
    assert.ok(names.length > 100);
    const lines = names.flatMap((name) => {
      const args = sampleArguments(name);
      return [[name], [name, ...args], [name, ...args.map((arg, at) => (at === 0 ? KNOWN : arg))]].map((words) =>
        words.join(' '),
      );
    });
    lines.push(...subcommands.split(/\s*\|/));
    await inParallel(lines.length, 8, async (at) => {
      const line = lines[at] ?? '';
      const replies = await new Wire(port).end(`auth ${options.password}\r\n${line}\r\n`);
      assert.match(replies, /^\+OK\r\n./, line);
      assert.doesNotMatch(replies, marks, line);
      const access = commandOf(Buffer.from(line.split(/\s/)[0] ?? ''))?.access;
      if (access !== 'monitor') assert.match(replies, /^\+OK\r\n-/, line);
    });
  }

  for (const kind of ['unscoped', 'scoped']) {
    const holder = (): TokenHolder => holders[kind] ?? assert.fail();

    it(`learns and writes nothing by a native operation, ${kind}`, async () => {
      const slowlog = { type: 'slowlog', limit: 100, token: null, reset: false } as const;
      for (const sample of [...sampleRequests(), slowlog]) {
        const aimed = Object.entries({ id: KNOWN, ids: [KNOWN], user: 'ann', filter: { user: 'ann' } });
        for (const request of [
          sample,
          { ...sample, ...Object.fromEntries(aimed.filter(([name]) => name in sample)) },
        ]) {
          const result = await holder()
            .native.execute(request)
            .catch(({ failure }: RequestError) => failure);
          const text = JSON.stringify(result, (_, value) => (value instanceof Uint8Array ? [...value] : value));
          assert.doesNotMatch(text, marks, request.type);
        }
      }
    });

    it(`learns and writes nothing by a route, with any one of its parameters, ${kind}`, async () => {
      const { paths } = (await cluster.root.http('GET /v1/openapi.json')).json;
      const served = new Set<string>();
      const others = ['/', '/metrics', '/healthz', '/readyz', '/v1/nothing'].map((path) => [path, { get: {} }]);
      for (const [pattern, methods] of [...Object.entries(paths), ...others] as [string, object][]) {
        for (const [method, { parameters = [] }] of Object.entries(methods)) {
          const names = (parameters as Parameter[]).filter((each) => each.in === 'query').map(({ name }) => name);
          const base = names.includes('user') ? 'user=ann&' : '';
          const queries = names.flatMap((name) =>
            ['', '1', 'true', '7d', 'shop:', KNOWN].map((it) => `${base}${name}=${it}`),
          );
          for (const query of ['', base, ...queries]) {
            const [verb, path] = [method.toUpperCase(), `${pattern.replace('{id}', KNOWN)}?${query}`];
            // This stream does not end, and repeats `/v1/cluster`.
            if (pattern === '/v1/cluster/stream') continue;
            const { status, headers, bytes } = await holder().http(`${verb} ${path}`, verb === 'GET' ? undefined : {});
            assert.doesNotMatch(JSON.stringify(headers) + bytes, marks, `${verb} ${path}`);
            if (status === 200 && names.includes('user')) served.add(`${verb} ${pattern}`);
          }
        }
      }
      assert.deepEqual([...served], ['GET /v1/devices', 'GET /v1/devices/history']);
    });

    it(`cannot probe an ID by its prefix, ${kind}`, async () => {
      for (const route of ['GET /v1/devices?', 'GET /v1/devices/history?', 'DELETE /v1/devices?device=all&']) {
        const send = (query: string) => holder().http(`${route}user=ann&${query}`);
        for (const prefix of [`shop:${MARK[0]}`, 'shop:x', ''])
          assert.equal((await send(`prefix=${prefix}`)).status, 403);
        for (const application of [`shop:${MARK[0]}`, `shop:login:d${MARK[0]}`]) {
          const { items = [], deleted = 0 } = (await send(`application=${application}`)).json;
          assert.deepEqual([items, deleted], [[], 0]);
        }
      }
      assert.equal((await holder().http(`DELETE /v1/devices?user=ann&sessionId=${KNOWN}`)).status, 403);
    });

    it(`learns and writes nothing by a Redis command on a node or a proxy, ${kind}`, async () => {
      await tryRedis(holder().redis.options.port ?? assert.fail(), holder());
      await using proxy = await ProxyProcess.start(cluster.nodes.map(({ address }) => address));
      await tryRedis(proxy.port, holder());
    });
  }

  it('sees no ID in any error of the writes that are made on its behalf', async () => {
    const holder = holders.unscoped ?? assert.fail();
    const [{ name }] = (await holder.http('GET /v1/devices?user=ann&application=shop:')).json.items;
    const { prototype } = RequestService;
    const { submitWrite } = prototype;
    // The other failures describe the node or the cluster.
    const naming = ['VALIDATION', 'NOT_FOUND', 'CONFLICT', 'CORRUPT', 'INTERNAL', 'QUOTA_EXCEEDED', 'RESULT_DROPPED'];
    try {
      for (const code of Object.keys(retryRules)) {
        const problem = naming.includes(code) ? MARK : 'injected';
        const details = { id: MARK, problem, hint: problem, addresses: [], timeoutMs: 1, requestId: '' };
        prototype.submitWrite = (_principal, _identity, _command, _timeoutMs, target) =>
          target.fail(0, { ...details, code } as Failure);
        for (const device of [name, 'all']) {
          const { status, bytes } = await holder.http(`DELETE /v1/devices?user=ann&device=${device}&timeoutMs=200`);
          assert.ok(status >= 400, `${code}: ${bytes}`);
          assert.doesNotMatch(String(bytes), marks, code);
        }
      }
    } finally {
      prototype.submitWrite = submitWrite;
    }
  });
});
