// Tier: short
import assert from 'node:assert/strict';
import {
  cursorAfter,
  decodeArray,
  type EventCursor,
  encodeArray,
  isBefore,
  metadataPart,
  parts,
  RequestError,
  type SessionEvent,
} from '@holdfast/protocol';
import { BlockIo, keyOf, Pacer, Table } from '@holdfast/tables';
import fc from 'fast-check';
import { metadata as unowned } from '../../../test-kit/src/metadata.ts';
import { eventHeadsKey, eventKey, eventKinds } from '../src/engine/keys.ts';
import { loadEvents } from '../src/events/event-codec.ts';
import { EventLog } from '../src/events/event-log.ts';
import { itWithEvents } from './event-bounds.ts';
import { TinyEngine } from './tiny-engine.ts';

const bounds = { eventsMax: 40, dataBytesMax: 20_000, touchesMax: 10 };

/** Loads the rows that `beginWrite` produced. */
function loadRows(rows: TinyEngine): ReturnType<typeof loadEvents> {
  const table = new Table(new BlockIo(new TinyEngine()), { partitions: 1 }, 0);
  for (const key of rows.keys) table.set(keyOf(key), rows.get(key));
  return loadEvents(table.openView(), new Pacer(async () => {}));
}

/** What the log must tell: its events as objects in arrays. */
class Model {
  revision = 0;
  changes: SessionEvent[] = [];
  touches: SessionEvent[] = [];
  changesFrom: EventCursor = { revision: 1, order: 0 };
  touchesFrom: EventCursor = { revision: 1, order: 0 };

  copy(): Model {
    return Object.assign(new Model(), this, { changes: [...this.changes], touches: [...this.touches] });
  }

  change(event: SessionEvent): void {
    this.changes.push(event);
    let mayPushOut = Math.max(4_096, 2 * dataBytes(event));
    for (;;) {
      const [oldest] = this.changes;
      if (oldest === undefined) return;
      const kept = this.changes.reduce((sum, each) => sum + dataBytes(each), 0);
      const isOverData = kept > bounds.dataBytesMax && mayPushOut > 0 && oldest.revision < event.revision;
      if (this.changes.length <= bounds.eventsMax && !isOverData) return;
      mayPushOut -= dataBytes(oldest);
      this.changesFrom = cursorAfter(oldest);
      this.changes.shift();
    }
  }

  touch(event: SessionEvent): void {
    this.touches.push(event);
    if (this.touches.length <= bounds.touchesMax) return;
    const oldest = this.touches.shift();
    if (oldest !== undefined) this.touchesFrom = cursorAfter(oldest);
  }

  restart(): void {
    const start = { revision: this.revision + 1, order: 0 };
    Object.assign(this, { changes: [], touches: [], changesFrom: start, touchesFrom: start });
  }
}

function dataBytes({ data }: SessionEvent): number {
  return data?.length ?? 0;
}

const count = fc.nat(1_000_000);
const time = fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER });
const text = fc.oneof(
  fc.constantFrom('a', 'ab', 'b', 'é'),
  fc.string({ unit: 'binary', minLength: 1, maxLength: 300 }),
);
const size = fc.oneof(fc.nat(50), fc.constantFrom(255, 256, 5_000, 70_000));

const plain = { noNullPrototype: true };

const event = fc.record({
  type: fc.constantFrom('create', 'update', 'delete', 'expire', 'touch'),
  id: text,
  timeMs: time,
  /** Of the same command as the one before. */
  isSame: fc.boolean(),
  data: size.map((bytes) => new Uint8Array(bytes).fill(bytes)),
  metadata: fc.record(
    {
      createdAt: time,
      lastAccessedAt: time,
      expiresAt: fc.option(time),
      ttlMs: fc.option(count),
      lifetimeMs: fc.option(count),
      sizeBytes: count,
      accessCount: count,
      revision: time,
      user: fc.option(text),
      tags: fc.array(text, { maxLength: 17 }),
    },
    plain,
  ),
});

