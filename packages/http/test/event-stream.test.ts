import assert from 'node:assert/strict';
import { retainedBytesPerCall } from '../../../test-kit/src/retained-bytes.ts';
import { HttpListener } from '../src/http-listener.ts';
import { eventStream } from '../src/sessions/events.ts';
import { send } from './http-node.ts';
import { startingNode } from './starting-node.ts';

describe('an event stream', () => {
  it('makes an EventSource reconnect while the node starts, but not after a permanent error', async () => {
    const listener = await HttpListener.open({ listen: '127.0.0.1:0' }, startingNode);
    assert.ok(listener);
    try {
      const get = (query: string, accept: string) =>
        send(listener.address, `GET /v1/events${query}`, undefined, { accept });
      const { status, headers, bytes } = await get('', 'text/event-stream');
      assert.deepEqual([status, headers['content-type']], [200, 'text/event-stream']);
      assert.match(String(bytes), /^retry: 1000\nevent: failed\ndata: .*NOT_READY.*\n\n$/);
      assert.equal((await get('?usr=ann', 'text/event-stream')).status, 400);
      assert.equal((await get('', 'application/x-ndjson')).status, 503);
    } finally {
      await listener.close();
    }
  });

  it('keeps nothing for a heartbeat', async () => {
    const never = new Promise<never>(() => {});
    const watch = { position: '1.0', next: () => never, return: () => never };
    const streams = Array.from({ length: 100 }, () => eventStream(watch, true, () => 0, 1));
    const beat = () => Promise.all(streams.map((stream) => stream.next()));
    const sizeBytes = (await retainedBytesPerCall(100, beat)) / streams.length;
    assert.ok(sizeBytes < 100, `${sizeBytes} bytes for each heartbeat`);
    // Using the streams here keeps them from being collected during the measurement.
    assert.equal((await beat())[0]?.value, ' ');
  });

  it('sends NDJSON heartbeats that leave every line a JSON document', async () => {
    let end = (): void => {};
    const ended = new Promise<IteratorReturnResult<undefined>>((resolve) => {
      end = () => resolve({ done: true, value: undefined });
    });
    const chunks: string[] = [];
    for await (const chunk of eventStream(
      { position: '1.0', next: () => ended, return: () => ended },
      true,
      () => 0,
      1,
    )) {
      assert.notEqual(chunk, '');
      if (chunks.push(chunk) === 3) end();
    }
    const [line = '', ...rest] = chunks.join('').split('\n');
    assert.deepEqual([JSON.parse(line).error.retryable, rest], [true, ['']]);
  });
});
