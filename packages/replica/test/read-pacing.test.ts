// Tier: short
import assert from 'node:assert/strict';
import type { QueryView } from '@holdfast/protocol';
import type { SessionRecord } from '@holdfast/sessions';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { Driven, store } from '../../sessions/test/harness.ts';
import type { ReadCounter } from '../src/maintenance/read-counter.ts';
import { PageQueue } from '../src/reads/page-queue.ts';
import { ReadPacer } from '../src/reads/read-pacer.ts';
import type { WaitingRead } from '../src/reads/read-rounds.ts';
import { ViewReads } from '../src/reads/view-reads.ts';
import { RecordingTarget } from './recording-target.ts';

const MEBIBYTE = 1_048_576;

function readOf(target: RecordingTarget, number: number, deadlineMs = 1e9): WaitingRead {
  return { query: { type: 'stats' }, deadlineMs, target, number };
}

const leases = { isCurrent: () => assert.fail(), count: () => assert.fail(), askLeader: () => assert.fail() };

describe('the read pacer', () => {
  /** Sessions that are never cached, so that each lookup takes 8 ms. Returns the lookups of each turn. */
  function readAll(ids: readonly string[]): { readonly loads: number[]; readonly served: string[] } {
    let nowMs = 0;
    const timers: (() => void)[] = [];
    const after = (_: number, run: () => void) => {
      timers.push(run);
      return { cancel: () => {} };
    };
    const pacer = new ReadPacer({ monotonicMs: () => nowMs, wallMs: () => 0, after }, () => undefined);
    const read = readOf(new RecordingTarget(), 1);
    const served: string[] = [];
    const serve = (id: string): void => {
      const sizeBytes = id === 'small' ? 100 : MEBIBYTE;
      if (id !== 'small') nowMs += 8;
      if (pacer.mustWait(sizeBytes)) pacer.postpone(read, sizeBytes, () => lookUp(id), id);
      else {
        pacer.spend(sizeBytes);
        served.push(id);
      }
    };
    const lookUp = (id: string): void => {
      if (pacer.isBehind)
        pacer.lookUp(
          read,
          id,
          () => serve(id),
          () => lookUp(id),
        );
      else serve(id);
    };
    for (const id of ids) lookUp(id);
    const loads = [nowMs / 8];
    for (let timer = timers.shift(); timer !== undefined; timer = timers.shift()) {
      const beforeMs = nowMs;
      timer();
      loads.push((nowMs - beforeMs) / 8);
    }
    return { loads, served };
  }

  it('does not load one large session for each read that waits, and serves small ones at once', () => {
    const { loads, served } = readAll([...Array(300).fill('large'), 'small']);
    assert.deepEqual([Math.max(...loads), served.length, served.indexOf('small')], [5, 301, 4]);
  });

  it('loads only a few of many large sessions in one turn', () => {
    const { loads, served } = readAll(Array.from({ length: 300 }, (_, index) => `large:${index}`));
    assert.deepEqual([Math.max(...loads), new Set(served).size], [8, 300]);
  });
});

describe('views of single values', () => {
  it('wait for a later turn only if their own value is large, and count each read once', async () => {
    const node = await Driven.open();
    node.done(1, store('large', { data: new Uint8Array(MEBIBYTE) }));
    node.done(1, store('small'));
    const clock = new ManualClock();
    const [served, counted]: [string[], string[]] = [[], []];
    const accesses = { isFirstRead: () => false, count: ({ id }: SessionRecord) => counted.push(id) };
    const notReady = () => undefined;
    const ports = { clock, notReady, machine: () => node.machine, pacer: new ReadPacer(clock, notReady) };
    const views = new ViewReads({
      ...ports,
      leases,
      accesses: accesses as unknown as ReadCounter,
      announceStall: async () => {},
    });
    const history = { readBytes: undefined };
    for (const id of [...Array(10).fill('large'), 'small']) {
      const read = (view: QueryView) => ({ sizeBytes: view.readValue(id)?.length });
      const query = { type: 'view', stale: false, commands: 1, ids: [id], history, read } as const;
      const target = { reply: () => served.push(id), fail: () => assert.fail() };
      views.serve({ query, deadlineMs: 1e9, target, number: 0 }, query, 1);
    }
    assert.deepEqual(served, ['large', 'large', 'large', 'large', 'small']);
    await clock.pass(10);
    assert.deepEqual([served.length, counted], [11, served]);
  });
});

