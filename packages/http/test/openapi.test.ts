/** The description of the API: whether it is one, and whether it is true. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import { generateApi } from 'swagger-typescript-api';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { useHttpNode } from './http-node.ts';

type Any = ReturnType<typeof JSON.parse>;

describe('the description of the API', () => {
  const http = useHttpNode();
  let document: Any;
  before(async () => {
    document = (await http.send('GET /v1/openapi.json')).json;
  });

  it('is valid OpenAPI 3.1, and names every operation and parameter', async () => {
    const { valid, errors } = await new Validator().validate(structuredClone(document));
    assert.ok(valid, JSON.stringify(errors));
    const operations = Object.values(document.paths).flatMap((path) => Object.values(path as object)) as Any[];
    assert.equal(new Set(operations.map(({ operationId }) => operationId)).size, operations.length);
    for (const { operationId, summary, parameters = [] } of operations) {
      assert.ok(summary, operationId);
      for (const { name, description } of parameters) assert.ok(description, `${operationId}: ${name}`);
    }
  });

  it('generates a client that performs every operation, with the described responses', async () => {
    await using scratch = await temporaryDirectory();
    const { files } = await generateApi({ spec: document, output: false, silent: true, httpClientType: 'fetch' });
    const path = join(scratch.path, 'client.mts');
    await writeFile(path, files[0]?.fileContent ?? '');
    const { Api } = (await import(path)) as Any;
    const requested = new Set<string>();
    const api = new Api({
      baseUrl: `http://${http.address}`,
      customFetch: (url: string, options: RequestInit) => respondsAsDescribed(url, options, requested),
    });
    await doEverything(api.v1);
    const described = Object.entries(document.paths as object).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method} ${path}`),
    );
    assert.deepEqual([...requested].sort(), described.sort());
  });

  /** Asks, and compares what comes with what the document says. */
  async function respondsAsDescribed(url: string, options: RequestInit, requested: Set<string>): Promise<Response> {
    const { pathname } = new URL(url);
    const path = Object.keys(document.paths).find((one) =>
      new RegExp(`^${one.replace('{id}', '[^/]+')}$`).test(pathname),
    );
    const method = (options.method ?? 'GET').toLowerCase();
    const operation = document.paths[path ?? ''][method];
    requested.add(`${method} ${path}`);
    const response = await fetch(url, options);
    const [type = ''] = (response.headers.get('content-type') ?? '').split(';');
    if (type === 'text/event-stream') return response;
    const { content } = response.ok ? operation.responses[200] : document.components.responses.Failed;
    const ajv = new Ajv2020({ strict: false });
    formats.default(ajv);
    const validate = ajv.compile({ components: document.components, ...content[type].schema });
    const reply = await response.clone().json();
    assert.ok(validate(reply), `${method} ${path}: ${JSON.stringify(validate.errors)} in ${JSON.stringify(reply)}`);
    return response;
  }
});

async function doEverything(api: Any): Promise<void> {
  const metadata = async (reply: Promise<Any>) => (await reply).data.metadata;
  const { revision } = await metadata(
    api.storeSession('s1', { visits: 1 }, { ttlMs: 60_000, user: 'ann', tag: ['web', 'beta'] }),
  );
  assert.deepEqual((await api.getSession('s1')).data.data, { visits: 1 });
  assert.deepEqual((await metadata(api.getMetadata('s1'))).tags, ['web', 'beta']);
  assert.deepEqual((await api.getMembers('s1')).data.items, [{ field: 'visits', value: 1 }]);
  await api.patchSession('s1', { set: { theme: 'dark' }, unset: ['draft'] }, { ifRevision: revision });
  await assert.rejects(api.patchSession('s1', { set: { theme: 'light' } }, { ifRevision: revision }), { status: 409 });
  await api.saveSession('s1', { baseRevision: revision, set: { cart: ['book'] } });
  assert.equal((await api.incrementField('s1', { field: 'visits' })).data.value, 2);
  assert.equal((await metadata(api.touchSession('s1', {}, { ttlMs: 90_000 }))).ttlMs, 90_000);
  assert.equal((await metadata(api.persistSession('s1'))).expiresAt, null);
  await api.regenerateSession('s1', { newId: '..' });
  assert.equal((await api.listSessions({ user: 'ann', withData: true })).data.items[0].data.theme, 'dark');
  assert.deepEqual((await api.takeSession('-', { id: '..' })).data.data, { visits: 2, theme: 'dark', cart: ['book'] });
  await assert.rejects(api.getSession('s1'), { status: 404 });
  const operations = ['a', 'b', 'c'].map((id) => ({ type: 'store', id, data: {}, user: 'bob' }));
  const then = [...operations, { type: 'increment', id: 'a', field: 'n' }, { type: 'delete', ids: ['c'] }];
  const { results } = (await api.runTransaction(Object.fromEntries([['then', then]]))).data;
  assert.equal(results.length, 5);
  assert.equal((await api.countSessions({ user: 'bob' })).data.count, 2);
  assert.equal((await api.listDevices({ user: 'bob' })).data.items.length, 2);
  assert.equal((await api.deleteSession('a')).data.deleted, 1);
  assert.equal((await api.deleteById({ ids: ['b', 'c'] })).data.deleted, 1);
  assert.equal((await api.deleteSessions({ user: 'bob' })).data.deleted, 0);
  assert.equal((await api.getHistory({ user: 'ann' })).data.enabled, true);
  assert.equal((await api.getHistory({ since: '1h' })).data.items[0].user, 'bob');
  assert.equal((await api.endDevices({ user: 'bob', device: 'all' })).data.deleted, 0);
  assert.equal((await api.getDeviceHistory({ user: 'bob' })).data.items.length, 3);
  await api.getStats();
  await api.storeSession('large', 'x'.repeat(300_000));
  assert.ok((await api.getSlowLog({ limit: 1 })).data.entries.length > 0);
  await api.cleanUp();
  await api.getOpenApi();
  assert.equal((await api.getCluster()).data.nodes.length, 1);
  const stop = new AbortController();
  const options = { signal: stop.signal, format: undefined };
  assert.equal((await api.watchSessions({ user: 'ann' }, options)).status, 200);
  assert.equal((await api.followCluster(options)).status, 200);
  stop.abort();
}