const step = fc.oneof(
  { weight: 8, arbitrary: fc.array(event, { minLength: 1, maxLength: 30 }) },
  { weight: 4, arbitrary: fc.constant('flush' as const) },
  { weight: 1, arbitrary: fc.constantFrom('reopen', 'restart') },
);

/** A log beside its model, with an engine. */
class Pair {
  readonly engine = new TinyEngine();
  log = new EventLog(0, undefined);
  model = new Model();
  stored: Model | undefined;

  add(events: readonly (typeof event extends fc.Arbitrary<infer E> ? E : never)[]): void {
    for (const { type, id, timeMs, isSame, data, metadata } of events) {
      const { model, log } = this;
      const last = [...model.changes.slice(-1), ...model.touches.slice(-1)].sort((a, b) =>
        isBefore(a, b) ? 1 : -1,
      )[0];
      const isNext = !isSame || last === undefined || last.revision !== model.revision;
      if (isNext) model.revision += 1;
      const position = { revision: model.revision, order: isNext ? 0 : last.order + 1 };
      if (type === 'touch') {
        log.changed(type, id, position.revision, timeMs, metadata, null);
        model.touch({ ...position, type, id, timeMs, metadata, data: null });
        continue;
      }
      const hasData = type === 'delete' || type === 'expire';
      // The memory is used again for something else.
      const lent = data.slice();
      log.changed(type, id, position.revision, timeMs, metadata, hasData ? lent : null);
      lent.fill(99);
      model.change({ ...position, type, id, timeMs, metadata, data: hasData ? data : null });
    }
  }

  /** Events come while the engine writes. */
  async flush(meanwhile: Parameters<Pair['add']>[0]): Promise<void> {
    const stored = this.model.copy();
    const writes = this.log.beginWrite();
    // Behind what one command did: a flush is never in the middle of one.
    this.add(meanwhile.map((event, i) => (i === 0 ? { ...event, isSame: false } : event)));
    await this.engine.write(writes);
    this.stored = stored;
  }

  async reopen(): Promise<void> {
    if (this.stored === undefined) return;
    this.model = this.stored.copy();
    this.log = new EventLog(this.model.revision, await loadRows(this.engine));
    // An entry is applied wholly: what comes next is of a later revision.
    this.model.revision += 1;
  }

  /** All that there is from a position on, page after page. */
  readAll(
    from: EventCursor,
    filter: object,
    page: { readonly events: number; readonly bytes: number },
  ): SessionEvent[] {
    const all: SessionEvent[] = [];
    for (let position = from; position.revision <= this.model.revision;) {
      const { events, next } = this.log.read(position, filter, page, this.model.revision);
      assert.ok(events.length <= page.events && isBefore(position, next));
      all.push(...events);
      position = next;
    }
    return all;
  }
}