describe('a view for the single reads of several clients', () => {
  async function setUp() {
    const node = await Driven.open();
    for (const id of ['small', 'unread']) node.done(1, store(id));
    node.done(1, store('expiring', { ttlMs: 10 }));
    node.done(1, store('medium', { data: new Uint8Array(8_192) }));
    const [timers, counted]: [(() => void)[], string[]] = [[], []];
    const after = (_: number, run: () => void) => {
      timers.push(run);
      return { cancel: () => {} };
    };
    const clock = { nowMs: 0, monotonicMs: (): number => clock.nowMs, wallMs: () => 0, after };
    const accesses = {
      isFirstRead: ({ id }: SessionRecord) => id === 'unread',
      count: ({ id }: SessionRecord) => counted.push(id),
    } as unknown as ReadCounter;
    const notReady = () => undefined;
    const pacer = new ReadPacer(clock, notReady);
    const views = new ViewReads({
      leases,
      clock,
      notReady,
      machine: () => node.machine,
      pacer,
      accesses,
      announceStall: async () => {},
    });
    const responses: object[] = [];
    const serve = (hasPriority: boolean, read: (view: QueryView) => object): void => {
      const query = { type: 'view', stale: false, commands: 2, hasPriority, read } as const;
      const target = {
        reply: (_: number, __: string, response: object) => responses.push(response),
        fail: () => assert.fail(),
      };
      const waits = { forExpiry: () => assert.fail(), forCounts: () => assert.fail() };
      views.serve({ query, deadlineMs: 1e9, target, number: 0 }, query, node.machine.logTimeMs + 100, waits);
    };
    return { clock, timers, counted, pacer, responses, serve };
  }

  it('leaves out, uncounted, the sessions for which it would have to wait', async () => {
    const { counted, pacer, responses, serve } = await setUp();
    pacer.spend(4 * MEBIBYTE);
    const ids = ['small', 'missing', 'unread', 'expiring', 'medium'];
    serve(true, (view) => ids.filter((id) => view.tryReadValue(id, MEBIBYTE) !== undefined));
    assert.deepEqual([responses, counted], [[['small', 'missing']], ['small']]);
  });

  it('overtakes slow views without starving them', async () => {
    const { clock, timers, responses, serve } = await setUp();
    for (const name of ['script', 'script', 'script', 'batch', 'batch']) {
      serve(name === 'batch', () => {
        clock.nowMs += 20;
        return [name];
      });
    }
    while (timers.length > 0) timers.shift()?.();
    assert.deepEqual(responses.flat(), ['script', 'batch', 'script', 'batch', 'script']);
  });
});

describe('the page queue', () => {
  it('builds 16 pages at once, and refuses those whose deadline passes while they wait', async () => {
    const clock = new ManualClock();
    const target = new RecordingTarget();
    const queue = new PageQueue(clock, () => undefined);
    const running = new Map<number, () => void>();
    for (let number = 0; number < 20; number += 1) {
      const read = readOf(target, number, number === 16 ? 50 : 1e9);
      queue.add(read, () => new Promise((resolve) => running.set(number, resolve)));
    }
    assert.equal(running.size, 16);
    await clock.pass(100);
    running.get(0)?.();
    await settled();
    assert.deepEqual([[...running.keys()].slice(16), target.outcome(16)], [[17], 'OVERLOADED']);
  });
});
