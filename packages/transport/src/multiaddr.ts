/** Converts addresses to and from libp2p's multiaddrs. */

import { isIPv4, isIPv6, SocketAddress } from 'node:net';
import { withoutIPv4Mapping } from '@holdfast/base';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import type { Address } from './address.ts';

/** The multiaddr to dial or listen on, without a peer id. */
export function toMultiaddr({ host, port }: Pick<Address, 'host' | 'port'>): Multiaddr {
  const kind = isIPv4(host) ? 'ip4' : isIPv6(host) ? 'ip6' : 'dns';
  return multiaddr(`/${kind}/${host}/tcp/${port}`);
}

export function hostAndPort(address: Multiaddr): Pick<Address, 'host' | 'port'> {
  const components = address.getComponents();
  const pick = (names: readonly string[]) => components.find(({ name }) => names.includes(name))?.value;
  const given = pick(['ip4', 'ip6', 'dns', 'dns4', 'dns6']) ?? '';
  // A multiaddr writes an IPv4-mapped address in hexadecimal. `SocketAddress` restores the dotted form.
  const host = isIPv6(given)
    ? withoutIPv4Mapping(new SocketAddress({ address: given, family: 'ipv6' }).address)
    : given;
  return { host, port: Number(pick(['tcp']) ?? 0) };
}
