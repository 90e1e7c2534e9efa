import { isIP } from 'node:net';
import { formatAddress, parseAddress } from '@holdfast/transport';
import { names, SLOW_LOOKUP_MS } from '@holdfast/transport/names';

export type ResolveAddress = (address: string) => Promise<readonly string[]>;

/**
 * If a DNS name covers several nodes, as a headless Kubernetes service does, returns an address for each, possibly
 * including this node. Otherwise returns the name itself, because its IP address may change.
 */
export const resolveAddress: ResolveAddress = async (address) => {
  try {
    const { host, port, peerId } = parseAddress(address);
    const found = await names.resolve(host);
    // One machine may have an address in each family, as `localhost` does. Dialing the name finds the right one.
    const isOne = [4, 6].every((version) => found.filter((ip) => isIP(ip) === version).length <= 1);
    return isOne || peerId !== undefined ? [address] : found.map((ip) => formatAddress({ host: ip, port }));
  } catch {
    // The dial will report the error.
    return [address];
  }
};

/**
 * Like `resolveAddress`, but returns a name unresolved if its lookup is slow, so that one name does not delay the
 * others. The lookup continues, and a later call can use its result.
 */
export const resolvePromptly: ResolveAddress = (address) =>
  new Promise((resolve) => {
    const timer = setTimeout(() => resolve([address]), 2 * SLOW_LOOKUP_MS);
    void resolveAddress(address)
      .then(resolve)
      .finally(() => clearTimeout(timer));
  });
