import { isIP, isIPv6 } from 'node:net';
import { TransportError } from './errors.ts';

/** Parses `host:port` or `[v6]:port` without loading libp2p. @throws {TransportError} `INVALID_ADDRESS` */
export function parseHostPort(text: string): { readonly host: string; readonly port: number } {
  const colon = text.lastIndexOf(':');
  if (colon <= 0) throw invalidAddress(text, 'expected host:port');
  const bracketed = text.startsWith('[') && text[colon - 1] === ']';
  const host = bracketed ? text.slice(1, colon - 1) : text.slice(0, colon);
  if (bracketed ? !isIPv6(host) : host.includes(':')) {
    throw invalidAddress(text, 'write an IPv6 address as [address]:port');
  }
  if (isIP(host) === 0 && !/^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*\.?$/i.test(host)) {
    throw invalidAddress(text, 'the host is not a valid IP address or hostname');
  }
  return { host, port: parsePort(text, text.slice(colon + 1)) };
}

export function parsePort(text: string, digits: string): number {
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : -1;
  if (port < 0 || port > 65_535) throw invalidAddress(text, 'the port must be a number from 0 to 65535');
  return port;
}

export function invalidAddress(address: string, problem: string): TransportError {
  return new TransportError({ code: 'INVALID_ADDRESS', address, problem });
}
