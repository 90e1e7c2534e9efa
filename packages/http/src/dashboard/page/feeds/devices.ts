/** A user's devices and history. Every role reads them by these routes, and no read counts as an access. */
import type { Application } from '@holdfast/protocol';
import type { LoginKey, LoginState } from '@holdfast/protocol/login-records';
import { call } from './sessions.ts';

/** The search for a user, within one database, one application's login records or one prefix if these are set. */
export interface UserSearch {
  readonly user: string;
  readonly db?: string;
  readonly application?: string;
  readonly prefix?: string;
}

/** One device, or all pending or machine logins of one origin. Times are ISO-8601. */
export interface Device {
  readonly name: string;
  /** A helpdesk gets none. */
  readonly id?: string;
  readonly kind: LoginKey['kind'] | 'session';
  readonly state: LoginState | null;
  readonly count: number;
  readonly device: string | null;
  readonly db: number;
  readonly application: string | null;
  readonly agent: string | null;
  readonly address: string | null;
  readonly addresses: readonly string[];
  readonly createdAt: string;
  readonly lastAccessedAt: string;
  readonly expiresAt: string | null;
}

export interface Devices {
  /** The most recently used comes first. */
  readonly items: readonly Device[];
  readonly complete: boolean;
  readonly applications: readonly Application[];
  readonly similarUsers: readonly string[];
}

/** An event that concerns all users, such as a restore, has only `endedAt`. */
export interface Ending {
  readonly endedAt: string;
  readonly cause: string;
  /** It includes the token and the reason. */
  readonly description: string;
  readonly device: string | null;
  readonly addresses: readonly string[];
  readonly db: number | null;
  readonly application: string | null;
  readonly createdAt: string | null;
  readonly lastAccessedAt: string | null;
}

export interface History {
  /** Null if the node keeps no history. */
  readonly completeSince: string | null;
  readonly items: readonly Ending[];
  readonly cursor: string | null;
}

/** A row's name, `all`, or one session's ID. */
export type Target = { readonly device: string; readonly allApplications?: 'true' } | { readonly sessionId: string };

export function readDevices(search: UserSearch): Promise<Devices> {
  return call('v1/devices', { ...search });
}

export function readHistory(search: UserSearch, cursor: string | null): Promise<History> {
  return call('v1/devices/history', { ...search, ...(cursor && { cursor }) });
}

/** Resolves to the number of sessions that still existed. */
export async function endDevices(search: UserSearch, target: Target, reason: string): Promise<number> {
  const query = { ...search, ...target, ...(reason && { reason }) };
  return (await call<{ deleted: number }>('v1/devices', query, 'DELETE')).deleted;
}

/** Devices that began in the same millisecond and look alike share a name, so only an ID tells them apart. */
export function targetOf({ id, name }: Device, all: readonly Device[]): Target {
  const isShared = all.filter((other) => other.name === name).length > 1;
  return isShared && id !== undefined ? { sessionId: id } : { device: name };
}
