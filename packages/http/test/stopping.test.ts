import assert from 'node:assert/strict';
import { useHttpNode } from './http-node.ts';

describe('a node that stops', () => {
  const http = useHttpNode();

  it('ends an event stream with the reason instead of dropping the connection', async () => {
    const response = await fetch(`http://${http.address}/v1/events`, { headers: { accept: 'application/x-ndjson' } });
    const [text] = await Promise.all([response.text(), http.node.stop()]);
    assert.equal(JSON.parse(text).error.code, 'NOT_READY');
  });
});
