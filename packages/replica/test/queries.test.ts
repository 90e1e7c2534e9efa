// Tier: short
import assert from 'node:assert/strict';
import { type Answers, isLinearizable, RequestError, type Session, type StateQuery } from '@holdfast/protocol';
import type { SessionMachine, SessionRecord } from '@holdfast/sessions';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import type { ReadCounter } from '../src/maintenance/read-counter.ts';
import type { CountedSession } from '../src/maintenance/read-counts.ts';
import type { Sweeper } from '../src/maintenance/sweeper.ts';
import { PageQueue } from '../src/reads/page-queue.ts';
import { Queries } from '../src/reads/queries.ts';
import { ReadPacer } from '../src/reads/read-pacer.ts';
import type { ViewReads } from '../src/reads/view-reads.ts';
import type { Watches } from '../src/reads/watches.ts';
import type { Backups } from '../src/state/backups.ts';
import type { SystemCommands } from '../src/writes/system-commands.ts';
import { bytes } from './messages.ts';
import { RecordingTarget } from './recording-target.ts';

function recordOf(expiresAt: number | null): SessionRecord {
  return {
    id: 's',
    shard: 0,
    data: bytes(3),
    sizeBytes: 3,
    createdAt: 1,
    lastAccessedAt: 2,
    expiresAt,
    ttlMs: null,
    accessCount: 4,
    lifetimeMs: null,
    createdRevision: 6,
    revision: 7,
    user: null,
    tags: [],
    idHash: 0,
    dataHash: 0,
    labelsHash: 0,
    fieldsHash: 0,
    collectionBytes: 0,
    fieldsRevision: 0,
    fields: [],
  };
}

