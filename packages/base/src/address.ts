/** Splits a validated `host:port`. An IPv6 host loses its brackets. */
export function splitHostPort(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(colon + 1)) };
}

/** The inverse of `splitHostPort`. */
export function joinHostPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether a host is on the loopback interface. The only name that counts is `localhost`. */
export function isLoopback(host: string): boolean {
  return /^((::ffff:)?127(\.(25[0-5]|(2[0-4]|1\d|[1-9])?\d)){3}|::1|0:0:0:0:0:0:0:1|localhost)$/i.test(host);
}
