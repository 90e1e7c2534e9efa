/** The routes for a user's devices, as a helpdesk uses them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Requester } from '@holdfast/frontend';
import { formatToken, type TokenInfo, verifierOf } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { keysWithoutMarkers } from '../../../test-kit/src/without-markers.ts';
import { send } from './http-node.ts';

const recordKey = (start = 'shop:login:d'): string => start + randomBytes(16).toString('hex').slice(1);

describe("the routes for a user's devices", () => {
  const audited: string[] = [];
  const server = useRedisNode({
    http: { listen: '127.0.0.1:0' },
    log: (_level, _message, fields) =>
      void (fields?.audit === 'action' && audited.push(`${fields.token} ${fields.action} ${fields.details}`)),
  });
  const connections = { 0: server.connect(), 5: server.connect({ db: 5 }) };
  const tokens: Record<string, string> = {};

  before(async () => {
    const rights: Record<string, Partial<TokenInfo>> = {
      alice: {},
      shop5: { prefix: 'shop:', db: 5 },
      reader: { role: 'read' },
    };
    for (const [name, { role = 'helpdesk', prefix = null, db = null }] of Object.entries(rights)) {
      tokens[name] = formatToken(name, randomBytes(32));
      const command = { type: 'create-token', name, role, prefix, db, validMs: null } as const;
      await server.node.client().execute({ ...command, ...verifierOf(Buffer.from(tokens[name])) });
    }
  });
  beforeEach(async () => {
    await connections[0].flushall();
    audited.length = 0;
  });

  const as = (name: string, what: string) =>
    send(server.node.http ?? '', what, undefined, { authorization: `Bearer ${tokens[name]}` });
  const list = async (user: string, name = 'alice') => (await as(name, `GET /v1/devices?user=${user}`)).json.items;

  async function logIn(db: 0 | 5, user: string, device: string, key = recordKey()): Promise<string> {
    const value = JSON.stringify({ agent: device, address: '192.0.2.7' });
    await connections[db].call('SESSION.CREATE', key, user, value, 'PX', 600_000, 'DEVICE', device);
    return key;
  }

  for (const db of [0, 5] as const) {
    it(`end a device that was renamed, and the transition record, with a reason, in database ${db}`, async () => {
      const user = `ann${db}`;
      await logIn(db, user, 'old', recordKey('shop:login:t'));
      const other = await logIn(db, user, 'old', recordKey('blog:login:t'));
      const [phone, laptop] = [await logIn(db, user, 'phone'), await logIn(db, user, 'laptop')];
      const { name, kind, application, address, id } = (await list(user)).find(
        ({ device }: { device: string }) => device === 'phone',
      );
      assert.deepEqual([kind, application, address, id], ['device', 'shop:', '192.0.2.7', undefined]);
      await connections[db].call('SESSION.RENAME', phone, recordKey(), user);
      assert.deepEqual((await as('alice', `DELETE /v1/devices?user=bob&device=${name}`)).json, { deleted: 0 });
      const end = `DELETE /v1/devices?user=${user}&device=${name}&reason=ticket+4711`;
      assert.deepEqual((await as('alice', end)).json, { deleted: 1 });
      assert.deepEqual((await as('alice', end)).json, { deleted: 0 });
      assert.deepEqual(await keysWithoutMarkers(connections[db]), [other, laptop]);
      const [{ device, cause, by, reason }] = (
        await as('alice', `GET /v1/devices/history?user=${user}&application=shop:`)
      ).json.items;
      assert.deepEqual([device, cause, by, reason], ['phone', 'revoked-one', 'alice', 'ticket 4711']);
      assert.equal(audited.length, 2);
      for (const line of audited) assert.match(line, RegExp(`^alice delete-by-user user="${user}" db=${db} deleted=1`));
    });
  }

  it('end a device that is renamed between its lookup and its deletion', async () => {
    const key = await logIn(0, 'ann', 'thief');
    const [{ name }] = await list('ann');
    const { deleteMatching } = Requester.prototype;
    Requester.prototype.deleteMatching = async function (...args) {
      Requester.prototype.deleteMatching = deleteMatching;
      await connections[0].call('SESSION.RENAME', key, recordKey(), 'ann');
      return deleteMatching.apply(this, args);
    };
    assert.deepEqual((await as('alice', `DELETE /v1/devices?user=ann&device=${name}`)).json, { deleted: 1 });
    assert.equal((await keysWithoutMarkers(connections[0])).length, 0);
  });

  it('keep to a scope, and to one application', async () => {
    const spared = [await logIn(0, 'cy', 'a'), await logIn(5, 'cy', 'b', recordKey('blog:login:d'))];
    await logIn(5, 'cy', 'c');
    assert.deepEqual(
      (await list('cy', 'shop5')).map(({ device }: { device: string }) => device),
      ['c'],
    );
    for (const { name } of await list('cy')) await as('shop5', `DELETE /v1/devices?user=cy&device=${name}`);
    await logIn(5, 'cy', 'd');
    assert.equal((await as('shop5', 'DELETE /v1/devices?user=cy&device=all&reason=takeover')).json.deleted, 1);
    assert.deepEqual(
      [...(await keysWithoutMarkers(connections[0])), ...(await keysWithoutMarkers(connections[5]))],
      spared,
    );
    assert.equal(
      (await as('alice', 'DELETE /v1/devices?user=cy&device=all&application=blog:&reason=x')).json.deleted,
      1,
    );
    const reasons = async (name: string) =>
      (await as(name, 'GET /v1/devices/history?user=cy')).json.items.map(({ reason }: { reason: string }) => reason);
    assert.deepEqual(
      [await reasons('shop5'), await reasons('alice')],
      [
        ['takeover', null],
        ['x', 'takeover', null],
      ],
    );
    assert.equal((await keysWithoutMarkers(connections[0])).length, 1);
  });

  it('tell applications without a package apart, and show a helpdesk nothing of their keys', async () => {
    for (const id of ['blog:SECRET:a', 'wiki:SECRET:b']) await server.node.client().store(id, {}, { user: 'gus' });
    const refusal = await as('alice', 'DELETE /v1/devices?user=gus&device=all');
    const listed = await as('alice', 'GET /v1/devices?user=gus');
    assert.deepEqual([refusal.status, listed.json.applications.length], [400, 2]);
    assert.doesNotMatch(JSON.stringify([refusal.json, listed.json]), /SECRET/);
    assert.equal((await as('reader', 'GET /v1/devices?user=gus')).json.applications[0].prefix, 'blog:SECRET:');
    assert.equal((await as('alice', 'DELETE /v1/devices?user=gus&device=all&allApplications')).json.deleted, 2);
  });

  it('end the devices of several applications, tenants or databases only if asked to', async () => {
    await logIn(0, 'fay', 'a');
    await logIn(0, 'fay', 'b', recordKey('shop:@acme:login:d'));
    await logIn(5, 'fay', 'c');
    for (const within of ['', '&db=0', '&application=shop:']) {
      const { status, json } = await as('alice', `DELETE /v1/devices?user=fay&device=all${within}`);
      assert.deepEqual([status, json.error.code], [400, 'VALIDATION']);
      assert.match(json.error.message, /applications: "shop:" in database 0, /);
    }
    assert.equal((await as('alice', 'DELETE /v1/devices?user=fay&device=all&allApplications')).json.deleted, 3);
  });

  it('refuse a search outside the scope, which would otherwise seem to find the user logged out', async () => {
    for (const within of ['db=0', 'db=3', 'application=blog:', 'db=5&application=blog:']) {
      for (const route of ['GET /v1/devices?', 'GET /v1/devices/history?', 'DELETE /v1/devices?device=all&'])
        assert.equal((await as('shop5', `${route}user=cy&${within}`)).status, 403, route + within);
    }
  });

  it('give each of the sessions that began together and look alike its own name, which survives a new ID', async () => {
    const client = server.node.client();
    const ids = ['a', 'b', 'c', 'd', 'e'];
    await client.txn({ thenDo: ids.map((id) => ({ type: 'store' as const, id, data: 1, user: 'di' })) });
    const rows: { id: string; name: string }[] = await list('di', 'reader');
    assert.deepEqual([rows.map(({ id }) => id).sort(), new Set(rows.map(({ name }) => name)).size], [ids, ids.length]);
    assert.equal((await as('reader', 'DELETE /v1/devices?user=di&device=all')).status, 403);
    assert.equal((await send(server.node.http ?? '', 'DELETE /v1/devices?user=di&sessionId=a')).json.deleted, 1);
    const end = async (id: string) =>
      (await as('alice', `DELETE /v1/devices?user=di&device=${rows.find((row) => row.id === id)?.name}`)).json.deleted;
    assert.deepEqual([await end('a'), await end('b'), await end('b')], [0, 1, 0]);
    await client.regenerate('c', 'moved');
    assert.deepEqual([await end('d'), await end('c')], [1, 1]);
    assert.deepEqual(await connections[0].keys('*'), ['e']);
  });

  it("audit a scoped token's deletion with its database, although nothing matches", async () => {
    for (const within of ['', '&application=shop:'])
      await as('shop5', `DELETE /v1/devices?user=no&device=all${within}`);
    assert.deepEqual(audited, Array(2).fill('shop5 delete-by-user user="no" db=5 deleted=0 tool="devices"'));
  });

  it("spare a session whose ID begins with the ended device's", async () => {
    for (const id of ['s1', 's12']) await server.node.client().store(id, 1, { user: 'ed', tags: [`device:${id}`] });
    const { name } = (await list('ed')).find(({ device }: { device: string }) => device === 's1');
    assert.equal((await as('alice', `DELETE /v1/devices?user=ed&device=${name}`)).json.deleted, 1);
    assert.deepEqual(await keysWithoutMarkers(connections[0]), ['s12']);
  });

  it('name the mistake in a request, and end nothing', async () => {
    await logIn(0, 'ann', 'phone');
    const mistakes = [
      ['device=all', /user is missing/],
      ['user=&device=all', /the user is empty/],
      ['user=ann', /must name one device, or all/],
      ['user=ann&device=', /not a name from the list/],
      ['user=ann&device=undefined', /not a name from the list/],
      ['user=ann&device=all&db=16', /there is no database 16/],
      ['user=ann&device=all&reason=a%0Ab', /not printable/],
      [`user=ann&device=all&reason=${'x'.repeat(101)}`, /the reason has 101 bytes/],
    ] as const;
    for (const [query, message] of mistakes) {
      const { status, json } = await as('alice', `DELETE /v1/devices?${query}`);
      assert.equal(status, 400, query);
      assert.match(json.error.message, message);
    }
    const tooLong = await as('alice', `DELETE /v1/devices?user=ann&device=all&application=${'x'.repeat(3_000)}`);
    assert.equal(tooLong.json.error.code, 'TOO_LARGE');
    assert.equal((await keysWithoutMarkers(connections[0])).length, 1);
  });
});