describe('queries', () => {
  let record: SessionRecord | undefined;
  let logTimeMs: number;
  let clockMs: number;
  let target: RecordingTarget;
  let counted: string[];
  let seen: string[];
  let times: { resolve: () => void; reject: (error: Error) => void }[];
  let sweeps: number[];
  let sweep: () => Promise<number>;
  let remove: ((timeoutMs: number) => Promise<void>) | undefined;
  let isMassExpiry: boolean;
  let queries: Queries;

  beforeEach(() => {
    record = recordOf(null);
    logTimeMs = 100;
    clockMs = 100;
    target = new RecordingTarget();
    counted = [];
    seen = [];
    times = [];
    sweeps = [];
    isMassExpiry = false;
    sweep = async () => 0;
    const machine = {
      get: (id: string) => (id === 's' ? record : undefined),
      get logTimeMs() {
        return logTimeMs;
      },
      async list(_page: unknown, _nowMs: unknown, visit?: (id: string, head: unknown) => void) {
        const items = (record?.expiresAt ?? 0) > logTimeMs ? [{ metadata: record }] : [];
        for (const { metadata } of items) visit?.('a', metadata);
        return { items, cursor: null };
      },
      count: async ({ sizeBytesMin }: { sizeBytesMin?: number }) => (sizeBytesMin === undefined ? 3 : 2),
      stats: () => ({ totalSessions: 3, totalSizeBytes: 9, conflictsTotal: 2, shardDistribution: { 0: 3 } }),
    };
    const commands = {
      passTime: () => new Promise<void>((resolve, reject) => times.push({ resolve, reject })),
      run: async () => ({ removed: 0, removedSinceLastCleanup: 5 }),
    };
    remove = undefined;
    const sweeper = {
      get isAutomatic() {
        return remove !== undefined;
      },
      remove: (_ids: string[], timeoutMs: number) => remove?.(timeoutMs),
      catchUp: async (nowMs: number) => {
        sweeps.push(nowMs);
        return !isMassExpiry;
      },
      sweep: (nowMs: number) => {
        sweeps.push(nowMs);
        return sweep();
      },
    };
    const accesses = {
      count: ({ id, createdRevision }: CountedSession, nowMs: number) => {
        counted.push(`${id} ${createdRevision} ${nowMs}`);
        return accesses.pending();
      },
      see: ({ id, createdRevision }: CountedSession, nowMs: number) => {
        seen.push(`${id} ${createdRevision} ${nowMs}`);
        return accesses.pending();
      },
      isFirstRead: () => false,
      pending: () => ({ count: counted.length, lastAccessedAt: 50 }),
    };
    const backups = { read: async () => ({ chunk: null }) };
    const pageQueue = () => new PageQueue(new ManualClock(), () => undefined);
    queries = new Queries({
      leases: { count: () => assert.fail(), askLeader: () => assert.fail() },
      machine: () => machine as unknown as SessionMachine,
      sweeper: sweeper as unknown as Sweeper,
      commands: commands as unknown as SystemCommands,
      accesses: accesses as unknown as ReadCounter,
      watches: { submit: () => assert.fail() } as unknown as Watches,
      views: { serve: () => assert.fail() } as unknown as ViewReads,
      backups: backups as unknown as Backups,
      nowMs: () => clockMs,
      notReady: () => undefined,
      pacer: new ReadPacer(new ManualClock(), () => undefined),
      pages: { scans: pageQueue(), users: pageQueue() },
      engineStats: async () => ({ backend: 'memory' }),
      keys: () => assert.fail(),
    });
  });

  const get = (id = 's', stale = false): StateQuery => ({ type: 'get', id, stale });

  function serve(number: number, query: StateQuery, nowMs: number): void {
    queries.serve({ query, deadlineMs: 1e9, target, number }, nowMs);
  }

  it('return a session with the reads that are not in its record yet, and count this one', () => {
    serve(1, get(), 100);
    const { data, metadata } = target.responses.get(1) as Session;
    assert.deepEqual(data, bytes(3));
    assert.deepEqual([metadata.accessCount, metadata.lastAccessedAt, metadata.revision], [5, 50, 7]);
    assert.deepEqual(counted, ['s 6 100']);
  });

  it('tell whether a touch would move the expiry far enough; one that would not counts as an access', () => {
    const due = (ttlMs: number | null, skipBelow: number, nowMs: number): boolean => {
      const number = target.responses.size + 1;
      serve(number, { type: 'touch-due', id: 's', ttlMs, skipBelow }, nowMs);
      return (target.responses.get(number) as Answers['touch-due']).isDue;
    };
    record = { ...recordOf(1_100), ttlMs: 1_000 };
    assert.deepEqual(
      [due(null, 0.01, 109), due(null, 0.01, 110), due(1_000, 0.01, 109), due(1_001, 0.01, 100), due(null, 0, 100)],
      [false, true, false, true, true],
    );
    assert.deepEqual(seen, ['s 6 109', 's 6 109']);
    assert.deepEqual(counted, []);
    // The absolute limit is nearer: no touch moves the expiry.
    record = { ...recordOf(1_100), ttlMs: 1_000, lifetimeMs: 1_099 };
    assert.equal(due(null, 0.01, 900), false);
    record = recordOf(null);
    assert.deepEqual([due(null, 0.01, 900), due(5_000, 0.01, 900)], [false, true]);
  });

  it('tell the time of that access, even if the counter has no room for it', () => {
    record = { ...recordOf(1_100), ttlMs: 1_000 };
    serve(1, { type: 'touch-due', id: 's', ttlMs: null, skipBelow: 0.5 }, 400);
    assert.equal((target.responses.get(1) as Answers['touch-due']).metadata.lastAccessedAt, 400);
  });

  it('return nothing for an expired session', () => {
    record = { ...recordOf(100), ttlMs: 1_000 };
    serve(1, { type: 'touch-due', id: 's', ttlMs: null, skipBelow: 0.01 }, 100);
    assert.equal(target.outcome(1), 'NOT_FOUND');
  });

  it('count no read of the metadata', () => {
    serve(1, { type: 'meta', id: 's', stale: false }, 100);
    assert.equal(target.outcome(1), 'ok');
    assert.deepEqual(counted, []);
  });

  it('report a missing session', () => {
    serve(1, get('other'), 100);
    assert.deepEqual(target.failures.get(1), { code: 'NOT_FOUND', id: 'other' });
  });

  it('report a session as expired once log time has passed its expiry, swept or not', () => {
    record = recordOf(100);
    serve(1, get(), 100);
    assert.equal(target.outcome(1), 'NOT_FOUND');
    assert.deepEqual(times, []);
  });

  it('report an expired session as missing although its removal is refused', async () => {
    remove = () => Promise.reject(new RequestError({ code: 'OVERLOADED', problem: 'too many writes' }));
    record = recordOf(100);
    serve(1, get(), 100);
    await settled();
    record = recordOf(110);
    serve(2, get(), 110);
    await settled();
    assert.deepEqual([target.outcome(1), target.outcome(2), times.length], ['NOT_FOUND', 'open', 1]);
    logTimeMs = 110;
    times[0]?.resolve();
    await settled();
    assert.equal(target.outcome(2), 'NOT_FOUND');
  });

  it('do not hold a read that needs no commit behind one whose commit hangs', async () => {
    const timeout = new RequestError({ code: 'TIMEOUT', timeoutMs: 1_000 });
    remove = (timeoutMs) => (timeoutMs <= 1_000 ? Promise.reject(timeout) : new Promise(() => {}));
    record = recordOf(110);
    serve(1, get(), 110);
    record = recordOf(100);
    for (const number of [2, 3]) {
      serve(number, get(), 110);
      await settled();
      assert.deepEqual([target.outcome(1), target.outcome(number)], ['open', 'NOT_FOUND']);
    }
  });

  it('show a session to the last millisecond', () => {
    record = recordOf(101);
    serve(1, get(), 100);
    assert.equal(target.outcome(1), 'ok');
  });

  it('report a session that is due by the clock as expired only after log time has passed its expiry', async () => {
    record = recordOf(110);
    serve(1, get(), 110);
    await settled();
    assert.equal(target.outcome(1), 'open');
    logTimeMs = 112;
    times[0]?.resolve();
    await settled();
    assert.equal(target.outcome(1), 'NOT_FOUND');
  });

  it('share one entry for all such reads of a turn, and one more for those that come while it is in flight', async () => {
    record = recordOf(110);
    for (const number of [1, 2, 3]) serve(number, get(), 110);
    await settled();
    for (const number of [4, 5]) serve(number, get(), 111);
    await settled();
    assert.equal(times.length, 1);
    logTimeMs = 110;
    times[0]?.resolve();
    await settled();
    assert.deepEqual(
      [1, 2, 3, 4, 5].map((number) => target.outcome(number)),
      ['NOT_FOUND', 'NOT_FOUND', 'NOT_FOUND', 'open', 'open'],
    );
    assert.equal(times.length, 2);
    times[1]?.resolve();
    await settled();
    assert.equal(target.outcome(4), 'NOT_FOUND');
  });

  it('return a session that was extended before it expired', async () => {
    record = recordOf(110);
    serve(1, get(), 110);
    await settled();
    record = recordOf(500);
    logTimeMs = 112;
    times[0]?.resolve();
    await settled();
    assert.equal(target.outcome(1), 'ok');
  });

  it('return a session that has not expired by log time after all', async () => {
    record = recordOf(110);
    serve(1, get(), 110);
    await settled();
    logTimeMs = 108;
    times[0]?.resolve();
    await settled();
    assert.equal(target.outcome(1), 'ok');
  });

  it('never report an unknown outcome to a reader, which wrote nothing', async () => {
    record = recordOf(110);
    serve(1, get(), 110);
    await settled();
    times[0]?.reject(new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: '' }));
    sweep = () => Promise.reject(new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: '' }));
    serve(2, { type: 'stats' }, 110);
    await settled();
    assert.equal(target.outcome(1), 'TIMEOUT');
    assert.equal(target.outcome(2), 'TIMEOUT');
    // It goes on afterwards.
    serve(3, get(), 110);
    await settled();
    assert.equal(times.length, 2);
  });

  it('sweep what is due by the leader’s clock before they count', async () => {
    serve(1, { type: 'count', filter: {} }, 105);
    serve(2, { type: 'stats' }, 106);
    serve(3, { type: 'list', filter: {}, limit: 10, cursor: null }, 107);
    await settled();
    assert.deepEqual(sweeps, [105, 106]);
    assert.deepEqual(target.responses.get(1), { count: 3 });
    assert.deepEqual(target.responses.get(2), {
      totalSessions: 3,
      totalSizeBytes: 9,
      conflictsTotal: 2,
      shardDistribution: { 0: 3 },
      backendStats: { backend: 'memory' },
    });
    assert.deepEqual(target.responses.get(3), { items: [], cursor: null });
  });

  it('count by a scan during a mass expiry', async () => {
    isMassExpiry = true;
    serve(1, { type: 'count', filter: {} }, 105);
    await settled();
    assert.deepEqual(target.responses.get(1), { count: 2 });
  });

  it('omit an expired session from a list only after log time has passed its expiry', async () => {
    record = recordOf(110);
    const list: StateQuery = { type: 'list', filter: {}, limit: 10, cursor: null };
    serve(1, list, 109);
    serve(2, list, 110);
    await settled();
    assert.equal((target.responses.get(1) as Answers['list']).items.length, 1);
    assert.deepEqual([target.responses.has(2), times.length], [false, 1]);
    logTimeMs = 110;
    times[0]?.resolve();
    await settled();
    assert.deepEqual(target.responses.get(2), { items: [], cursor: null });
  });

  it('clean up, and report the removals of this run and since the last cleanup', async () => {
    sweep = async () => 2;
    serve(1, { type: 'cleanup' }, 105);
    await settled();
    assert.deepEqual(target.responses.get(1), { removed: 2, removedSinceLastCleanup: 5 });
  });

  it('let only a stale read hide a session by the node’s own clock', () => {
    record = recordOf(110);
    clockMs = 110;
    queries.serveLocally({ query: get('s', true), deadlineMs: 1e9, target, number: 1 });
    assert.equal(target.outcome(1), 'NOT_FOUND');
    clockMs = 109;
    queries.serveLocally({ query: get('s', true), deadlineMs: 1e9, target, number: 2 });
    assert.equal(target.outcome(2), 'ok');
  });

  it('need a read index unless they are stale or about the node itself', () => {
    assert.deepEqual(
      [get('s', true), { type: 'members' }, { type: 'status' }, { type: 'check' }].map((q) =>
        isLinearizable(q as StateQuery),
      ),
      [false, false, false, false],
    );
    const linearizable: StateQuery[] = [get(), { type: 'stats' }, { type: 'cleanup' }, { type: 'count', filter: {} }];
    assert.deepEqual(linearizable.map(isLinearizable), [true, true, true, true]);
  });

  it('refuse more than 16,384 that wait for time', async () => {
    record = recordOf(110);
    for (let number = 1; number <= 16_385; number += 1) serve(number, get(), 110);
    assert.equal(target.outcome(16_385), 'OVERLOADED');
    assert.equal(target.outcome(16_384), 'open');
  });
});
