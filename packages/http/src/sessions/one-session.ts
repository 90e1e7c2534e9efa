/** API operations on a single session. */

import { readMembersDocument } from '@holdfast/api-json';
import {
  type FieldChanges,
  type IncrementSettings,
  incrementCommand,
  patchCommand,
  RequestError,
  type Shape,
  txnShapes,
} from '@holdfast/protocol';
import { BYTES_TYPE, fields, sessionData } from '../api/content.ts';
import { type Operation, operation } from '../api/operation.ts';
import { choice, flag, integer, text, texts } from '../api/parameter.ts';
import { json } from '../exchange/http-response.ts';
import { save } from './save.ts';
import { metadataResponse, sessionResponse } from './session-response.ts';
import { userLimitOf } from './user-limit.ts';

const PATH = '/v1/sessions/{id}';
const session = { 'application/json': 'Session', [BYTES_TYPE]: 'Bytes' } as const;
const changed = { 'application/json': 'Changed' } as const;

/** An operation's body fields: the same as in a transaction, except `id` and `ifRevision`, which the URL or headers give. */
function shapeOf(type: string): Shape {
  return Object.fromEntries(
    Object.entries(txnShapes[type] ?? {}).filter(([name]) => !/^(id|ifRevision\?)$/.test(name)),
  );
}

export const oneSession: readonly Operation[] = [
  operation({
    name: 'getSession',
    method: 'GET',
    path: PATH,
    summary: 'Reads a session and records the access',
    query: { stale: flag },
    responses: session,
    run: async ({ requester, id, query: { stale = false }, options, request }) =>
      sessionResponse(await requester.execute<'get'>({ type: 'get', id, stale }, options), request),
  }),
  operation({
    name: 'storeSession',
    method: 'PUT',
    path: PATH,
    summary: 'Creates or replaces a session; omitted attributes, such as the TTL, are cleared',
    query: {
      ttlMs: integer,
      lifetimeMs: integer,
      user: text,
      tag: texts,
      userLimit: integer,
      userLimitPrefix: text,
      whenFull: choice('reject', 'drop-oldest'),
      keepTtl: flag,
      ifRevision: integer,
      ifAbsent: flag,
    },
    body: sessionData,
    isRepeatable: true,
    responses: changed,
    async run({ requester, id, query, body, options }) {
      const { tag: tags = [], userLimit, userLimitPrefix, whenFull, ...settings } = query;
      const limit = userLimitOf(userLimit, whenFull, userLimitPrefix);
      return metadataResponse(
        requester,
        id,
        await requester.store(id, body, { ...settings, ...limit, tags, ...options }),
      );
    },
  }),
  operation({
    name: 'patchSession',
    method: 'PATCH',
    path: PATH,
    summary: 'Sets and removes top-level fields; other fields and the expiry are unchanged',
    query: { ifRevision: integer },
    body: fields<FieldChanges>(shapeOf('patch')),
    isRepeatable: true,
    responses: changed,
    async run({ requester, id, query: { ifRevision }, body, options }) {
      return metadataResponse(
        requester,
        id,
        await requester.execute<'patch'>(patchCommand(id, body, ifRevision), options),
      );
    },
  }),
  operation({
    name: 'deleteSession',
    method: 'DELETE',
    path: PATH,
    summary: 'Deletes a session; succeeds even if it does not exist',
    query: { ifRevision: integer },
    isRepeatable: true,
    takesReason: true,
    responses: { 'application/json': 'Deleted' },
    async run({ requester, id, query: { ifRevision: revision }, options }) {
      if (revision === undefined) return json({ deleted: await requester.delete(id, options) });
      const command = { type: 'delete-unchanged', sessions: [{ id, revision }] } as const;
      const { deleted } = await requester.execute<'delete-unchanged'>(command, options);
      if (deleted === 1) return json({ deleted });
      const { requestId: _, ...readOptions } = options;
      const current = await requester.meta(id, readOptions);
      throw new RequestError({ code: 'CONFLICT', id, currentRevision: current?.revision ?? null });
    },
  }),
  operation({
    name: 'getMetadata',
    method: 'GET',
    path: `${PATH}/metadata`,
    summary: "Returns a session's metadata without recording an access",
    query: { stale: flag },
    responses: changed,
    async run({ requester, id, query: { stale = false }, options }) {
      return metadataResponse(requester, id, await requester.execute<'meta'>({ type: 'meta', id, stale }, options));
    },
  }),
  operation({
    name: 'getMembers',
    method: 'GET',
    path: `${PATH}/members`,
    summary: 'Returns one page of a hash, set, list, sorted set or stream, and records the access',
    query: { offset: integer, limit: integer, stale: flag },
    responses: { 'application/json': 'MemberPage' },
    async run({ requester, id, query: { offset = 0, limit = 50, stale = false }, options }) {
      const query = { type: 'read-members', id, offset, limit, stale } as const;
      return json(await readMembersDocument(query, (each) => requester.execute<'read-members'>(each, options)));
    },
  }),
  operation({
    name: 'touchSession',
    method: 'POST',
    path: `${PATH}/touch`,
    summary: "Restarts a session's TTL",
    body: fields<{ readonly ttlMs?: number; readonly skipBelow?: number }>(
      { ...shapeOf('touch'), 'skipBelow?': 'number' },
      true,
    ),
    isRepeatable: true,
    responses: changed,
    async run({ requester, id, body, options }) {
      const metadata = await requester.touch(id, { ...body, ...options });
      if (metadata === undefined) throw new RequestError({ code: 'NOT_FOUND', id });
      return metadataResponse(requester, id, metadata);
    },
  }),
  operation({
    name: 'persistSession',
    method: 'POST',
    path: `${PATH}/persist`,
    summary: "Removes a session's TTL; its maximum lifetime still applies",
    isRepeatable: true,
    responses: changed,
    async run({ requester, id, options }) {
      return metadataResponse(requester, id, await requester.execute<'persist'>({ type: 'persist', id }, options));
    },
  }),
  save,
  operation({
    name: 'incrementField',
    method: 'POST',
    path: `${PATH}/increment`,
    summary: 'Increments a numeric top-level field; a missing field starts at 0',
    body: fields<IncrementSettings & { readonly field: string }>(shapeOf('increment')),
    isRepeatable: true,
    responses: { 'application/json': 'Incremented' },
    async run({ requester, id, body: { field, ...settings }, options }) {
      const command = incrementCommand(id, field, settings);
      const { value, metadata } = await requester.execute<'increment'>(command, options);
      return metadataResponse(requester, id, metadata, { field, value });
    },
  }),
  operation({
    name: 'regenerateSession',
    method: 'POST',
    path: `${PATH}/regenerate`,
    summary: 'Moves a session to a new id and invalidates the old one, typically after login',
    body: fields<{ readonly newId: string }>(shapeOf('regenerate')),
    isRepeatable: true,
    responses: changed,
    async run({ requester, id, body: { newId }, options }) {
      return metadataResponse(
        requester,
        newId,
        await requester.execute<'regenerate'>({ type: 'regenerate', id, newId }, options),
      );
    },
  }),
  operation({
    name: 'takeSession',
    method: 'POST',
    path: `${PATH}/take`,
    summary: 'Atomically reads and deletes a session, so that only one caller receives it',
    isRepeatable: true,
    takesReason: true,
    responses: session,
    run: async ({ requester, id, options, request }) =>
      sessionResponse(await requester.execute<'take'>({ type: 'take', id }, options), request),
  }),
];
