/** API operations on several or all sessions. */

import { inLogTime, itemDocument, toJson, txnDocument } from '@holdfast/api-json';
import { Selection } from '@holdfast/client/internal';
import type { Requester } from '@holdfast/frontend';
import {
  checkQuery,
  decodeStored,
  invalid,
  isInOtherDatabase,
  type ListFilter,
  txnCommand,
  txnShapes,
} from '@holdfast/protocol';
import { fields, transaction } from '../api/content.ts';
import { type Operation, operation } from '../api/operation.ts';
import { databases, filterTime, flag, integer, text, type Values } from '../api/parameter.ts';
import { checkOneApplication } from '../devices/several-applications.ts';
import { json } from '../exchange/http-response.ts';
import { wallOffsetOf } from './session-response.ts';

const PATH = '/v1/sessions';
const filter = {
  prefix: text,
  user: text,
  tag: text,
  shard: integer,
  sizeBytesMin: integer,
  sizeBytesMax: integer,
  createdBefore: filterTime,
  createdAfter: filterTime,
  accessedBefore: filterTime,
  accessedAfter: filterTime,
  expiresBefore: filterTime,
  expiresAfter: filterTime,
  db: databases,
} satisfies Record<keyof ListFilter | 'db', unknown>;

function selectionOf(requester: Requester, { db, ...written }: Values<typeof filter>): Selection {
  const given = inLogTime(written, wallOffsetOf(requester), () => requester.service.clusterNowMs());
  checkQuery({ type: 'count', filter: given });
  const { user, prefix } = given;
  // A key prefix is searched in each database, but a scoped token may search only its own.
  const isInEach = (db === undefined ? user !== undefined : db === 'all') && prefix && !isInOtherDatabase(prefix);
  return new Selection(requester, given, isInEach ? (requester.principal.scope?.db ?? 'all') : db);
}

export const manySessions: readonly Operation[] = [
  operation({
    name: 'listSessions',
    method: 'GET',
    path: PATH,
    summary: 'Lists the sessions that match all filters, one page at a time',
    query: { ...filter, limit: integer, cursor: text, withData: flag },
    responses: { 'application/json': 'Page' },
    async run({ requester, query: { limit = 50, cursor = null, withData = false, ...filter }, options }) {
      checkQuery({ type: 'list', filter: {}, limit, cursor });
      const page = await selectionOf(requester, filter).list({ limit, cursor, withData }, options);
      const items = page.items.map(({ data, ...item }) => ({
        ...itemDocument(item, wallOffsetOf(requester)),
        ...(data !== null && { data: toJson(decodeStored(data)) }),
      }));
      return json({ items, cursor: page.cursor });
    },
  }),
  operation({
    name: 'countSessions',
    method: 'GET',
    path: '/v1/count',
    summary: 'Counts the sessions that match all filters, or all sessions if there is no filter',
    query: filter,
    responses: { 'application/json': 'Count' },
    run: async ({ requester, query, options }) => json({ count: await selectionOf(requester, query).count(options) }),
  }),
  operation({
    name: 'deleteSessions',
    method: 'DELETE',
    path: PATH,
    summary: 'Deletes the sessions that match all filters; use `user` alone to log a user out everywhere',
    query: { ...filter, allApplications: flag },
    takesReason: true,
    responses: { 'application/json': 'Deleted' },
    async run({ requester, query: { allApplications, ...query }, options }) {
      if (Object.keys(query).every((name) => name === 'db') || query.prefix === '') {
        throw invalid(
          'a delete without a filter would remove every session',
          'specify a filter, such as user or prefix',
        );
      }
      const selection = selectionOf(requester, query);
      const isOfOne = query.user !== undefined && allApplications !== true;
      const chosen = isOfOne ? await checkOneApplication(selection, 'prefix', options) : selection;
      return json({ deleted: await chosen.delete(options) });
    },
  }),
  operation({
    name: 'deleteById',
    method: 'POST',
    path: '/v1/delete',
    summary: 'Deletes up to 1,000 sessions by id; ids that do not exist are ignored',
    body: fields<{ readonly ids: readonly string[] }>(txnShapes.delete ?? {}),
    isRepeatable: true,
    takesReason: true,
    responses: { 'application/json': 'Deleted' },
    run: async ({ requester, body: { ids }, options }) => json({ deleted: await requester.delete(ids, options) }),
  }),
  operation({
    name: 'runTransaction',
    method: 'POST',
    path: '/v1/txn',
    summary: 'Changes several sessions in one atomic transaction',
    body: transaction,
    isRepeatable: true,
    takesReason: true,
    responses: { 'application/json': 'TxnAnswer' },
    async run({ requester, body, options }) {
      const command = txnCommand(body);
      return json(txnDocument(command, await requester.execute<'txn'>(command, options), wallOffsetOf(requester)));
    },
  }),
  operation({
    name: 'getStats',
    method: 'GET',
    path: '/v1/stats',
    summary: 'Returns exact totals, session counts per shard and storage engine statistics',
    responses: { 'application/json': 'Stats' },
    run: async ({ requester, options }) => json(await requester.stats(options)),
  }),
  operation({
    name: 'cleanUp',
    method: 'POST',
    path: '/v1/cleanup',
    summary: 'Removes expired sessions now; by default the leader also removes them as they expire',
    responses: { 'application/json': 'Cleanup' },
    run: async ({ requester, options }) => json(await requester.cleanup(options)),
  }),
];
