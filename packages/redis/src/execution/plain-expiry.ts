/**
 * A fast path for an unconditional EXPIRE or PEXPIRE, a session store's most frequent write. It is proposed to Raft as
 * a `refresh` command, without reading the key first.
 */
import type { Requester } from '@holdfast/frontend';
import { type RefreshCommand, sinceVersion } from '@holdfast/protocol';
import { plainCall, type Unit } from './unit.ts';

/** Undefined unless the units are a single unconditional EXPIRE or PEXPIRE, and the cluster supports `refresh`. */
export function plainRefresh({ service }: Requester, units: readonly Unit[]): RefreshCommand | undefined {
  const call = units.length === 1 && units[0] !== undefined ? plainCall(units[0]) : undefined;
  const ttlMs = call?.command.plainTtlMs?.(call);
  if (call === undefined || ttlMs === undefined) return undefined;
  // The local replica rejects unsupported commands too, but a forwarded request bypasses it and may reach an older
  // node.
  return service.state.committed().version >= sinceVersion.refresh
    ? { type: 'refresh', id: call.key, ttlMs }
    : undefined;
}
