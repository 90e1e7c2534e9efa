/**
 * The body of a `store`, laid out by hand: it is decoded once on the way in and once on every node, and msgpack would
 * take four times as long.
 *
 * Numbers of the head: f64 ttl in ms, f64 revision to compare with, f64 lifetime in ms, u16 sessions of the user at most
 * (0: no limit).
 */

import { setFloat64, setUint16, uint16At } from '../../bytes/in-place.ts';
import { readInteger } from '../../bytes/layout.ts';
import { type LabelledLayout, readLabelled, writeLabelled } from './labelled-body.ts';
import type { UserLimit } from './labels.ts';

/** Creates or replaces a session. `createdAt` and `accessCount` survive a replacement. */
export interface StoreCommand {
  readonly type: 'store';
  readonly id: string;
  readonly data: Uint8Array;
  /** Sliding: counted from now, restarted by touches. Null: none. Ignored with `keepTtl` on an existing session. */
  readonly ttlMs: number | null;
  /** Absolute: counted from the creation of the session, whatever is done with it. Null: none. As `ttlMs` with `keepTtl`. */
  readonly lifetimeMs: number | null;
  readonly user: string | null;
  readonly tags: readonly string[];
  /** Checked when this gives `user` a session more. Needs a user. */
  readonly userLimit: UserLimit | null;
  /** Only if there is no live session of that id. */
  readonly ifAbsent: boolean;
  /** Only if the live session has this revision. */
  readonly ifRevision: number | null;
  /** Keep ttl, lifetime, expiry, user and tags of the live session, if there is one. */
  readonly keepTtl: boolean;
}

const flags = { ifAbsent: 1, keepTtl: 2, ttl: 4, user: 8, ifRevision: 16, lifetime: 32, dropOldest: 64 } as const;
const layout: LabelledLayout = { format: 1, headBytes: 33, flagsMax: 127, userFlag: flags.user };
const what = 'the store command';

/** @throws {RequestError} TOO_LARGE for an id, user or tag that has no place in the layout, far over the limits */
export function encodeStoreBody(command: StoreCommand): Uint8Array {
  const { ttlMs, lifetimeMs, userLimit, ifAbsent, ifRevision, keepTtl } = command;
  const set =
    (ifAbsent ? flags.ifAbsent : 0) |
    (keepTtl ? flags.keepTtl : 0) |
    (ttlMs === null ? 0 : flags.ttl) |
    (ifRevision === null ? 0 : flags.ifRevision) |
    (lifetimeMs === null ? 0 : flags.lifetime) |
    (userLimit?.whenFull === 'drop-oldest' ? flags.dropOldest : 0);
  const body = writeLabelled(layout, set, command);
  setFloat64(body, 7, ttlMs ?? 0);
  setFloat64(body, 15, ifRevision ?? 0);
  setFloat64(body, 23, lifetimeMs ?? 0);
  setUint16(body, 31, Math.min(userLimit?.sessions ?? 0, 0xffff));
  return body;
}

/** `data` is a view on `body`. @throws {RequestError} VALIDATION */
export function decodeStoreBody(body: Uint8Array): StoreCommand {
  const { set, id, user, tags, data } = readLabelled(layout, body, what);
  const sessions = uint16At(body, 31);
  const whenFull = (set & flags.dropOldest) === 0 ? 'reject' : 'drop-oldest';
  return {
    type: 'store',
    id,
    data,
    ttlMs: (set & flags.ttl) === 0 ? null : readInteger(body, 7, 'ttlMs', what),
    lifetimeMs: (set & flags.lifetime) === 0 ? null : readInteger(body, 23, 'lifetimeMs', what),
    user,
    tags,
    userLimit: sessions === 0 ? null : { sessions, whenFull },
    ifAbsent: (set & flags.ifAbsent) !== 0,
    ifRevision: (set & flags.ifRevision) === 0 ? null : readInteger(body, 15, 'ifRevision', what),
    keepTtl: (set & flags.keepTtl) !== 0,
  };
}
