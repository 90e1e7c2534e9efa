// Tier: short
import assert from 'node:assert/strict';
import { type EventCursor, type EventPage, RequestError, type SessionEvent } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { Watches } from '../src/reads/watches.ts';
import { RecordingTarget } from './recording-target.ts';

describe('watches', () => {
  let clock: ManualClock;
  let target: RecordingTarget;
  let watches: Watches;
  let happened: SessionEvent[];
  let revision: number;
  let compacted: number;
  let reads: number;
  let turn: (() => void)[];

  beforeEach(() => {
    clock = new ManualClock();
    target = new RecordingTarget();
    happened = [];
    revision = 10;
    compacted = 0;
    reads = 0;
    turn = [];
    const machine = {
      get revision() {
        return revision;
      },
      events: (from: EventCursor, { id }: { id?: string }): EventPage => {
        reads += 1;
        if (from.revision <= compacted) throw new RequestError({ code: 'COMPACTED', revision: compacted + 1 });
        const events = happened.filter((event) => event.revision >= from.revision && (id ?? event.id) === event.id);
        return { events, next: { revision: Math.max(revision + 1, from.revision), order: 0 } };
      },
    };
    watches = new Watches({
      machine: () => machine as unknown as SessionMachine,
      clock,
      logTimeMs: () => 0,
      soon: (run) => turn.push(run),
    });
  });

  function watch(number: number, from: number | null, id?: string): void {
    const cursor = from === null ? null : { revision: from, order: 0 };
    const filter = id === undefined ? {} : { id };
    watches.submit({ type: 'watch', from: cursor, filter, waitMs: 1_000 }, target, number);
  }

  /** Something happened to a session; watchers hear of it when the turn ends. */
  function happen(id: string): void {
    revision += 1;
    happened.push({ type: 'create', id, revision, order: 0, timeMs: 1, metadata, data: null });
    watches.onApplied();
  }

  function endTurn(): void {
    for (let run = turn.shift(); run !== undefined; run = turn.shift()) run();
  }

  const told = (number: number) => {
    const page = target.responses.get(number) as EventPage | undefined;
    return page && [page.events.map(({ id }) => id).join(' '), page.next.revision];
  };

  it('begin after the last applied change', () => {
    watch(1, null);
    assert.deepEqual(told(1), ['', 11]);
  });

  it('return existing events at once', () => {
    happen('a');
    happen('b');
    watch(1, 11);
    assert.deepEqual(told(1), ['a b', 13]);
  });

  it('wait for the next event, and deliver those of one turn together', () => {
    watch(1, 11);
    watch(2, 11, 'c');
    happen('a');
    happen('b');
    assert.equal(told(1), undefined);
    endTurn();
    assert.deepEqual([told(1), told(2)], [['a b', 13], undefined]);
    happen('c');
    endTurn();
    assert.deepEqual(told(2), ['c', 14]);
  });

  it('continue from their cursor when the wait is over', async () => {
    watch(1, 11, 'c');
    happen('a');
    endTurn();
    await clock.pass(1_000);
    assert.deepEqual(told(1), ['', 12]);
    assert.equal(clock.pending, 0);
  });

  it('are not checked when no revision passed', () => {
    watch(1, 11);
    const before = reads;
    watches.onApplied();
    endTurn();
    assert.equal(reads, before);
  });

  it('fail if events were dropped before they were read', () => {
    compacted = 11;
    watch(1, 11);
    assert.deepEqual(target.failures.get(1), { code: 'COMPACTED', revision: 12 });
  });

  it('that wait are told when the state was replaced by a later one', () => {
    watch(1, 11);
    revision = 20;
    compacted = 20;
    watches.onApplied();
    endTurn();
    assert.deepEqual(target.failures.get(1), { code: 'COMPACTED', revision: 21 });
  });

  it('receive events that occur while others are being delivered', () => {
    const slow = { reply: () => void happen('late'), fail: () => assert.fail() };
    watches.submit({ type: 'watch', from: { revision: 11, order: 0 }, filter: { id: 'a' }, waitMs: 9 }, slow, 1);
    watch(2, 11, 'late');
    happen('a');
    endTurn();
    assert.deepEqual(told(2)?.[0], 'late');
  });

  it('get large events over several turns', async () => {
    happen('a');
    happened = happened.map((event) => ({ ...event, data: new Uint8Array(1_048_576) }));
    for (const number of [1, 2, 3, 4, 5]) watch(number, 11);
    assert.equal(reads, 2);
    await clock.pass(10);
    for (const number of [3, 4, 5]) assert.equal(told(number)?.[0], 'a');
  });

  it('end with the node, and leave no timer', () => {
    watch(1, 11);
    watches.stop();
    assert.equal(target.outcome(1), 'NOT_READY');
    assert.equal(clock.pending, 0);
    watch(2, 11);
    assert.equal(target.outcome(2), 'NOT_READY');
  });
});
