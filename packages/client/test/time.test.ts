// Tier: short
/** Deadlines, where the time of the process is not that of the world. */
import assert from 'node:assert/strict';
import { clientOf, closeAll, startNode } from './fake-node.ts';

/** As with the fake timers of test frameworks: no timer of the process ever fires, and no clock goes on. */
async function withTimeStopped<T>(run: () => Promise<T>): Promise<T> {
  const names = [
    'setTimeout',
    'clearTimeout',
    'setInterval',
    'clearInterval',
    'setImmediate',
    'clearImmediate',
  ] as const;
  const real = names.map((name) => globalThis[name]);
  const { now } = performance;
  const { now: date } = Date;
  for (const name of names) Object.assign(globalThis, { [name]: () => ({ unref: () => {}, ref: () => {} }) });
  performance.now = () => 5;
  Date.now = () => 5;
  try {
    return await run();
  } finally {
    for (const [at, name] of names.entries()) Object.assign(globalThis, { [name]: real[at] });
    performance.now = now;
    Date.now = date;
  }
}

describe('deadlines under fake timers and a blocked event loop', () => {
  afterEach(closeAll);

  it('calls are answered, or end at their deadline, under fake timers, and all is well afterwards', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    await withTimeStopped(async () => {
      assert.equal((await client.get('a'))?.data, 'a');
      node.decide = () => 'silence';
      await assert.rejects(client.get('b', { timeoutMs: 100 }), { code: 'TIMEOUT' });
      node.decide = () => ({ answer: { count: 1 } });
    });
    assert.equal(await client.count(), 1);
    assert.equal(await clientOf([node]).count(), 1);
  });

  it('accepts a response that arrived while the process was busy, although the deadline has passed', async () => {
    const node = await startNode();
    const client = clientOf([node, '127.0.0.1:1']);
    await client.count();
    const response = client.count({}, { timeoutMs: 400 });
    await node.received(2);
    for (const end = performance.now() + 800; performance.now() < end;);
    assert.equal(await response, 7);
  });
});
