import assert from 'node:assert/strict';
import { HoldfastStore } from '@holdfast/express-session';
import session from 'express-session';
import { LocalCluster } from '../../../test-kit/src/local-cluster.ts';
import { races } from '../src/races.js';

/** Holds the save of the request that races the logout until that logout is done, however late it arrives. */
class OrderedMemoryStore extends session.MemoryStore {
  readonly #destroyed = new Set<string>();

  override set(id: string, data: session.SessionData, callback?: (error?: unknown) => void): void {
    if ('cart:tea' in data && !this.#destroyed.has(id)) setTimeout(() => this.set(id, data, callback), 10);
    else super.set(id, data, callback);
  }

  override destroy(id: string, callback?: (error?: unknown) => void): void {
    this.#destroyed.add(id);
    super.destroy(id, callback);
  }
}

describe('the races of the shop', () => {
  it('lose data with MemoryStore, but not with three nodes and the same code', async () => {
    const lost = await races(new OrderedMemoryStore());
    assert.match(lost.cart, /^(book|lamp) × 1$/);
    assert.equal(lost.afterLogout, 'You are ada.');
    await using cluster = await LocalCluster.start();
    const store = new HoldfastStore({ client: cluster.client() });
    assert.deepEqual(await races(store), { cart: 'book × 1, lamp × 1', afterLogout: 'You are logged out.' });
  });
});
