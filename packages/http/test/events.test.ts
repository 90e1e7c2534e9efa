/** The stream of events over HTTP, through a whole node. */
import assert from 'node:assert/strict';
import { useHttpNode } from './http-node.ts';

interface Told {
  readonly id: string;
  readonly event?: string;
  readonly data?: { readonly type: string; readonly id: string; readonly next: string; readonly data?: unknown };
}

describe('events over HTTP', () => {
  const http = useHttpNode();

  /** Resolves when the response has begun. */
  async function open(path: string, headers: Record<string, string>): Promise<AsyncIterable<string>> {
    const { status, body } = await fetch(`http://${http.address}${path}`, { headers });
    assert.equal(status, 200);
    assert.ok(body);
    return body.pipeThrough(new TextDecoderStream());
  }

  /** What a stream tells, part by part, until the test has enough. */
  async function* parts(stream: AsyncIterable<string>, separator: string): AsyncGenerator<string> {
    let text = '';
    for await (const chunk of stream) {
      text += chunk;
      for (let end = text.indexOf(separator); end >= 0; end = text.indexOf(separator)) {
        yield text.slice(0, end);
        text = text.slice(end + separator.length);
      }
    }
  }

  /** As `EventSource` reads them. */
  async function* events(path: string, headers: Record<string, string> = {}): AsyncGenerator<Told> {
    for await (const part of parts(await open(path, { accept: 'text/event-stream', ...headers }), '\n\n')) {
      const fields = Object.fromEntries(part.split('\n').map((line) => line.split(/: (.*)/, 2)));
      yield { ...fields, ...(fields.data !== undefined && { data: JSON.parse(fields.data) }) };
    }
  }

  async function take(stream: AsyncGenerator<Told>): Promise<Told> {
    const { value } = await stream.next();
    return value ?? assert.fail('the stream has ended');
  }

  it('arrive in order, and resume after the last one delivered', async () => {
    const first = events('/v1/events?user=ann');
    // A resume cursor is sent even before the first event.
    const begun = await take(first);
    assert.equal(begun.data, undefined);
    await http.send('PUT /v1/sessions/e1?user=ann', { n: 1 });
    await http.send('PUT /v1/sessions/e2?user=bob', { n: 1 });
    await http.send('DELETE /v1/sessions/e1');
    const created = await take(first);
    assert.deepEqual([created.data?.type, created.data?.id, created.id], ['create', 'e1', created.data?.next]);
    await first.return(undefined);
    for (const resumed of [
      events(`/v1/events?user=ann&from=${begun.id}`, { 'last-event-id': created.id }),
      events(`/v1/events?user=ann&from=${created.id}`),
    ]) {
      await take(resumed);
      const { data } = await take(resumed);
      assert.deepEqual([data?.type, data?.id, data?.data], ['delete', 'e1', { n: 1 }]);
      await resumed.return(undefined);
    }
  });

  it('arrive as one JSON object per line on request', async () => {
    // The response begins at once, although there are no events.
    const lines = parts(await open('/v1/events?id=e3', { accept: 'application/x-ndjson' }), '\n');
    await http.send('PUT /v1/sessions/e3', {});
    assert.equal(JSON.parse((await lines.next()).value ?? '').id, 'e3');
    await lines.return(undefined);
  });

  it('that were discarded or never existed are refused with an error status', async () => {
    for (const [query, status] of [
      ['from=x', 400],
      ['fromRevision=0', 400],
      ['from=1.0&fromRevision=1', 400],
    ] as const) {
      assert.equal((await http.send(`GET /v1/events?${query}`)).status, status, query);
    }
  });

  it('are refused after a cursor that the cluster has not reached, but wait for such a revision', async () => {
    for (const [query, lastId, expected] of [
      ['from=900000.1', '', 410],
      ['from=900000.0', '', 410],
      ['', '900000.0', 410],
      ['', '899999.4294967295', 200],
      ['', '900000.1', 410],
      ['fromRevision=900000', '', 200],
      ['fromRevision=900000', '899999.4294967295', 200],
    ] as const) {
      const headers = { accept: 'text/event-stream', 'last-event-id': lastId };
      const { status, body } = await fetch(`http://${http.address}/v1/events?${query}`, { headers });
      await body?.cancel();
      assert.equal(status, expected, `${query} ${lastId}`);
    }
  });
});
