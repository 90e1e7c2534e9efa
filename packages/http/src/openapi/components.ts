/** The named schemas, mostly of response bodies. */
import { collectionKinds, eventTypes } from '@holdfast/protocol';
import { overview } from '../cluster/overview-schema.ts';
import { slowLog } from '../cluster/slow-log-schema.ts';
import { devicesSchema } from '../devices/devices-schema.ts';
import { statusOf } from '../exchange/http-response.ts';
import { historySchema } from '../sessions/history-schema.ts';
import { meaningOf } from './meanings.ts';
import { any, boolean, integer, is, listOf, number, object, orNull, ref, type Schema, text, time } from './schema.ts';

const session = { id: text, metadata: ref('Metadata') };

export const schemas = {
  Metadata: object({
    createdAt: time,
    lastAccessedAt: time,
    expiresAt: orNull(time),
    ttlMs: orNull(integer),
    lifetimeMs: orNull(integer),
    sizeBytes: integer,
    accessCount: integer,
    revision: integer,
    user: orNull(text),
    tags: listOf(text),
  }),
  Session: object({ ...session, data: any }),
  Changed: object(session),
  Saved: object({ id: text, saved: boolean, conflicts: integer, metadata: orNull(ref('Metadata')) }),
  Incremented: object({ id: text, field: text, value: number, metadata: ref('Metadata') }),
  Deleted: object({ deleted: integer }),
  UserLimit: object({
    sessions: integer,
    whenFull: { type: 'string', enum: ['reject', 'drop-oldest'] },
    'prefix?': is(text, meaningOf('userLimitPrefix')),
  }),
  Page: object({ items: listOf(object({ ...session, 'data?': any })), cursor: orNull(text) }),
  MemberPage: object({
    id: text,
    type: is({ type: 'string', enum: collectionKinds }, 'Redis type'),
    count: is(integer, 'Number of members in the whole collection'),
    revision: integer,
    items: is(listOf(ref('Member')), 'Members of this page; bytes that are not text appear as `{"base64": …}`'),
    nextOffset: is(orNull(integer), 'Offset of the next page; null on the last page'),
  }),
  Member: object({
    'field?': is(any, 'Name of a hash field'),
    'index?': is(integer, 'Position in a list'),
    'value?': is(any, 'Value of a hash field or list element'),
    'member?': is(any, 'Member of a set or sorted set'),
    'score?': is({ type: ['number', 'string'] }, 'Score in a sorted set: a number, `inf` or `-inf`'),
    'id?': is(text, 'ID of a stream entry'),
    'fields?': is(listOf(any), 'Fields of a stream entry, each followed by its value'),
  }),
  Count: object({ count: integer }),
  Cleanup: object({ removed: integer, removedSinceLastCleanup: integer }),
  Stats: object({
    totalSessions: integer,
    totalSizeBytes: integer,
    conflictsTotal: integer,
    shardDistribution: { type: 'object', additionalProperties: integer },
    backendStats: { type: 'object', additionalProperties: { type: ['number', 'string'] } },
  }),
  TxnAnswer: object({
    succeeded: boolean,
    results: listOf({
      anyOf: [object({ deleted: integer, left: integer }), object({ ...session, 'value?': number })],
    }),
  }),
  Event: object({
    ...session,
    type: { type: 'string', enum: eventTypes },
    revision: integer,
    next: text,
    time,
    cause: is(orNull(text), 'Why the session ended, as in the history, or `renamed` on both events of a change of id'),
    by: is(orNull(text), 'Name of the token that ended or renamed the session, if it is known'),
    reason: is(orNull(text), 'The text that the holder of that token gave, which nothing verifies'),
    'data?': any,
  }),
  Devices: devicesSchema,
  History: historySchema,
  Overview: overview,
  SlowLog: slowLog,
  Failure: object({
    error: object({
      code: { type: 'string', enum: Object.keys(statusOf) },
      message: text,
      hint: text,
      retryable: boolean,
      'requestId?': text,
      'role?': is(text, "With `FORBIDDEN`, the token's role"),
    }),
  }),
} satisfies Readonly<Record<string, Schema>>;

export type SchemaName = keyof typeof schemas;
