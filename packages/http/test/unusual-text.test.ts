import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { useHttpNode } from './http-node.ts';

const long = 'k'.repeat(70);
const texts = [long, `\ufeff${long}`, '\ufeffk', 'a\0b', '__proto__', 'constructor', 'a+b %2F?#', '\u{1f600}\ufffd'];

describe('unusual text over HTTP', () => {
  const http = useHttpNode();

  it('names the same session in the path, the query and a body', async () => {
    for (const id of texts) await http.send(`PUT /v1/sessions/${encodeURIComponent(id)}`, [id]);
    for (const id of texts) {
      const { json } = await http.send(`GET /v1/sessions/-?id=${encodeURIComponent(id)}`);
      assert.deepEqual([json.id, json.data], [id, [id]]);
      assert.deepEqual((await http.send('POST /v1/delete', { ids: [id] })).json, { deleted: 1 });
      assert.equal((await http.send(`GET /v1/sessions/${encodeURIComponent(id)}`)).status, 404);
    }
  });

  it('is kept as a field name', async () => {
    for (const name of texts) {
      const fields = `{${JSON.stringify(name)}:{"polluted":1}}`;
      const writes = [
        ['PUT /v1/sessions/f', fields],
        ['PATCH /v1/sessions/f', `{"set":${fields}}`],
        ['POST /v1/txn', `{"then":[{"type":"patch","id":"f","set":${fields}}]}`],
      ] as const;
      for (const [what, body] of writes) {
        await http.send('PUT /v1/sessions/f', {});
        await http.send(what, body);
        assert.equal(JSON.stringify((await http.send('GET /v1/sessions/f')).json.data), fields, what);
      }
    }
    assert.equal('polluted' in {}, false);
  });

  it('is refused if it has no UTF-8 form', async () => {
    const requests = [
      ['GET /v1/sessions/%ED%A0%80'],
      ['GET /v1/sessions/-?id=%ED%A0%80'],
      ['POST /v1/delete', '{"ids":["\\ud800"]}'],
      ['PUT /v1/sessions/s', '{"\\udc00":1}'],
    ] as const;
    for (const [what, body] of requests) assert.equal((await http.send(what, body)).status, 400, what);
  });

  it('is refused in a URL unless it is percent-encoded', async () => {
    for (const target of ['/v1/sessions/é', '/v1/sessions/-?id=é']) {
      const socket = createConnection(Number(http.address.split(':')[1]), '127.0.0.1');
      socket.write(`PUT ${target} HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1\r\n\r\n1`);
      const reply = String(await once(socket, 'data'));
      socket.destroy();
      assert.match(reply, /^HTTP\/1.1 400 /, target);
    }
  });
});
