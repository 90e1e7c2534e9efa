/** Parses the node addresses that users supply. */
import { isLoopback, splitHostPort } from '@holdfast/base';
import { excerpt, invalid, problemOf } from '@holdfast/protocol';
import { parseHostPort } from '@holdfast/transport/host-port';

const DEFAULT_PORT = 7_400;

/**
 * Accepts an array or a comma-separated string. Trims whitespace, and adds the default port where it is missing.
 * @throws {RequestError} VALIDATION
 */
export function nodeAddresses(nodes: unknown): string[] {
  const given: unknown = typeof nodes === 'string' ? nodes.split(',') : nodes;
  if (!Array.isArray(given)) throw invalid(`nodes is ${shown(nodes)}`, `pass addresses, as in nodes: ['${EXAMPLE}']`);
  const addresses = given.map(nodeAddress);
  if (addresses.length === 0)
    throw invalid('no node address was specified', `pass at least one address, as in nodes: ['${EXAMPLE}']`);
  return [...new Set(addresses)];
}

export function isOnLoopback(address: string): boolean {
  // In a multiaddr, the host is the second part.
  if (address.startsWith('/')) return isLoopback(address.split('/')[2] ?? '');
  return isLoopback(/:\d+$/.test(address) ? splitHostPort(address).host : address.replace(/^\[|\]$/g, ''));
}

const EXAMPLE = `127.0.0.1:${DEFAULT_PORT}`;

function nodeAddress(given: unknown): string {
  const text = typeof given === 'string' ? given.trim() : '';
  const what = `the address of a node is ${shown(given)}`;
  if (text === '') throw invalid(what, `write it as host:port, such as ${EXAMPLE}`);
  // Multiaddrs are parsed by the transport.
  if (text.startsWith('/')) return text;
  const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(text)?.[0];
  if (scheme !== undefined) {
    throw invalid(
      `${what}, but URLs are not supported`,
      `write it as host:port: ${/^[^/?#]*/.exec(text.slice(scheme.length))?.[0]}`,
    );
  }
  const hasPort = text.startsWith('[') ? !text.endsWith(']') : text.includes(':');
  const address = hasPort ? text : `${text}:${DEFAULT_PORT}`;
  try {
    if (parseHostPort(address).port > 0) return address;
  } catch (error) {
    throw invalid(problemOf(error), `write it as host:port, such as ${EXAMPLE}, or [::1]:${DEFAULT_PORT}`);
  }
  throw invalid(what, 'specify the port that the node listens on');
}

function shown(value: unknown): string {
  return typeof value === 'string' ? excerpt(value, 80) : String(value);
}
