// Tier: short
import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { nodeLogger } from '../src/node-log.ts';
import { outputOf } from '../src/output-stream.ts';

describe("a node's log", () => {
  it('drops log lines while their reader is far behind, and then says how many', async () => {
    const lines: string[] = [];
    const stalled = new Writable({ write: (chunk, _encoding, done) => done(void lines.push(`${chunk}`)) });
    const stderr = outputOf(stalled as NodeJS.WriteStream);
    const log = nodeLogger({ stderr, nowMs: () => 0 }, 'info', false);
    stalled.cork();
    for (let i = 0; i < 100; i += 1) log('warn', 'x'.repeat(100_000));
    stalled.uncork();
    while (!lines.some((line) => line.includes('dropped'))) await stderr.caughtUp();
    log('warn', 'later');
    assert.match(lines.join(''), /^(.* x+\n){11}.* dropped .* count=89\n.* later\n$/);
  });
});
