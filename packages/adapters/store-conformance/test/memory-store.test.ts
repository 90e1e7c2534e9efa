// Tier: short
/** The suite itself: express-session's own store conforms, but for what requests at the same time do to each other. */
import assert from 'node:assert/strict';
import session from 'express-session';
import { conformanceCases, largeStoreCases, outageCases, type Store } from '../src/index.ts';

describe('the conformance suite', () => {
  const memoryStore = () => new session.MemoryStore() as unknown as Store;

  for (const { level, name, run } of [...conformanceCases, ...largeStoreCases]) {
    if (level !== 'concurrent') it(`finds that MemoryStore ${name}`, () => run(memoryStore()));
  }

  it('finds that MemoryStore loses changes and brings sessions back', async () => {
    const failed: string[] = [];
    for (const { level, name, run } of conformanceCases) {
      if (level !== 'concurrent') continue;
      await run(memoryStore()).catch((error: unknown) => {
        assert.ok(error instanceof assert.AssertionError, String(error));
        failed.push(name);
      });
    }
    assert.deepEqual(failed, [
      'keeps what two requests changed in different fields',
      'keeps a field removed that another request did not change',
      'keeps what others saved between two saves of one request',
      'does not bring a destroyed session back when a request that still runs saves it',
      'does not mix a destroyed session into a later one of the same id',
    ]);
  });

  it('finds a store that clears only its first page', async () => {
    const store = memoryStore();
    store.clear = (done) =>
      store.all?.((_error, sessions) => {
        for (const id of Object.keys(sessions ?? {}).slice(0, 1_000)) store.destroy(id);
        done?.();
      });
    await assert.rejects(Promise.all(largeStoreCases.map(({ run }) => run(store))), /clear has left a session/);
  });

  it('finds a store that takes an outage for a missing session', async () => {
    const store = memoryStore();
    const begin = async (): Promise<void> => {
      store.set = (_id, _session, done) => done?.(new Error('down'));
      store.destroy = (_id, done) => done?.(new Error('down'));
      store.get = (_id, done) => done(null, null);
    };
    const runs = outageCases.map(({ run }) => run(store, { begin, end: async () => {} }));
    await assert.rejects(Promise.all(runs), /logged a user out/);
  });

  it('finds a store that returns errors', async () => {
    const store = memoryStore();
    store.get = (_id, callback) => callback(new Error('no'));
    const [first] = conformanceCases.filter(({ name }) => name.startsWith('answers nothing'));
    await assert.rejects(first?.run(store) ?? assert.fail());
  });
});
