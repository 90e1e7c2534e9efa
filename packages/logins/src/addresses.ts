/** The last addresses from which a login was used, which its record keeps in tags. */
import { isIPv4, isIPv6, SocketAddress } from 'node:net';
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import {
  ADDRESS_TAG,
  ADDRESS_TIME_TAG,
  type Answers,
  addressesIn,
  limits,
  loginKeyOf,
  type SessionMetadata,
} from '@holdfast/protocol';
import { writeInBackground } from './background-writes.ts';
import { setTags } from './set-tags.ts';
import { readTouchDue } from './touch-due.ts';

/** An IPv6 address has at most 45 characters, and a zone may follow. */
const ADDRESS_BYTES_MAX = 128;
/** With only one, the owner's next request would hide a thief's address. */
const ADDRESSES_MAX = 3;
/** The least time between two writes of addresses to one record. */
const intervalMs = new Threshold('redis.loginAddressIntervalMs', 60_000, [1, 20]);

/**
 * The address to record for this key, in its shortest form, so that every framework's spelling gives the same tag.
 * Undefined if it is no IP address, and for a transition record, which stands for many devices.
 */
export function addressIn(bytes: Buffer | undefined, id: string): string | undefined {
  if (bytes === undefined || bytes.length > ADDRESS_BYTES_MAX || loginKeyOf(id)?.kind === 'transition')
    return undefined;
  // Gateways add a port, brackets or quotes, and Java a slash. A zone names an interface of the application's host.
  const text = bytes
    .toString('latin1')
    .trim()
    .replace(/^"(.*)"$|^\/(.*)/s, '$1$2');
  const [, host = text] = /^\[(.*)\](?::\d{1,5})?$/s.exec(text) ?? /^([\d.]+):\d{1,5}$/.exec(text) ?? [];
  if (isIPv4(host)) return host;
  const [address = ''] = host.split('%');
  if (!isIPv6(address)) return undefined;
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '');
}

/**
 * Adds the address to a record after the reply, if it is new and the record may be written again. An address that must
 * wait is not remembered, because the next check from it brings it again.
 * @param found the check's read
 */
export function recordAddress(requester: Requester, id: string, found: Answers['touch-due'], address: string): void {
  const { isDue, metadata } = found;
  if (metadata.tags.includes(ADDRESS_TAG + address)) return;
  // If a touch is due, the read has recorded no access, and so does not tell the time.
  if (!isDue && tagsWith(address, metadata) === undefined) return;
  writeInBackground(requester, ['address', id], async (patient) => {
    // The check's own write may have changed the revision.
    const query = { type: 'touch-due', id, ttlMs: null, skipBelow: 1, user: metadata.user ?? undefined } as const;
    const current = (await readTouchDue(patient, query))?.metadata;
    const tags = current?.user === metadata.user ? tagsWith(address, current) : undefined;
    if (current !== undefined && tags !== undefined) await setTags(patient, id, current.revision, tags);
  });
}

/**
 * The tags after a use at the time of the last access, or undefined if they stay as they are. The record itself holds the
 * time of its last new address, so that the interval applies across all proxies.
 */
function tagsWith(address: string, { tags, lastAccessedAt: nowMs }: SessionMetadata): string[] | undefined {
  const known = addressesIn(tags);
  if (known.includes(address)) return undefined;
  const lastMs = Number(tags.find((tag) => tag.startsWith(ADDRESS_TIME_TAG))?.slice(ADDRESS_TIME_TAG.length));
  // A record from another cluster's backup can have a time in the future.
  if (Number.isFinite(lastMs) && !intervalMs.isReachedBy(Math.abs(nowMs - lastMs))) return undefined;
  const others = tags.filter((tag) => !tag.startsWith(ADDRESS_TAG) && !tag.startsWith(ADDRESS_TIME_TAG));
  const kept = Math.min(ADDRESSES_MAX, limits.tagsMax - others.length - 1);
  if (kept < 1) return undefined;
  return [...others, ...[address, ...known].slice(0, kept).map((one) => ADDRESS_TAG + one), ADDRESS_TIME_TAG + nowMs];
}