describe('the event log', () => {
  itWithEvents(bounds)(
    'tells what a list of objects would, whatever is written, is dropped or starts again',
    async () => {
      const reading = fc.record({
        events: fc.integer({ min: 1, max: 50 }),
        bytes: fc.constantFrom(1, 2_000, 1e9),
        filter: fc.constantFrom<object>(
          {},
          { touches: true },
          { id: 'a' },
          { prefix: 'a', touches: true },
          { user: 'é' },
        ),
      });
      const property = fc.asyncProperty(fc.array(fc.tuple(step, reading), { maxLength: 30 }), async (steps) => {
        const pair = new Pair();
        for (const [step, { filter, ...page }] of steps) {
          if (step === 'reopen') await pair.reopen();
          else if (step === 'restart') {
            pair.log.restart(pair.model.revision);
            pair.model.restart();
          } else if (typeof step === 'string') await pair.flush([]);
          else if (step.length % 3 === 0) await pair.flush(step);
          else pair.add(step);
          check(pair, filter, page);
        }
      });
      await fc.assert(property, { numRuns: 300 });
    },
  );

  const labels = { user: 'ü', tags: ['t'] };
  const metadata = { ...unowned, ...labels, createdAt: 1_700_000_000_000, ttlMs: 300, sizeBytes: 70_000, revision: 1 };

  it('is stored in the engine as msgpack arrays of up to 128 events', () => {
    const log = new EventLog(0, undefined);
    for (let i = 1; i <= 130; i++) log.changed('delete', `s${i}`, i, 5, metadata, Uint8Array.of(i));
    const pages = [...log.beginWrite()].flatMap((write) =>
      write.type === 'put' ? [decodeArray(write.value, '')] : [],
    );
    assert.deepEqual(
      pages.map(({ length }) => length),
      [128, 2, 4],
    );
    const numbers = [1_700_000_000_000, 2, null, 300, null, 70_000, 0, 1];
    const [, last] = pages[1] ?? [];
    assert.deepEqual(last, [130, 0, 'delete', 's130', 5, [...numbers, 'ü', ['t']], Uint8Array.of(130)]);
  });

  it('reads the pages of other versions, and merges small ones', async () => {
    const engine = new TinyEngine();
    const events = Array.from({ length: 40 }, (_, i): SessionEvent => {
      return { revision: i + 1, order: 0, type: 'delete', id: `s${i}`, timeMs: 5, metadata, data: Uint8Array.of(i) };
    });
    const pages = [events.slice(0, 20), ...events.slice(20).map((event) => [event])];
    await engine.write([
      { type: 'put', key: eventHeadsKey(), value: encodeArray([3, 0, 1, 0]) },
      ...pages.map((page) => {
        const value = encodeArray(
          page.map(({ revision, order, type, id, timeMs, metadata, data }) => {
            return [revision, order, type, id, timeMs, parts.valuesOf(metadataPart, metadata), data];
          }),
        );
        return { type: 'put', key: eventKey(eventKinds.change, page[0]?.revision ?? 0, 0), value } as const;
      }),
    ]);
    const log = new EventLog(40, await loadRows(engine));
    const read = (log: EventLog) => log.read({ revision: 3, order: 0 }, {}, { events: 99, bytes: 1e9 }, 40).events;
    assert.deepEqual(read(log), events.slice(2));
    await engine.write(log.beginWrite());
    assert.equal(engine.size, 3, 'two pages, and from where on they are complete');
    assert.deepEqual(read(new EventLog(40, await loadRows(engine))), events.slice(2));
  });
});

function check(
  pair: Pair,
  filter: { touches?: boolean; id?: string; prefix?: string; user?: string },
  page: { readonly events: number; readonly bytes: number },
): void {
  const { changes, touches, changesFrom, touchesFrom } = pair.model;
  const isGone = filter.touches === true && isBefore(changesFrom, touchesFrom);
  const keptFrom = isGone ? touchesFrom : changesFrom;
  const first = { revision: 1, order: 0 };
  if (isBefore(first, keptFrom)) {
    const revision = keptFrom.order === 0 ? keptFrom.revision : keptFrom.revision + 1;
    assert.throws(
      () => pair.log.read(first, filter, page, pair.model.revision),
      (error) =>
        error instanceof RequestError && error.failure.code === 'COMPACTED' && error.failure.revision === revision,
    );
  }
  const expected = [...changes, ...(filter.touches === true ? touches : [])]
    .filter((event) => !isBefore(event, keptFrom))
    .filter(({ id }) => (filter.id === undefined || id === filter.id) && id.startsWith(filter.prefix ?? ''))
    .filter(({ metadata }) => filter.user === undefined || metadata.user === filter.user)
    .sort((left, right) => (isBefore(left, right) ? -1 : 1));
  assert.deepEqual(pair.readAll(keptFrom, filter, page), expected);
}
