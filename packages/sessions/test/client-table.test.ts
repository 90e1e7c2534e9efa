import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import {
  encodeArray,
  encodeFailure,
  encodeResponse,
  legacyLimits,
  limits,
  operationCodes,
  type RequestIdentity,
} from '@holdfast/protocol';
import fc from 'fast-check';
import { metadata as unowned } from '../../../test-kit/src/metadata.ts';
import { ClientTable } from '../src/clients/client-table.ts';
import { TableStore } from '../src/engine/table-store.ts';
import type { Reply } from '../src/index.ts';
import { options } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const metadata = { ...unowned, createdAt: 1_700_000_000_000, ttlMs: 300, user: 'ü', tags: ['t'] };

const text = fc.string({ unit: 'binary', maxLength: 60 });
const reply: fc.Arbitrary<Reply> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc
      .tuple(fc.option(text), fc.array(text, { maxLength: 4 }), fc.option(fc.nat()), fc.constantFrom('store', 'touch'))
      .map(
        ([user, tags, ttlMs, operation]): Reply => ({
          ok: true,
          operation,
          answer: { ...metadata, user, tags, ttlMs },
        }),
      ),
  },
  text.map((id): Reply => ({ ok: false, failure: { code: 'CONFLICT', id, currentRevision: 7 } })),
  fc.constantFrom(0, 300, 5_000, 70_000, legacyLimits.valueBytesMax).map((bytes): Reply => {
    return { ok: true, operation: 'take', answer: { id: 'a', data: new Uint8Array(bytes).fill(5), metadata } };
  }),
  fc.nat(100).map((length): Reply => {
    const results = Array.from({ length }, () => ({ operation: 'touch', answer: metadata }));
    return { ok: true, operation: 'txn', answer: { succeeded: true, results } };
  }),
);

interface Client {
  lowest: number;
  lastUsedMs: number;
  replies: [sequence: number, reply: Reply][];
}

/** What the table must decide: its replies as objects in an array. */
class Model {
  readonly clients = new Map<number, Client>();

  once(number: number, identity: RequestIdentity, timeMs: number, reply: Reply): Reply | string {
    const { sequence, lowestUnanswered } = identity;
    const known = this.clients.get(number);
    const kept = known?.replies.find(([each]) => each === sequence);
    if (kept !== undefined) return kept[1];
    if (known !== undefined && sequence < known.lowest) return 'CLIENT_EXPIRED';
    if (sequence < lowestUnanswered) return 'VALIDATION';
    const client = known ?? { lowest: 0, lastUsedMs: 0, replies: [] };
    client.lowest = Math.max(client.lowest, lowestUnanswered);
    client.replies = client.replies.filter(([each]) => each >= client.lowest);
    const large = client.replies.reduce((sum, [, each]) => sum + largeBytes(each), 0);
    if (sequence >= client.lowest + limits.clientWindow) return 'OVERLOADED';
    if (large >= limits.clientKeptBytesMax && sequence !== client.lowest) return 'OVERLOADED';
    client.replies.push([sequence, reply]);
    client.replies.sort(([left], [right]) => left - right);
    client.lastUsedMs = timeMs;
    this.clients.set(number, client);
    return reply;
  }
}

function largeBytes(reply: Reply): number {
  if (!reply.ok) return 0;
  const { data, results } = reply.answer as { readonly data?: Uint8Array; readonly results?: readonly object[] };
  return (data?.length ?? 0) + 2_048 * (results?.length ?? 0);
}

/** As every version of Holdfast reads it. */
function stored({ lastUsedMs, lowest, replies }: Client): Uint8Array {
  const parts = replies.flatMap(([sequence, reply]) =>
    reply.ok
      ? [sequence, operationCodes[reply.operation], encodeResponse(reply.operation, reply.answer as never)]
      : [sequence, 0, encodeFailure(reply.failure)],
  );
  return encodeArray([createdMs, lastUsedMs, lowest, ...parts]);
}

