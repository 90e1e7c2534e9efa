import assert from 'node:assert/strict';
import { type Overview, RequestError } from '@holdfast/protocol';
import type { HttpBackend } from '../src/backend.ts';
import { HttpListener } from '../src/http-listener.ts';
import { startingNode } from './starting-node.ts';

describe('the cluster over HTTP', () => {
  let isStarting = false;
  let polls = 0;
  let listener: HttpListener | undefined;
  const starting = () => new RequestError({ code: 'NOT_READY', problem: 'this node is starting' });

  const backend: HttpBackend = {
    ...startingNode,
    overview() {
      if (isStarting) throw starting();
      polls += 1;
      return { clusterId: 'c1', sessions: polls } as Overview;
    },
  };

  before(async () => {
    listener = await HttpListener.open({ listen: '127.0.0.1:0' }, backend);
  });

  after(() => listener?.close());

  beforeEach(() => {
    isStarting = false;
    polls = 0;
  });

  const send = (path: string, signal?: AbortSignal) =>
    fetch(`http://${listener?.address}${path}`, signal === undefined ? {} : { signal });

  /** The first events of a stream. */
  async function follow(count: number): Promise<string[]> {
    const gone = new AbortController();
    const { body, headers } = await send('/v1/cluster/stream', gone.signal);
    assert.equal(headers.get('content-type'), 'text/event-stream');
    let text = '';
    try {
      for await (const chunk of body ?? []) {
        text += Buffer.from(chunk).toString();
        if (text.split('\n\n').length > count) break;
      }
    } finally {
      gone.abort();
    }
    return text.split('\n\n').slice(0, count);
  }

  it('is one document', async () => {
    const response = await send('/v1/cluster');
    assert.deepEqual([response.status, await response.json()], [200, { clusterId: 'c1', sessions: 1 }]);
    isStarting = true;
    assert.equal((await send('/v1/cluster')).status, 503);
  });

  it('is a stream of documents, built once for all subscribers', async () => {
    const streams = await Promise.all([follow(2), follow(2), follow(2)]);
    // Each sees the cluster at once, and then together with the others.
    assert.equal(polls, 4);
    for (const [, second] of streams) assert.equal(second, 'data: {"clusterId":"c1","sessions":4}');
  });

  it('the stream waits for a node that starts', async () => {
    isStarting = true;
    assert.deepEqual(await follow(1), [': "this node is starting"']);
  });
});
