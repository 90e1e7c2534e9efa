import assert from 'node:assert/strict';
import { deliver } from '../src/index.ts';

describe('callbacks', () => {
  it('a callback is called while the fake timers of a test framework let time stand still', async () => {
    const { setImmediate } = globalThis;
    Object.assign(globalThis, { setImmediate: () => undefined });
    try {
      const told = new Promise((resolve) => deliver(Promise.resolve('found'), (_error, value) => resolve(value)));
      assert.equal(await told, 'found');
    } finally {
      Object.assign(globalThis, { setImmediate });
    }
  });
});