const createdMs = 1_700_000_000_000;
const clientId = (number: number) => new Uint8Array(16).fill(number);

const request = fc.record({
  client: fc.constantFrom(1, 1, 1, 2, 3),
  /** From the next one that is new. */
  offset: fc.oneof(
    { weight: 6, arbitrary: fc.constant(0) },
    { weight: 2, arbitrary: fc.integer({ min: -40, max: 10 }) },
    { weight: 1, arbitrary: fc.constantFrom(900, 1_024, 5_000) },
  ),
  /** Sequences up to the lowest that has no response. */
  unanswered: fc.oneof(fc.integer({ min: -1, max: 70 }), fc.constant(1_023)),
  reply,
});
const step = fc.oneof({ weight: 6, arbitrary: request }, fc.constantFrom('flush', 'restart'));

function newTable(): ClientTable {
  const { tables } = new TableStore(new TinyEngine(), 1, options);
  return new ClientTable({ version: 3, logTimeMs: createdMs }, tables.spilledClients);
}

describe('the client table at version 3', () => {
  it('gives the replies that a list of objects would, and has the same bytes for the engine', () => {
    const property = fc.property(fc.array(step, { maxLength: 100, size: 'max' }), (steps) => {
      let table = newTable();
      const model = new Model();
      const next = new Map<number, number>();
      const engine = new Map<number, Uint8Array>();
      let timeMs = createdMs;
      const begin = () => ({
        writes: table.beginWrite(),
        expected: new Map([...model.clients].map(([number, client]) => [number, stored(client)])),
      });
      let write = begin();
      for (const step of steps) {
        timeMs += 1;
        if (typeof step === 'string') {
          // What the write before tells is drawn only now, after all that changed since it began.
          for (const one of write.writes) if (one.type === 'put') engine.set(one.key[3] ?? 0, one.value);
          for (const [number, value] of write.expected) assert.deepEqual(plain(engine.get(number)), plain(value));
          table.endWrite();
          write = begin();
          if (step !== 'restart') continue;
          for (const one of write.writes) if (one.type === 'put') engine.set(one.key[3] ?? 0, one.value);
          table = newTable();
          for (const [number, value] of engine) table.load(clientId(number), value);
          table.sortLoaded();
          write = begin();
          continue;
        }
        const { client, offset, unanswered: pending, reply } = step;
        const sequence = Math.max(1, (next.get(client) ?? 1) + offset);
        next.set(client, Math.max(next.get(client) ?? 1, sequence + 1));
        const identity = {
          clientId: clientId(client),
          createdMs,
          sequence,
          lowestUnanswered: Math.max(1, sequence - pending),
        };
        const expected = model.once(client, identity, timeMs, reply);
        const given = table.once(identity, timeMs, () => reply);
        if (typeof expected === 'string') assert.equal(given.ok ? undefined : given.failure.code, expected);
        else {
          assert.deepEqual(plain(given), plain(expected));
          assert.deepEqual(plain(table.replyTo(identity)), plain(expected));
        }
      }
    });
    fc.assert(property, { numRuns: 50 });
  });

  it('writes to the engine a client as it was when the write began, even if it is forgotten meanwhile', () => {
    const table = newTable();
    const identity = { clientId: clientId(1), createdMs, sequence: 1, lowestUnanswered: 1 };
    table.once(identity, createdMs, () => ({ ok: false, failure: { code: 'NOT_FOUND', id: 'a' } }));
    const first = table.beginWrite();
    table.forgetIdle(createdMs + 3_600_000);
    assert.deepEqual(
      [...first].map(({ type }) => type),
      ['put'],
    );
    table.endWrite();
    assert.deepEqual(
      [...table.beginWrite()].map(({ type }) => type),
      ['del'],
    );
  });
});

/** With a checksum for bytes: they may be many, and in any kind of array. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return `${value.length} bytes, ${crc32(value)}`;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, plain(each)]));
}
