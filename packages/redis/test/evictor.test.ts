// Tier: short
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Requester } from '@holdfast/frontend';
import type { RequestOf, SessionVisitor } from '@holdfast/protocol';
import { Evictor } from '../src/caches/evictor.ts';
import type { CacheSettings } from '../src/settings.ts';

const idBytes = 8;
const keyBytes = 100;
const hourMs = 3_600_000;

/** A cache of equally large keys that counts how many of them are scanned. */
class Cache {
  /** The last access by key. Keys ascend in the order of insertion. */
  readonly keys = new Map<string, number>();
  readonly evictor: Evictor;
  nowMs = 1_000 * hourMs;
  scanned = 0;
  hasPolicy = false;
  transactionsInFlightMax = 0;
  #transactionsInFlight = 0;
  #added = 0;

  constructor(settings: Omit<CacheSettings, 'database'>) {
    const { keys } = this;
    const sizeBytes = keyBytes - idBytes;
    const state = {
      totals: async () => new Map([[1, { count: keys.size, expiring: 0, sizeBytes: keys.size * keyBytes }]]),
      policyOf: () => (this.hasPolicy ? {} : undefined),
      visitIds: async (_prefix: string, _nowMs: number, visit: SessionVisitor) => {
        this.scanned += keys.size;
        for (const [id, lastAccessedAt] of keys) visit(id, sizeBytes, lastAccessedAt);
      },
    };
    const list = async ({ accessedBefore = 0 }, { cursor, limit }: RequestOf<'list'>) => {
      const page = [...keys].filter(([id]) => id > (cursor ?? '')).slice(0, limit);
      this.scanned += page.length;
      const items = page
        .filter(([, lastAccessedAt]) => lastAccessedAt < accessedBefore)
        .map(([id, lastAccessedAt]) => ({ id, metadata: { lastAccessedAt, sizeBytes, expiresAt: null } }));
      return { items, cursor: page.at(-1)?.[0] ?? null };
    };
    const execute = async (request: RequestOf<'delete-unchanged' | 'txn'>) => {
      if (request.type === 'txn') return this.#transact(request);
      const { sessions } = request;
      const deleted = sessions.slice(0, 200).filter(({ id }) => keys.delete(id)).length;
      return { deleted, left: Math.max(0, sessions.length - 200) };
    };
    const requester = { service: { state }, list, execute } as unknown as Requester;
    const node = { requester, nowMs: () => this.nowMs, isLeader: () => true, report: () => {} };
    this.evictor = new Evictor({ database: 1, ...settings }, node);
  }

  async #transact({ guards }: RequestOf<'txn'>): Promise<{ succeeded: boolean }> {
    this.#transactionsInFlight += 1;
    this.transactionsInFlightMax = Math.max(this.transactionsInFlightMax, this.#transactionsInFlight);
    await setImmediate();
    this.#transactionsInFlight -= 1;
    return { succeeded: guards.every((guard) => guard.type === 'revision' && this.keys.delete(guard.id)) };
  }

  add(count: number, ageMs = 0): void {
    for (let i = 0; i < count; i += 1) this.keys.set(`${this.#added++}`.padStart(idBytes, '0'), this.nowMs - ageMs);
  }

  async runFor(seconds: number, keysPerSecond = 0): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      this.add(keysPerSecond);
      this.nowMs += 1_000;
      await this.evictor.run();
    }
  }
}

describe('cache eviction', () => {
  it('scans nothing while the cache is within its limit', async () => {
    const cache = new Cache({ sizeBytesMax: 1_000 * keyBytes });
    await cache.runFor(100, 10);
    assert.deepEqual([cache.keys.size, cache.scanned], [1_000, 0]);
  });

  for (const capacity of [500, 5_000]) {
    it(`scans about 20 keys per eviction in a full cache of ${capacity}`, async () => {
      const cache = new Cache({ sizeBytesMax: capacity * keyBytes });
      cache.add(capacity);
      await cache.runFor(300, 10);
      assert.ok(cache.keys.size <= capacity && cache.keys.size >= 0.9 * capacity, `${cache.keys.size}`);
      assert.ok(cache.scanned <= 20 * (capacity + 3_000 - cache.keys.size), `${cache.scanned}`);
    });
  }

  it('evicts all older keys before any of a large group with the same age', async () => {
    const cache = new Cache({ sizeBytesMax: 1_000 * keyBytes });
    cache.add(2_000);
    cache.add(100, hourMs);
    await cache.evictor.run();
    assert.deepEqual([...cache.keys.values()], Array(900).fill(cache.nowMs));
  });

  it('deletes keys under a policy without waiting for each commit', async () => {
    const cache = new Cache({ sizeBytesMax: 1_000 * keyBytes });
    cache.hasPolicy = true;
    cache.add(2_000, hourMs);
    await cache.evictor.run();
    assert.equal(cache.keys.size, 900);
    assert.ok(cache.transactionsInFlightMax >= 100, `${cache.transactionsInFlightMax}`);
  });

  it('scans for idle keys once per hundredth of the idle timeout', async () => {
    const cache = new Cache({ sizeBytesMax: 1_000 * keyBytes, unusedMsMax: hourMs });
    cache.add(10, hourMs - 10_000);
    cache.add(10);
    await cache.runFor(36);
    assert.deepEqual([cache.keys.size, cache.scanned], [20, 20]);
    await cache.runFor(1);
    assert.deepEqual([cache.keys.size, cache.scanned], [10, 40]);
  });
});
