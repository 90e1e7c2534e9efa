import assert from 'node:assert/strict';
import type { Io } from '../src/io.ts';
import { nodeLogger } from '../src/node-log.ts';

describe('the log of a node', () => {
  it('includes the audited actions of tokens at every level', () => {
    const messages: string[] = [];
    const stderr = { write: (line: string) => messages.push(JSON.parse(line).message) };
    const log = nodeLogger({ stderr, nowMs: () => 0 } as unknown as Io, 'error', true);
    log('info', 'plain');
    for (const token of ['local', 'ops']) log('info', token, { audit: 'action', token });
    assert.deepEqual(messages, ['ops']);
  });
});
