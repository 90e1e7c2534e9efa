// Tier: short
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import {
  type EventCursor,
  type EventPage,
  encodeValue,
  isBefore,
  type RequestOf,
  type SessionEvent,
} from '@holdfast/protocol';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { retainedBytesPerCall } from '../../../test-kit/src/retained-bytes.ts';
import { isCode } from '../../protocol/test/comparisons.ts';
import { Watch, type WatchOptions, type WatchPorts } from '../src/operations/watch.ts';
import { clientOf, closeAll, type FakeNode, type Got, startNode } from './fake-node.ts';

function created(id: string, revision: number, order = 0): SessionEvent {
  return { type: 'create', id, revision, order, timeMs: 5, data: null, metadata };
}

/** Keeps events like a cluster does, and answers watchers of it. */
class EventStore {
  readonly events: SessionEvent[] = [];
  compacted = 0;
  readonly #waiting: { node: FakeNode; got: Got }[] = [];

  serve(node: FakeNode): void {
    node.decide = (got) => {
      const { from } = got.request as RequestOf<'watch'>;
      if (from === null) return { answer: { events: [], next: { revision: this.#revision + 1, order: 0 } } };
      if (from.revision <= this.compacted) return { code: 'COMPACTED', revision: this.compacted + 1 };
      const response = this.#page(from);
      if (response.events.length > 0) return { answer: response };
      this.#waiting.push({ node, got });
      return 'silence';
    };
  }

  /** Each by a command of its own. */
  add(...ids: string[]): void {
    for (const id of ids) this.addTogether(id);
  }

  /** All by one command. */
  addTogether(...ids: string[]): void {
    const revision = this.#revision + 1;
    this.events.push(...ids.map((id, order) => created(id, revision, order)));
    for (const { node, got } of this.#waiting.splice(0)) {
      const { from } = got.request as RequestOf<'watch'>;
      node.answer(got, { answer: this.#page(from ?? assert.fail()) });
    }
  }

  get #revision(): number {
    return this.events.at(-1)?.revision ?? 10;
  }

  #page(from: EventCursor): EventPage {
    // Pages of two.
    const [first, second, next] = this.events.filter((event) => !isBefore(event, from));
    const events = [first, second].filter((event) => event !== undefined);
    return { events, next: next ?? { revision: Math.max(this.#revision + 1, from.revision), order: 0 } };
  }
}

describe('the signals of a watch', () => {
  const page = { events: [], next: { revision: 1, order: 0 } };

  it('keep nothing of it once it has ended', async () => {
    const [closing, signal] = [new AbortController().signal, new AbortController().signal];
    const sizeBytes = await retainedBytesPerCall(10_000, async () => {
      await using watch = new Watch({ ask: async () => page, timeoutMs: 1, closing }, { signal });
      await watch.begin();
    });
    assert.ok(sizeBytes < 25, `${sizeBytes} bytes for each watch`);
    assert.deepEqual(
      [closing, signal].flatMap((each) => getEventListeners(each, 'abort')),
      [],
    );
  });

  it('get one listener for all watches, so that Node.js does not warn of a leak', async () => {
    const closing = new AbortController();
    const ask: WatchPorts['ask'] = (_, { signal }) =>
      new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));
    const begun = Array.from({ length: 20 }, () =>
      new Watch({ ask, timeoutMs: 1, closing: closing.signal }, {}).begin(),
    );
    assert.equal(getEventListeners(closing.signal, 'abort').length, 1);
    closing.abort(new Error('closed'));
    await Promise.all(begun.map((each) => assert.rejects(each, /closed/)));
  });
});

describe('a watch', () => {
  let store: EventStore;
  let node: FakeNode;
  beforeEach(async () => {
    store = new EventStore();
    node = await startNode();
    store.serve(node);
  });
  afterEach(closeAll);

  it('delivers the events since it began, in order and across pages', async () => {
    const client = clientOf([node]);
    store.add('before');
    const watch = client.watch({ prefix: 'p', user: 'u', touches: true });
    assert.equal(await watch.begin(), 12);
    store.add('a', 'b', 'c');
    const ids: string[] = [];
    for await (const { id } of watch) {
      if (ids.push(id) === 3) store.add('d');
      if (id === 'd') break;
    }
    assert.deepEqual(ids, ['a', 'b', 'c', 'd']);
    const queries = node.got.map(({ request }) => request as RequestOf<'watch'>);
    assert.deepEqual(
      queries.map(({ from }) => from?.revision),
      [undefined, 12, 14, 15],
    );
    assert.deepEqual(queries[0]?.filter, { prefix: 'p', user: 'u', touches: true });
  });

  it('delivers the last data of a removed session', async () => {
    const event: SessionEvent = { ...created('a', 11), type: 'expire', data: encodeValue({ cart: [1] }) };
    store.events.push(event);
    const watch = clientOf([node]).watch<{ cart: number[] }>({ fromRevision: 11 });
    const { value } = await watch.next();
    const expected = { type: 'expire', id: 'a', revision: 11, next: '11.1', timeMs: 5, metadata };
    assert.deepEqual(value, { ...expected, cause: null, by: null, reason: null, data: { cart: [1] } });
  });

  it('resumes from its position through another node', async () => {
    const other = await startNode();
    store.serve(other);
    const watch = clientOf([node, other]).watch();
    await watch.begin();
    store.add('a');
    assert.equal((await watch.next()).value?.id, 'a');
    const next = watch.next();
    await node.host.close();
    store.add('b');
    assert.equal((await next).value?.id, 'b');
    assert.deepEqual(
      other.got.map(({ request }) => (request as RequestOf<'watch'>).from),
      [{ revision: 12, order: 0 }],
    );
  });

  it('resumes after any event through any node, even within one revision', async () => {
    const other = await startNode();
    store.serve(other);
    store.add('before');
    store.addTogether('a', 'b', 'c', 'd', 'e');
    store.add('f');
    store.addTogether('g', 'h');
    const whole = store.events.map(({ id }) => id);
    // Each time one more is taken, and then the watch ends: by `next` of the last, or by the position of the watch.
    for (let taken = 1; taken < whole.length; taken += 1) {
      const first = clientOf([node]).watch({ fromRevision: 11 });
      const told: string[] = [];
      let next = '';
      for await (const event of first) {
        next = event.next;
        if (told.push(event.id) === taken) break;
      }
      assert.equal(first.position, next);
      const second = clientOf([other]).watch({ from: next });
      assert.equal(await second.begin(), store.events[taken - 1]?.revision);
      for await (const { id } of second) if (told.push(id) >= whole.length) break;
      assert.deepEqual(told, whole);
    }
  });

  it('advances its position while no event matches its filter', async () => {
    const watch = clientOf([node]).watch({ id: 'nobody' });
    assert.equal(watch.position, undefined);
    await watch.begin();
    assert.equal(watch.position, '11.0');
    node.decide = ({ request }) => {
      const { from } = request as RequestOf<'watch'>;
      if (from?.revision === 90) return 'silence';
      return { answer: { events: [], next: { revision: 90, order: 0 } } };
    };
    const waiting = watch.next();
    await node.received(3);
    assert.equal(watch.position, '90.0');
    await watch.return();
    assert.equal((await waiting).done, true);
  });

  it('refuses an invalid cursor, and two starting points', async () => {
    const client = clientOf([node]);
    for (const from of ['', '5', '0.0', '5.-1', '05.1', '5.1 ', '99999999999999999.1', 'x'.repeat(9_999)]) {
      await assert.rejects(client.watch({ from }).begin(), isCode('VALIDATION'));
    }
    await assert.rejects(client.watch({ from: '5.0', fromRevision: 5 }).next(), isCode('VALIDATION'));
    assert.equal(node.got.length, 0);
  });

  it('waits out temporary failures, and reports them', async () => {
    const told: string[] = [];
    const watch = clientOf([node]).watch({ onInterruption: ({ code }) => told.push(code) });
    await watch.begin();
    const { decide } = node;
    let failures = 2;
    node.decide = (got) => {
      failures -= 1;
      return failures >= 0 ? { code: 'TIMEOUT', timeoutMs: 1 } : decide(got);
    };
    store.add('a');
    assert.equal((await watch.next()).value?.id, 'a');
    assert.ok(told.every((code) => code === 'TIMEOUT'));
  });

  it('fails when events were dropped before it read them', async () => {
    store.add('a', 'b');
    store.compacted = 12;
    const watch = clientOf([node]).watch({ fromRevision: 11 });
    await assert.rejects(watch.next(), isCode('COMPACTED'));
  });

  it('fails at a cursor that the cluster has not reached, but waits for such a revision', async () => {
    const ask: WatchPorts['ask'] = async ({ from }) => ({
      events: from === null ? [] : [created('a', from.revision)],
      next: from ?? { revision: 11, order: 0 },
    });
    const first = (options: WatchOptions) =>
      new Watch({ ask, timeoutMs: 20_000, closing: new AbortController().signal }, options).next();
    for (const from of ['11.1', '12.0', '400.0', '400.1'])
      await assert.rejects(first({ from }), { failure: { code: 'COMPACTED', revision: 11 } });
    for (const options of [{ from: '10.3' }, { from: '11.0' }, { fromRevision: 400 }])
      assert.equal((await first(options)).value?.id, 'a');
  });

  it('resumes from the position of a watch that waits for a future revision', async () => {
    const ask: WatchPorts['ask'] = async ({ from }) => ({
      events: from === null ? [] : [created('a', from.revision)],
      next: from ?? { revision: 11, order: 0 },
    });
    const ports = { ask, timeoutMs: 20_000, closing: new AbortController().signal };
    let watch = new Watch(ports, { fromRevision: 400 });
    for (let restart = 0; restart < 2; restart++) {
      assert.equal(await watch.begin(), 400);
      watch = new Watch(ports, { from: watch.position });
    }
    assert.equal((await watch.next()).value?.revision, 400);
    assert.equal(watch.position, '400.1');
  });

  it('fails at the first contact when no node answers in time', async () => {
    await node.host.close();
    const client = clientOf([node.address], { timeoutMs: 100 });
    await assert.rejects(client.watch().begin(), isCode('UNREACHABLE'));
  });

  it('applies a long timeout to its first request when it resumes', async () => {
    const timeoutsOf = async (options: WatchOptions): Promise<unknown[]> => {
      const seen: unknown[] = [];
      const ask: WatchPorts['ask'] = async (_query, { timeoutMs }) => ({
        events: seen.push(timeoutMs) === 1 ? [] : [created('a', 11)],
        next: { revision: 11, order: 0 },
      });
      await new Watch({ ask, timeoutMs: 20_000, closing: new AbortController().signal }, options).next();
      return seen;
    };
    assert.deepEqual(await timeoutsOf({ from: '11.0', timeoutMs: 60_000 }), [60_000, 5_000]);
    assert.deepEqual(await timeoutsOf({ fromRevision: 11 }), [20_000, 5_000]);
    assert.deepEqual(await timeoutsOf({ fromRevision: 11, timeoutMs: 100 }), [5_000, 5_000]);
  });

  it('ends with its signal, with `return`, and with the client', async () => {
    const client = clientOf([node]);
    const stop = new AbortController();
    const [signalled, returned, closed] = [client.watch({ signal: stop.signal }), client.watch(), client.watch()];
    const waiting = [signalled, returned, closed].map((watch) => watch.next());
    await Promise.all([signalled, returned, closed].map((watch) => watch.begin()));
    stop.abort(new Error('enough'));
    await assert.rejects(waiting[0] ?? assert.fail(), /enough/);
    await returned.return();
    assert.deepEqual(await waiting[1], { done: true, value: undefined });
    const failed = assert.rejects(waiting[2] ?? assert.fail(), isCode('UNREACHABLE'));
    await client.close();
    await failed;
    assert.equal((await closed.next()).done, true);
  });
});

describe('a touch that may be skipped', () => {
  afterEach(closeAll);

  for (const isDue of [false, true]) {
    it(isDue ? 'is written when the expiry would move far enough' : 'writes nothing else', async () => {
      const node = await startNode();
      node.decide = ({ request }) => ({
        answer: request.type === 'touch-due' ? { isDue, metadata } : { ...metadata, expiresAt: 9 },
      });
      const touched = await clientOf([node]).touch('a', { skipBelow: 0.01, ttlMs: 500 });
      assert.equal(touched?.expiresAt, isDue ? 9 : null);
      const expected = [{ type: 'touch-due', id: 'a', ttlMs: 500, skipBelow: 0.01 }];
      const touch = { type: 'touch', id: 'a', ttlMs: 500 };
      assert.deepEqual(
        node.got.map(({ request }) => request),
        isDue ? [...expected, touch] : expected,
      );
    });
  }

  it('correctly reports a missing session', async () => {
    const node = await startNode();
    node.decide = () => ({ code: 'NOT_FOUND', id: 'a' });
    assert.equal(await clientOf([node]).touch('a', { skipBelow: 0.01 }), undefined);
    assert.equal(node.got.length, 1);
  });
});

describe('listAll', () => {
  afterEach(closeAll);

  it('goes through all pages', async () => {
    const node = await startNode();
    const pages = new Map([
      [null, { items: [{ id: 'a', data: null, metadata }], cursor: 'x' }],
      ['x', { items: [], cursor: 'y' }],
      ['y', { items: [{ id: 'b', data: null, metadata }], cursor: null }],
    ]);
    node.decide = ({ request }) => ({
      answer: (request.type === 'list' && pages.get(request.cursor as 'x' | null)) || assert.fail(),
    });
    const ids: string[] = [];
    for await (const { id } of clientOf([node]).listAll({ user: 'u' }, { pageSize: 1 })) ids.push(id);
    assert.deepEqual(ids, ['a', 'b']);
    const [first] = node.got;
    assert.deepEqual(first?.request, {
      type: 'list',
      filter: { user: 'u' },
      limit: 1,
      cursor: null,
    });
  });

  it('reads the data with them', async () => {
    const node = await startNode();
    const data = encodeValue({ n: 1 });
    node.decide = ({ request }) => ({
      answer: {
        items: [{ id: 'a', data: request.type === 'list' && request.withData ? data : null, metadata }],
        cursor: null,
      },
    });
    const client = clientOf([node]);
    for await (const session of client.loadAll({ user: 'u' }))
      assert.deepEqual(session, { id: 'a', data: { n: 1 }, metadata });
    assert.deepEqual((await client.list({}, { withData: true })).items[0]?.data, data);
    assert.equal(node.got.length, 2);
  });
});
