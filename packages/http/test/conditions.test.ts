// Tier: short
import assert from 'node:assert/strict';
import { useHttpNode } from './http-node.ts';

describe('conditional HTTP requests', () => {
  const http = useHttpNode();
  const path = '/v1/sessions/s';

  /** TAG stands for the current ETag. */
  const cases = [
    ['PUT', 'if-match', '*', 200, 412],
    ['PATCH', 'if-match', '*', 200, 412],
    ['DELETE', 'if-match', '*', 200, 412],
    ['PUT', 'if-match', '"9999", "a,b" ,TAG,', 200, 412],
    ['DELETE', 'if-match', '"9999", W/TAG', 200, 412],
    ['DELETE', 'if-match', '"9998", "9999"', 412, 412],
    ['PUT', 'if-match', '"other"', 412, 412],
    ['DELETE', 'if-match', '', 400, 400],
    ['PUT', 'if-match', 'TAG, *', 400, 400],
    ['PUT', 'if-none-match', '"9999", TAG', 412, 200],
    ['PUT', 'if-none-match', '"9999"', 200, 200],
    ['GET', 'if-match', '"9999"', 412, 404],
    ['GET', 'if-match', '"9999", TAG', 200, 404],
    ['GET', 'if-none-match', '*', 304, 404],
  ] as const;
  for (const [method, header, value, ifPresent, ifAbsent] of cases) {
    it(`${method} with ${header}: ${value} returns ${ifPresent}, and ${ifAbsent} without the session`, async () => {
      const { etag = '' } = (await http.send(`PUT ${path}`, {})).headers;
      const body = method.startsWith('P') ? { set: { n: 1 } } : undefined;
      const send = () => http.send(`${method} ${path}`, body, { [header]: value.replace('TAG', etag) });
      assert.equal((await send()).status, ifPresent);
      const isChanged = (await http.send(`GET ${path}`)).headers.etag !== etag;
      assert.equal(isChanged, method !== 'GET' && ifPresent === 200);
      await http.send(`DELETE ${path}`);
      assert.equal((await send()).status, ifAbsent);
    });
  }

  it('lets one of several concurrent writers pass a list, and all of them pass *', async () => {
    const { etag } = (await http.send(`PUT ${path}`, {})).headers;
    const race = async (value: string) => {
      const replies = await Promise.all(
        [1, 2, 3, 4].map((n) => http.send(`PUT ${path}`, { n }, { 'if-match': value })),
      );
      return replies.map(({ status }) => status).sort();
    };
    assert.deepEqual(await race(`"9999", ${etag}`), [200, 412, 412, 412]);
    assert.deepEqual(await race('*'), [200, 200, 200, 200]);
  });

  it('requires the condition in the query as well', async () => {
    await http.send(`PUT ${path}`, {});
    assert.equal((await http.send(`DELETE ${path}?ifRevision=9999`, undefined, { 'if-match': '*' })).status, 412);
  });

  it('deletes nothing for an empty or mistaken condition', async () => {
    await http.send(`PUT ${path}`, {});
    for (const rest of [
      '',
      '/',
      '?user=',
      '?prefix=',
      '?prefix=s&tag=',
      '?usr=a',
      '?createdAfter=',
      ...['1790000000', '20270105', '2027', '202701050529', '179000000000'].map((time) => `?createdAfter=${time}`),
      ...['20270103052901', '03012027052901', '17989553411234', '6m'].map((time) => `?createdBefore=${time}`),
      '?createdBefore=2099-01-01T00:00:00+01:00',
    ]) {
      assert.ok((await http.send(`DELETE /v1/sessions${rest}`)).status >= 400, rest);
    }
    assert.equal((await http.send(`GET ${path}`)).status, 200);
  });

  it('reads a time alike in every route', async () => {
    for (const start of ['sessions?createdAfter', 'count?createdBefore', 'history?since']) {
      const statusOf = async (time: string) => (await http.send(`GET /v1/${start}=${encodeURIComponent(time)}`)).status;
      const times = ['7', '1798955341', '20990101', '2026-11-23T07:20:00+0100', '2026-11-23 07:20:00.5+01'];
      assert.deepEqual(await Promise.all(times.map(statusOf)), [400, 400, 400, 200, 200], start);
    }
  });

  it('deletes by a time that means "always", or by a duration', async () => {
    for (const condition of [
      ...['0', '1', '1970-01-01', '5m'].map((time) => `createdAfter=${time}`),
      ...['9999999999999', '253402300799999', '9999-12-31', '2500-06-01'].map((time) => `createdBefore=${time}`),
    ]) {
      await http.send(`PUT ${path}`, {});
      assert.equal((await http.send(`DELETE /v1/sessions?${condition}`)).status, 200, condition);
      assert.equal((await http.send(`GET ${path}`)).status, 404, condition);
    }
  });
});
