/** The routes for a user's devices. They are all that a helpdesk may do with sessions, and the dashboard uses them for every role. */

import { historyDocument } from '@holdfast/api-json';
import { formatTime } from '@holdfast/base';
import { LoginSurvey, Selection, similarUsers } from '@holdfast/client/internal';
import { outsideScope, type Requester } from '@holdfast/frontend';
import { DeviceEnding, type DeviceRow, parseName, readRows, rowNames } from '@holdfast/logins';
import {
  addressesIn,
  checkCommand,
  checkQuery,
  deviceIn,
  invalid,
  locate,
  narrowToScope,
  prefixOf,
  recordsPrefixOf,
} from '@holdfast/protocol';
import { type Operation, operation } from '../api/operation.ts';
import { flag, integer, text, type Values } from '../api/parameter.ts';
import { json } from '../exchange/http-response.ts';
import { wallOffsetOf } from '../sessions/session-response.ts';
import { actFor } from './helpdesk-access.ts';
import { checkOneApplication, withoutSessionPrefixes } from './several-applications.ts';

const PATH = '/v1/devices';
const searchParameters = { user: text, db: integer, application: text, prefix: text };

/** A user's sessions, within one database or key prefix if these are set. */
interface Search {
  readonly user: string;
  readonly db?: number;
  readonly prefix?: string;
}

export const deviceRoutes: readonly Operation[] = [
  operation({
    name: 'listDevices',
    method: 'GET',
    path: PATH,
    summary: "Lists the devices of the required `user`, without their sessions' data",
    query: searchParameters,
    responses: { 'application/json': 'Devices' },
    async run({ requester: caller, query, options }) {
      if (caller.principal.role !== 'helpdesk') caller.require('read', 'listDevices');
      const search = searchOf(query);
      checkSelectable(caller, 'listDevices', search);
      const [{ rows, isComplete }, { applications }, similar] = await actFor(
        caller,
        'listDevices',
        query,
        (requester) =>
          Promise.all([
            readRows(requester, search.user, selectionOf(requester, search), options),
            LoginSurvey.of(selectionOf(requester, search), options),
            similarUsers(
              search.user,
              async (user) => (await selectionOf(requester, { ...search, user }).count(options)) > 0,
            ),
          ]),
      );
      const nameOf = rowNames(rows);
      return json({
        user: search.user,
        items: rows.map((row) => rowDocument(row, nameOf(row), caller)),
        complete: isComplete,
        applications: caller.principal.role === 'helpdesk' ? applications.map(withoutSessionPrefixes) : applications,
        similarUsers: similar,
      });
    },
  }),
  operation({
    name: 'endDevices',
    method: 'DELETE',
    path: PATH,
    summary: 'Logs the required `user` out of one `device`, or of all',
    query: { ...searchParameters, device: text, sessionId: text, allApplications: flag },
    takesReason: true,
    isForHelpdesk: true,
    responses: { 'application/json': 'Deleted' },
    async run({ requester: caller, query, options }) {
      const { device, sessionId } = query;
      const search = searchOf(query);
      checkSelectable(caller, 'endDevices', search);
      if ((device === undefined) === (sessionId === undefined))
        throw invalid(
          'the request must name one device, or all',
          'set device to a name from GET /v1/devices, or to all',
        );
      const name = device === undefined || device === 'all' ? undefined : parseName(device);
      const deleted = await actFor(caller, 'endDevices', query, async (requester) => {
        const selection = selectionOf(requester, search);
        const ending = new DeviceEnding(requester, search.user, options);
        if (name !== undefined) return ending.byName(name, selection);
        if (sessionId !== undefined) return ending.byId(sessionId, selection);
        if (query.allApplications === true) return selection.delete(options);
        return (await checkOneApplication(selection, 'application', options)).delete(options);
      });
      return json({ deleted });
    },
  }),
  operation({
    name: 'getDeviceHistory',
    method: 'GET',
    path: `${PATH}/history`,
    summary: 'Returns when, why and by whom the devices of the required `user` were ended, one page at a time',
    query: { ...searchParameters, limit: integer, cursor: text },
    responses: { 'application/json': 'History' },
    async run({ requester: caller, query, options }) {
      if (caller.principal.role !== 'helpdesk') caller.require('read', 'getDeviceHistory');
      const { user, ...within } = searchOf(query);
      const { limit = 50, cursor = null } = query;
      checkQuery({ type: 'history', filter: { user }, limit, cursor });
      const page = await actFor(caller, 'getDeviceHistory', query, (requester) =>
        requester.endedSessions(user, { ...within, limit, cursor, ...options }),
      );
      return json(historyDocument(user, page, wallOffsetOf(caller)));
    },
  }),
];

/** @throws {RequestError} VALIDATION, TOO_LARGE */
function searchOf({ user, db, application, prefix: given }: Values<typeof searchParameters>): Search {
  if (user === undefined) throw invalid('the query parameter user is missing', 'add it, as in /v1/devices?user=42');
  if (application !== undefined && given !== undefined)
    throw invalid('application and prefix are both given', 'specify only one of them');
  // The whole prefix must match, so unlike `prefix`, this reveals no ID.
  const prefix = application === undefined ? given : recordsPrefixOf(application);
  const within = db === undefined ? {} : { db };
  const filter = { user, ...within, ...(prefix !== undefined && { keyPrefix: prefix }) };
  checkQuery({ type: 'history', filter, limit: 1, cursor: null });
  if (prefix !== undefined && locate(prefix).db !== 0)
    throw invalid('the prefix begins with a database', 'specify the database with db');
  if (application !== undefined)
    checkCommand({ type: 'revoke-keys', user, db: db ?? 0, prefix: prefix ?? '', exceptId: null });
  return { user, ...within, ...(prefix && { prefix }) };
}

/**
 * A selection filters some searches itself, so one outside the token's scope would seem to find the user logged out.
 * @throws {RequestError} FORBIDDEN
 */
function checkSelectable({ service, principal }: Requester, action: string, search: Search): void {
  const { scope } = principal;
  const { db = scope?.db ?? 0, prefix = '' } = search;
  const filter = { prefix: prefixOf(db) + prefix };
  if (scope !== undefined && (db !== scope.db || narrowToScope(scope, filter) === undefined))
    throw service.refuse(principal, outsideScope(principal, action, 'keys'));
}

function selectionOf(requester: Requester, { db, ...filter }: Search): Selection {
  return new Selection(requester, filter, db ?? requester.principal.scope?.db ?? 'all');
}

function rowDocument(row: DeviceRow, name: string, caller: Requester): object {
  const [{ id, db, key, state, agent, address, metadata }] = row;
  const time = (timeMs: number): string => formatTime(timeMs + wallOffsetOf(caller));
  return {
    name,
    kind: key?.kind ?? 'session',
    state: state ?? null,
    count: row.length,
    device: deviceIn(metadata.tags) ?? null,
    db,
    application: key === undefined ? null : locate(key.applicationPrefix).key,
    agent,
    address,
    addresses: addressesIn(metadata.tags),
    createdAt: time(metadata.createdAt),
    lastAccessedAt: time(metadata.lastAccessedAt),
    expiresAt: metadata.expiresAt === null ? null : time(metadata.expiresAt),
    ...(caller.principal.role !== 'helpdesk' && { id }),
  };
}
