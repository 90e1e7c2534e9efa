/** Every operation on sessions by the real curl, with no more options than somebody would type. */
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { skip } from '../../../test-kit/src/skip.ts';
import { sessionRoutes } from '../src/sessions/routes.ts';
import { useHttpNode } from './http-node.ts';
import { startingNode } from './starting-node.ts';

describe('plain curl', () => {
  const http = useHttpNode();
  const requested = new Set<string>();

  function wordsOf(request: string): string[] {
    requested.add(request.replace(/\?.*/, '').replace(/(?<=sessions\/)\w+/, '{id}'));
    const [method = '', path] = request.split(' ');
    return ['--silent', '-X', method, `http://${http.address}${path}`];
  }

  async function curl(request: string, ...more: readonly string[]): Promise<ReturnType<typeof JSON.parse>> {
    const { stdout } = await promisify(execFile)('curl', [...wordsOf(request), ...more]);
    return JSON.parse(stdout);
  }

  async function firstLine(request: string): Promise<string> {
    const child = spawn('curl', [...wordsOf(request), '-N', '-H', 'Accept: application/x-ndjson']);
    const [line] = await once(createInterface({ input: child.stdout }), 'line');
    child.kill();
    return line;
  }

  it('does every operation on sessions, with conditions, pages and events', async function () {
    if (spawnSync('curl', ['--version']).status !== 0) skip(this, 'requires curl');
    const { revision } = (await curl('PUT /v1/sessions/s1?user=ann&ttlMs=60000', '-d', '{"visits":1}')).metadata;
    assert.deepEqual((await curl('GET /v1/sessions/s1')).data, { visits: 1 });
    assert.equal((await curl('GET /v1/sessions/s1/metadata')).metadata.user, 'ann');
    assert.deepEqual((await curl('GET /v1/sessions/s1/members')).items, [{ field: 'visits', value: 1 }]);
    const patch = ['-H', `If-Match: "${revision}"`, '-d', '{"set":{"theme":"dark"}}'];
    await curl('PATCH /v1/sessions/s1', ...patch);
    assert.equal((await curl('PATCH /v1/sessions/s1', ...patch)).error.code, 'CONFLICT');
    await curl('POST /v1/sessions/s1/save', '-d', `{"baseRevision":${revision},"set":{"cart":[]}}`);
    assert.equal((await curl('POST /v1/sessions/s1/increment', '-d', '{"field":"visits"}')).value, 2);
    assert.equal((await curl('POST /v1/sessions/s1/touch', '-d', '{"ttlMs":90000}')).metadata.ttlMs, 90_000);
    assert.equal((await curl('POST /v1/sessions/s1/persist')).metadata.expiresAt, null);
    await curl('POST /v1/sessions/s1/regenerate', '-d', '{"newId":"s2"}');
    assert.deepEqual((await curl('POST /v1/sessions/s2/take')).data, { visits: 2, theme: 'dark', cart: [] });

    const stores = ['a', 'b', 'c'].map((id) => ({ type: 'store', id, data: {}, user: 'bob' }));
    await curl('POST /v1/txn', '-d', `{"then":${JSON.stringify(stores)}}`);
    assert.equal((await curl('GET /v1/count?user=bob')).count, 3);
    const first = await curl('GET /v1/sessions?limit=2');
    const second = await curl(`GET /v1/sessions?limit=2&cursor=${first.cursor}`);
    assert.deepEqual([...first.items, ...second.items].map(({ id }) => id).sort(), ['a', 'b', 'c']);
    assert.equal((await curl('DELETE /v1/sessions/a')).deleted, 1);
    assert.equal((await curl('POST /v1/delete', '-d', '{"ids":["a","b"]}')).deleted, 1);
    const [{ name }] = (await curl('GET /v1/devices?user=bob')).items;
    assert.equal((await curl('DELETE /v1/sessions?user=bob')).deleted, 1);
    assert.equal((await curl(`DELETE /v1/devices?user=bob&device=${name}`)).deleted, 0);
    assert.equal((await curl('GET /v1/devices/history?user=bob')).items.length, 3);
    assert.equal((await curl('GET /v1/history?user=bob')).items.length, 3);
    assert.equal((await curl('POST /v1/cleanup')).error, undefined);
    assert.equal((await curl('GET /v1/stats')).totalSessions, 0);

    const { type, id } = JSON.parse(await firstLine(`GET /v1/events?fromRevision=${revision}`));
    assert.deepEqual([type, id], ['create', 's1']);
    assert.deepEqual(requested, new Set(sessionRoutes(startingNode).map(({ method, path }) => `${method} ${path}`)));
  });
});
