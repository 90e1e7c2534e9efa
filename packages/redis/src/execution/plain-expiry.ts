/** An unconditional EXPIRE or PEXPIRE, the most frequent write of a session store. The leader need not execute it. */
import type { Requester } from '@holdfast/frontend';
import { type RefreshCommand, sinceVersion } from '@holdfast/protocol';
import { plainCall, type Unit } from './unit.ts';

/** Undefined unless the units are a single unconditional EXPIRE or PEXPIRE, and the cluster supports `refresh`. */
export function plainRefresh({ service }: Requester, units: readonly Unit[]): RefreshCommand | undefined {
  const call = units.length === 1 && units[0] !== undefined ? plainCall(units[0]) : undefined;
  const ttlMs = call?.command.plainTtlMs?.(call);
  if (call === undefined || ttlMs === undefined) return undefined;
  // Check the version here: the request may be forwarded to any member before the local replica checks it.
  return service.state.committed().version >= sinceVersion.refresh
    ? { type: 'refresh', id: call.key, ttlMs }
    : undefined;
}
