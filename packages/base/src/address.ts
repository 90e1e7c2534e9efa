/** Splits a validated `host:port`. An IPv6 host loses its brackets. */
export function splitHostPort(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(colon + 1)) };
}

export function joinHostPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether a host is on the loopback interface. The only name that counts is `localhost`. */
export function isLoopback(host: string): boolean {
  return /^((::ffff:)?127(\.(25[0-5]|(2[0-4]|1\d|[1-9])?\d)){3}|::1|0:0:0:0:0:0:0:1|localhost)$/i.test(host);
}

/** A listener on `[::]` sees an IPv4 address as `::ffff:10.0.0.1`. This returns the address as people write it. */
export function withoutIPv4Mapping(host = ''): string {
  return host.replace(/^::ffff:(?=\d+\.)/i, '');
}

/**
 * TCP keep-alive options for listeners and connections between nodes. A probe after 30 s of silence finds dead peers,
 * and keeps firewalls from forgetting an idle connection.
 */
export const tcpKeepAlive = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

/** Listens on `host`. `::` stands for all addresses of both families, so a kernel without IPv6 gets `0.0.0.0` instead. */
export async function listenOnHost<T>(host: string, listen: (host: string) => Promise<T>): Promise<T> {
  try {
    return await listen(host);
  } catch (error) {
    if (host !== '::' || !String(error).includes('EAFNOSUPPORT')) throw error;
    return listen('0.0.0.0');
  }
}
