// Tier: short
/** Sessions over HTTP, through a whole node. */
import assert from 'node:assert/strict';
import { useHttpNode } from './http-node.ts';

describe('sessions over HTTP', () => {
  const http = useHttpNode();

  it('are stored with every option, and read as the command line prints them', async () => {
    const stored = await http.send(
      'PUT /v1/sessions/s1?ttlMs=60000&lifetimeMs=90000&user=ann&tag=web&tag=beta',
      '{"cart":["book"]}',
    );
    assert.equal(stored.status, 200);
    const { id, metadata } = stored.json;
    assert.equal(id, 's1');
    assert.deepEqual(
      [metadata.ttlMs, metadata.lifetimeMs, metadata.user, metadata.tags],
      [60_000, 90_000, 'ann', ['web', 'beta']],
    );
    const read = await http.send('GET /v1/sessions/s1');
    assert.deepEqual(read.json.data, { cart: ['book'] });
    assert.equal(read.headers.etag, `"${metadata.revision}"`);
    assert.equal(Date.parse(read.json.metadata.expiresAt) > Date.now(), true);
    const meta = await http.send('GET /v1/sessions/s1/metadata');
    assert.equal(meta.json.metadata.accessCount, 1);
    assert.equal('data' in meta.json, false);
    assert.equal((await http.send('GET /v1/sessions/s1?stale')).status, 200);
  });

  it('may have any id', async () => {
    const ids = ['a/b', 'with space', 'ключ', 'コ#?%', '100%', '-', '%2E', 'a+b'];
    for (const id of ids) {
      const path = `/v1/sessions/${encodeURIComponent(id)}`;
      assert.equal((await http.send(`PUT ${path}`, { id })).json.id, id);
      assert.deepEqual((await http.send(`GET ${path}`)).json.data, { id });
    }
    for (const id of ['.', '..', 'a/b']) {
      const path = `/v1/sessions/-?id=${encodeURIComponent(id)}`;
      assert.equal((await http.send(`PUT ${path}`, { id })).json.id, id);
      // As programs do: their URLs lose dots in the path.
      const read = await fetch(`http://${http.address}${path}`);
      assert.deepEqual(((await read.json()) as { data: unknown }).data, { id });
    }
    assert.equal((await http.send('GET /v1/sessions/s1?id=s2')).json.error.code, 'VALIDATION');
    assert.match((await http.send('GET /v1/sessions/a/b')).json.error.hint, /%2F/);
    assert.equal((await http.send('GET /v1/sessions/%ff')).status, 400);
    assert.equal((await http.send('GET /v1/sessions/-?id=%ff')).status, 400);
  });

  it('keep raw bytes unchanged', async () => {
    const bytes = Buffer.from([0, 255, 13, 10]);
    const type = 'application/octet-stream';
    await http.send('PUT /v1/sessions/bytes', bytes, { 'content-type': type });
    assert.deepEqual((await http.send('GET /v1/sessions/bytes')).json.data, { base64: bytes.toString('base64') });
    const raw = await http.send('GET /v1/sessions/bytes', undefined, { accept: type });
    assert.deepEqual([raw.headers['content-type'], raw.bytes], [type, bytes]);
  });

  it('are refused where they would come back changed, with the position', async () => {
    for (const [body, message] of [
      ['{"a":\n[1,}', /line 2, column 4/],
      ['{"user":{"id":9007199254740993}}', /9007199254740993 at \$\.user\.id/],
      ['{"a":"\\ud800"}', /surrogate/],
      ['hello', /line 1, column 1/],
      [Buffer.from('{"a":"\xff"}', 'latin1'), /UTF-8/],
      ['', /position 0/],
    ] as const) {
      const { status, json } = await http.send('PUT /v1/sessions/wrong', body);
      assert.deepEqual([status, json.error.code], [400, 'VALIDATION']);
      assert.match(json.error.message, message);
      assert.notEqual(json.error.hint, '');
    }
    assert.equal((await http.send('PUT /v1/sessions/wrong', 'x', { 'content-type': 'image/png' })).status, 415);
    assert.equal((await http.send('PUT /v1/sessions/wrong', '{}', { 'content-encoding': 'gzip' })).status, 415);
    assert.equal((await http.send('GET /v1/sessions/wrong')).json.error.code, 'NOT_FOUND');
  });

  it('are refused as too large without breaking the connection', async () => {
    const { status, json } = await http.send('PUT /v1/sessions/large', 'x'.repeat(25 * 1_048_576));
    assert.deepEqual([status, json.error.code], [413, 'TOO_LARGE']);
  });

  it('change only as conditions allow, by header with 412 and by query with 409', async () => {
    const path = '/v1/sessions/conditions';
    const made = await http.send(`PUT ${path}`, { n: 1 }, { 'if-none-match': '*' });
    const { etag = '' } = made.headers;
    assert.equal((await http.send(`PUT ${path}`, { n: 2 }, { 'if-none-match': '*' })).status, 412);
    assert.equal((await http.send(`PUT ${path}?ifAbsent=true`, { n: 2 })).status, 409);
    for (const read of [path, `${path}/metadata`]) {
      assert.equal((await http.send(`GET ${read}`, undefined, { 'if-none-match': etag })).status, 304);
    }
    const patched = await http.send(`PATCH ${path}`, { set: { n: 2 } }, { 'if-match': etag });
    assert.equal(patched.status, 200);
    for (const what of [`PUT ${path}`, `PATCH ${path}`, `DELETE ${path}`]) {
      const refused = await http.send(what, { set: { n: 3 } }, { 'if-match': etag });
      assert.deepEqual([refused.status, refused.json.error.code], [412, 'CONFLICT'], what);
    }
    assert.equal((await http.send(`POST ${path}/touch`, undefined, { 'if-match': etag })).status, 400);
    const gone = await http.send(`DELETE ${path}`, undefined, { 'if-match': patched.headers.etag ?? '' });
    assert.deepEqual(gone.json, { deleted: 1 });
    assert.deepEqual((await http.send(`DELETE ${path}`)).json, { deleted: 0 });
  });

  it('support every write to a single session', async () => {
    const path = '/v1/sessions/one';
    const { revision } = (await http.send(`PUT ${path}?ttlMs=60000`, { a: 1, b: 2 })).json.metadata;
    assert.equal((await http.send(`POST ${path}/touch`, { ttlMs: 30_000 })).json.metadata.ttlMs, 30_000);
    assert.equal((await http.send(`POST ${path}/touch`, { skipBelow: 0.5 })).json.metadata.ttlMs, 30_000);
    assert.equal((await http.send(`POST ${path}/persist`)).json.metadata.expiresAt, null);
    await http.send(`PATCH ${path}`, { set: { c: 3 }, unset: ['a'] });
    const saved = await http.send(`POST ${path}/save`, { baseRevision: revision, set: { c: 4 }, user: 'ann' });
    assert.deepEqual([saved.json.saved, saved.json.conflicts, saved.json.metadata.user], [true, 1, 'ann']);
    assert.equal((await http.send(`POST ${path}/increment`, { field: 'b', by: 0.5 })).json.value, 2.5);
    assert.equal((await http.send(`POST ${path}/regenerate`, { newId: 'other' })).json.id, 'other');
    assert.equal((await http.send(`POST ${path}/take`)).status, 404);
    assert.deepEqual((await http.send('POST /v1/sessions/other/take')).json.data, { b: 2.5, c: 4 });
    for (const action of ['touch', 'persist']) {
      assert.equal((await http.send(`POST ${path}/${action}`)).json.error.code, 'NOT_FOUND');
    }
    const dropped = await http.send(`POST ${path}/save`, { baseRevision: revision, set: { c: 4 } });
    assert.deepEqual(dropped.json, { id: 'one', saved: false, conflicts: 0, metadata: null });
  });

  it('are listed by pages, counted and deleted by filters', async () => {
    for (let i = 0; i < 5; i += 1) await http.send(`PUT /v1/sessions/page-${i}?user=${i < 3 ? 'bob' : 'eve'}`, { i });
    const first = (await http.send('GET /v1/sessions?prefix=page-&limit=3&withData')).json;
    const second = (await http.send(`GET /v1/sessions?prefix=page-&limit=3&withData&cursor=${first.cursor}`)).json;
    const items = [...first.items, ...second.items] as { id: string; data: { i: number } }[];
    assert.deepEqual([first.items.length, second.cursor], [3, null]);
    assert.deepEqual(
      items.map(({ id, data }) => `${id}=${data.i}`).sort(),
      [0, 1, 2, 3, 4].map((i) => `page-${i}=${i}`),
    );
    assert.deepEqual((await http.send('GET /v1/count?user=bob&createdAfter=2020-01-01')).json, { count: 3 });
    assert.deepEqual((await http.send('POST /v1/delete', { ids: ['page-0', 'nobody'] })).json, { deleted: 1 });
    assert.deepEqual((await http.send('DELETE /v1/sessions?user=bob')).json, { deleted: 2 });
    assert.deepEqual((await http.send('DELETE /v1/sessions?prefix=page-')).json, { deleted: 2 });
    for (const all of ['', '?prefix=', '?timeoutMs=1000', '?usr=bob']) {
      assert.equal((await http.send(`DELETE /v1/sessions${all}`)).status, 400, all);
    }
    const { totalSessions } = (await http.send('GET /v1/stats')).json;
    assert.equal(totalSessions, (await http.send('GET /v1/count')).json.count);
    assert.equal(typeof (await http.send('POST /v1/cleanup')).json.removed, 'number');
  });

  it('change together in a transaction', async () => {
    await http.send('PUT /v1/sessions/ann', { coins: 3 });
    const body = `{
      "guards": [{"type": "field", "id": "ann", "field": "coins", "value": 3}],
      "then": [
        {"type": "increment", "id": "ann", "field": "coins", "by": -1},
        {"type": "store", "id": "bob", "data": {"coins": 1}}
      ]
    }`;
    const { succeeded, results } = (await http.send('POST /v1/txn', body)).json;
    assert.deepEqual([succeeded, results[0].value, results[1].id], [true, 2, 'bob']);
    assert.equal((await http.send('POST /v1/txn', body)).json.succeeded, false);
    assert.match((await http.send('POST /v1/txn', { than: [] })).json.error.message, /"than"/);
  });

  it('are written once, however often a request ID is repeated', async () => {
    await http.send('PUT /v1/sessions/counter', { n: 0 });
    const own = `${'0c'.repeat(16)}:${Date.now()}`;
    const count = (requestId: string) =>
      http.send(`POST /v1/sessions/counter/increment?requestId=${requestId}`, { field: 'n' });
    const values = [];
    for (const number of [1, 1, 2, 1]) values.push((await count(`${own}:${number}`)).json.value);
    assert.deepEqual(values, [1, 1, 2, 1]);
    assert.deepEqual((await http.send('GET /v1/sessions/counter')).json.data, { n: 2 });
    // Too old: it may have been applied, and nobody knows any more.
    assert.equal((await count(`${'0d'.repeat(16)}:${Date.now() - 3_600_000}:1`)).json.error.code, 'CLIENT_EXPIRED');
    assert.equal((await http.send('GET /v1/sessions/counter?requestId=x')).status, 400);
  });

  it('are missing, not fenced, if their own ID looks like that of a fence', async () => {
    const id = `x#holdfast-fence=${'0'.repeat(32)}`;
    const touch = (name: string, query = '') =>
      http.send(`POST /v1/sessions/${encodeURIComponent(name)}/touch${query}`);
    assert.equal((await touch(id)).status, 404);
    const query = `?requestId=${'0e'.repeat(16)}:${Date.now()}:1`;
    assert.equal((await touch(id, query)).status, 404);
    assert.equal((await touch('x', query)).json.error.code, 'CLIENT_EXPIRED');
  });

  it('return errors for invalid requests', async () => {
    for (const [what, body, message] of [
      ['PUT /v1/sessions/s?ttl=30m', {}, /"ttl"/],
      ['PUT /v1/sessions/s?ttlMs=30m', {}, /ttlMs/],
      ['PUT /v1/sessions/s?user=a&user=b', {}, /2 times/],
      ['PUT /v1/sessions/s?whenFull=reject', {}, /userLimit/],
      ['PUT /v1/sessions/s?userLimitPrefix=s', {}, /userLimitPrefix requires userLimit/],
      ['PUT /v1/sessions/s?user=a&userLimit=1&userLimitPrefix=t', {}, /does not start with/],
      [
        'POST /v1/sessions/s/save',
        { baseRevision: 1, user: 'a', userLimit: { sessions: 1, whenFull: 'reject', prefix: 1 } },
        /prefix/,
      ],
      ['GET /v1/sessions/s?timeoutMs=0', undefined, /timeoutMs/],
      ['PATCH /v1/sessions/s', [], /not a JSON object/],
      ['POST /v1/sessions/s/increment', {}, /"field"/],
      ['POST /v1/sessions/s/increment', { field: 'n', by: '1' }, /not a number/],
      ['POST /v1/sessions/s/save', { baseRevision: 1, conflict: 'x' }, /conflict/],
    ] as const) {
      const { status, json } = await http.send(what, body);
      assert.deepEqual([status, json.error.code], [400, 'VALIDATION'], what);
      assert.match(json.error.message, message);
    }
    const { status, headers } = await http.send('POST /v1/sessions/s', {});
    assert.deepEqual([status, headers.allow], [405, 'GET, PUT, PATCH, DELETE']);
  });

  it("count toward a user's limit only within its prefix", async () => {
    await http.send('PUT /v1/sessions/blog:1?user=eve', {});
    for (const id of ['shop:1', 'shop:2'])
      await http.send(`PUT /v1/sessions/${id}?user=eve&userLimit=1&userLimitPrefix=shop:&whenFull=drop-oldest`, {});
    const { json } = await http.send('GET /v1/sessions?user=eve');
    assert.deepEqual(json.items.map(({ id }: { id: string }) => id).sort(), ['blog:1', 'shop:2']);
  });
});
