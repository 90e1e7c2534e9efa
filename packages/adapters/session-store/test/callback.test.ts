// Tier: short
import assert from 'node:assert/strict';
import { deliver, ignorable, makeSessionsIgnorable } from '../src/index.ts';

describe('callbacks', () => {
  it("are called while a test framework's fake timers stop time", async () => {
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

describe("a framework's session methods", () => {
  it('have their rejections handled only if they call a Holdfast store', () => {
    const handled: string[] = [];
    const promiseOf = (name: string) => Object.assign(Promise.resolve(), { catch: () => handled.push(name) });
    const useStore = () => void ignorable(Promise.resolve());
    const prototype = { own: () => useStore() ?? promiseOf('own'), other: () => promiseOf('other'), plain: useStore };
    for (const each of [prototype, prototype, null]) makeSessionsIgnorable(each, ['own', 'other', 'plain', 'absent']);
    for (const method of [prototype.own, prototype.other, prototype.plain]) void method();
    assert.deepEqual([handled, 'absent' in prototype], [['own'], false]);
    const ofClass = { value: prototype.own, configurable: true, enumerable: false, writable: true };
    assert.deepEqual(Object.getOwnPropertyDescriptor(prototype, 'own'), ofClass);
  });
});
