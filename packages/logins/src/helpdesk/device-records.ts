/** Reads a user's sessions as devices. */

import { createHash } from 'node:crypto';
import type { RequestOptions } from '@holdfast/client';
import type { Selection } from '@holdfast/client/internal';
import type { Requester } from '@holdfast/frontend';
import {
  deviceIn,
  type ListItem,
  type LoginKey,
  type LoginState,
  locate,
  loginKeyOf,
  loginStateOf,
  type SessionMetadata,
} from '@holdfast/protocol';
import { fold, type Origin, originIn, type Row } from '../rows.ts';

const PAGE_ITEMS = 1_000;

export interface DeviceRecord extends Origin {
  readonly id: string;
  readonly db: number;
  readonly metadata: SessionMetadata;
  /** Undefined unless the session is a login record. */
  readonly key: LoginKey | undefined;
  readonly state: LoginState | undefined;
  /** A hash of what describes the device. Of the ID, it covers only an application's prefix, so it survives a rename. */
  readonly fingerprint: string;
}

export type DeviceRow = Row<DeviceRecord>;

/**
 * Adds the origins to a user's listed sessions, and omits the login records that have gone since. Only the values of login
 * records are read, which counts as no access.
 */
export async function recordsOf(
  requester: Requester,
  user: string,
  items: readonly ListItem[],
  options: RequestOptions,
): Promise<DeviceRecord[]> {
  const origins = new Map<string, Origin>();
  const unread = new Set(items.flatMap(({ id }) => (loginKeyOf(id) === undefined ? [] : id)));
  for (const prefix of new Set([...unread].flatMap((id) => loginKeyOf(id)?.recordsPrefix ?? []))) {
    for (let cursor: string | null | undefined; cursor !== null && unread.size > 0;) {
      const page = await requester.list(
        { user, prefix },
        { ...options, limit: PAGE_ITEMS, cursor: cursor ?? null, withData: true },
      );
      for (const { id, data } of page.items) if (unread.delete(id)) origins.set(id, originIn(data));
      ({ cursor } = page);
    }
  }
  return items
    .filter(({ id }) => !unread.has(id))
    .map((item) => recordOf(item, origins.get(item.id) ?? originIn(null)));
}

/** Reads up to a thousand sessions. The most recently used row comes first. */
export async function readRows(
  requester: Requester,
  user: string,
  selection: Selection,
  options: RequestOptions,
): Promise<{ readonly rows: readonly DeviceRow[]; readonly isComplete: boolean }> {
  const { items, cursor } = await selection.list({ limit: PAGE_ITEMS, cursor: null, withData: false }, options);
  const records = await recordsOf(requester, user, items, options);
  const rows = fold(records, ({ db, state, fingerprint }) => state && `${db} ${state} ${fingerprint}`);
  const usedAt = ([{ metadata }]: DeviceRow): number => metadata.lastAccessedAt;
  return { rows: rows.sort((left, right) => usedAt(right) - usedAt(left)), isComplete: cursor === null };
}

function recordOf({ id, metadata }: ListItem, origin: Origin): DeviceRecord {
  const key = loginKeyOf(id);
  const described = [key?.kindPrefix, origin.agent ?? deviceIn(metadata.tags), origin.address];
  const fingerprint = createHash('sha256').update(JSON.stringify(described)).digest('hex').slice(0, 12);
  return { id, db: locate(id).db ?? 0, metadata, key, state: loginStateOf(id, metadata.tags), fingerprint, ...origin };
}
