/** Parses and formats `host:port` addresses and multiaddrs, without loading libp2p. */
import { isIPv4, isIPv6 } from 'node:net';
import { invalidAddress, parseHostPort } from './host-port.ts';

export interface Address {
  /** IP or DNS name, without brackets. */
  readonly host: string;
  readonly port: number;
  /** The expected peer. Undefined accepts any. */
  readonly peerId: string | undefined;
}

/**
 * Reads `host:port`, `[v6]:port`, or a multiaddr over TCP such as `/ip4/…/tcp/…/p2p/…`.
 * @throws {TransportError} `INVALID_ADDRESS`
 */
export function parseAddress(text: string): Address {
  return text.startsWith('/') ? parseMultiaddr(text) : { ...parseHostPort(text), peerId: undefined };
}

const anyHost = (): boolean => true;
/** The host protocols of a multiaddr, each with the validator of its value. */
const hostKinds: ReadonlyMap<string, (host: string) => boolean> = new Map([
  ['ip4', isIPv4],
  ['ip6', isIPv6],
  ['dns', anyHost],
  ['dns4', anyHost],
  ['dns6', anyHost],
]);
/** Base58, as peer ids are written. */
const peerIdText = /^[1-9A-HJ-NP-Za-km-z]+$/;

function parseMultiaddr(text: string): Address {
  const [, kind = '', host = '', transport, port = '', next, peerId, ...rest] = text.split('/');
  if (hostKinds.get(kind)?.(host) !== true || transport !== 'tcp') {
    throw invalidAddress(text, 'a multiaddr must start with /ip4, /ip6 or /dns, followed by /tcp');
  }
  if ((next !== undefined && next !== 'p2p') || rest.length > 0) {
    throw invalidAddress(text, 'only /p2p may follow /tcp');
  }
  if (next !== undefined && !peerIdText.test(peerId ?? ''))
    throw invalidAddress(text, '/p2p must be followed by a valid peer id');
  return { ...parseHostPort(`${isIPv6(host) ? `[${host}]` : host}:${port}`), peerId };
}

export function formatAddress({ host, port }: Pick<Address, 'host' | 'port'>): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
