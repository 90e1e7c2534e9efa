import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { emptyDeletion } from '../../client/src/late-writes/fences.ts';
import { systemEnvironment } from '../../client/src/runtime/environment.ts';
import { nodeLogger } from '../src/node-log.ts';
import { FakeIo } from './fake-io.ts';
import { connectedIo } from './properties/commands.ts';

describe('the audit log of deletions', () => {
  let lines: string[] = [];
  const server = useRedisNode({
    token: randomBytes(32),
    auth: 'remote',
    http: { listen: '127.0.0.1:0' },
    log(_level, _message, fields) {
      if (fields?.audit === 'action')
        lines.push(`${fields.token} ${fields.action} ${fields.outcome === 'ok' ? fields.details : fields.outcome}`);
    },
  });
  const redis = server.connect({ db: 5 });
  const run = (line: string, stdinText?: string) =>
    Object.assign(connectedIo(), { stdinText }).run(`${line} --node ${server.node.address}`);
  const httpDelete = (path: string, headers = {}) =>
    fetch(`http://${server.node.http}/v1/sessions${path}`, { method: 'DELETE', headers });

  /** The lines that an action causes, while Ann has two sessions in database 0 and one in database 5. */
  async function linesOf(action: () => Promise<unknown>): Promise<string[]> {
    for (const id of ['secret:1', 'secret:2', '\u00105:secret:3'])
      await server.node.client().store(id, 'secret', { user: 'ann', tags: ['web'] });
    lines = [];
    await action();
    return lines;
  }

  it('has a line for a deletion by user on every route, with its token and count', async () => {
    const token = (await run('token create shop --role app --prefix secret:')).stdout.trim();
    const client = new Client({ nodes: server.node.address, token });
    const byUser = (details: string, name = 'local') => [`${name} delete-by-user user="ann" ${details}`];
    try {
      assert.deepEqual(await linesOf(() => client.deleteByUser('ann')), byUser('deleted=2', 'shop'));
      const filter = { user: 'ann', prefix: 'secret:1' };
      assert.deepEqual(await linesOf(() => client.deleteMatching(filter)), byUser('db=0 deleted=1', 'shop'));
      assert.deepEqual(await linesOf(() => client.execute(emptyDeletion(systemEnvironment()))), []);
      assert.deepEqual(await linesOf(() => client.delete('secret:1')), []);
    } finally {
      await client.close();
    }
    assert.deepEqual(await linesOf(() => redis.call('SESSION.DELUSER', 'ann')), byUser('db=5 deleted=1'));
    assert.deepEqual(await linesOf(() => redis.del('secret:3')), []);
    assert.deepEqual(await linesOf(() => httpDelete('?user=ann&allApplications')), byUser('deleted=3'));
    assert.deepEqual(await linesOf(() => httpDelete('?user=ann&tag=web&allApplications')), byUser('tag="web" total=3'));
    assert.deepEqual(
      await linesOf(() => httpDelete('?user=ann&tag=web&allApplications', { 'holdfast-tool': 'cron' })),
      ['local delete-matching deleted=3 tool="cron"', ...byUser('tag="web" total=3 tool="cron"')],
    );
    assert.deepEqual(await linesOf(() => run('delete --all --user ann')), byUser('deleted=3 tool="cli"'));
  });

  it("has lines for a tool's deletions by ID and by filter, without an ID or a prefix", async () => {
    const byId = (count: number, tool = 'cli') => [`local delete deleted=${count} tool="${tool}"`];
    assert.deepEqual(await linesOf(() => run('delete secret:1 secret:2 secret:9')), byId(2));
    assert.deepEqual(await linesOf(() => run('take secret:3 --db 5')), byId(1));
    assert.deepEqual(await linesOf(() => run('txn -f -', '{"then":[{"type":"delete","ids":["secret:1"]}]}')), byId(1));
    assert.deepEqual(await linesOf(() => run('delete --prefix secret:')), [
      'local delete-matching requested',
      'local delete-matching deleted=2 tool="cli"',
      'local delete-matching db=0 prefixLength=7 total=2 tool="cli"',
    ]);
    assert.deepEqual(await linesOf(() => httpDelete('/secret:1', { 'holdfast-tool': 'cron' })), byId(1, 'cron'));
    assert.deepEqual(await linesOf(() => httpDelete('/secret:1', { 'holdfast-tool': 'a" b' })), byId(1, 'other'));
    assert.deepEqual(await linesOf(() => httpDelete('/secret:1')), []);
  });

  it('ends a deletion by filter with its user, conditions and total', async () => {
    const lastOf = async (action: () => Promise<unknown>) => (await linesOf(action)).at(-1);
    const time = '2100-01-01T00:00:00.000Z';
    const client = server.node.client();
    assert.match(
      (await lastOf(() => client.deleteMatching({ user: 'ann' }, { except: (id) => id === 'secret:1' }))) ?? '',
      / delete-by-user user="ann" except=true total=2$/,
    );
    assert.equal(
      await lastOf(() => run('delete --all --user ann --tag app')),
      'local delete-by-user user="ann" tag="app" total=0 tool="cli"',
    );
    assert.equal(
      await lastOf(() => run(`delete --all --user ann --db 5 --created-before ${time}`)),
      `local delete-by-user user="ann" db=5 createdBefore="${time}" total=1 tool="cli"`,
    );
    assert.equal(
      await lastOf(() => httpDelete(`?db=all&prefix=secret:3&createdBefore=${time}`, { 'holdfast-tool': 'cron' })),
      `local delete-matching db=5 prefixLength=8 createdBefore="${time}" total=1 tool="cron"`,
    );
    assert.match(
      (await lastOf(() => client.deleteMatching({ user: 'ann', createdBefore: Number.MAX_SAFE_INTEGER }))) ?? '',
      / createdBefore=9007199254740991 total=3$/,
    );
  });

  it("does not blame the node for the caller's cancellation", async () => {
    const deletion = () =>
      server.node.client().deleteMatching({ user: 'ann', tag: 'web' }, { signal: AbortSignal.abort() });
    assert.match((await linesOf(() => assert.rejects(deletion))).join(), /ABORTED/);
  });

  it('refuses a report whose error is no code', async () => {
    const report = { type: 'deletion-report', filter: { user: 'ann' }, hasExceptions: false, deleted: 0 } as const;
    await assert.rejects(server.node.client().execute({ ...report, error: 'ok token=root' }), /not an error code/);
  });

  it('prints them at every log level, with a user as text', () => {
    for (const json of [false, true]) {
      const io = new FakeIo();
      const fields = { audit: 'action', token: 'local', action: 'delete-by-user', details: 'user="\u009b\u202e"' };
      nodeLogger(io, 'error', json)('info', 'audit', fields);
      assert.match(io.errors, /^[ -~]*\\u009b\\u202e[ -~]*\n$/);
    }
  });
});
