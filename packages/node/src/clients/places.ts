import { isIP } from 'node:net';
import { formatAddress, parseAddress } from '@holdfast/transport';
import { names, slowLookupMs } from '@holdfast/transport/names';

/** What an address stands for, as of now. */
export type PlacesOf = (address: string) => Promise<readonly string[]>;

/**
 * The places that an address stands for. One name may stand for all nodes, as that of a headless service in Kubernetes
 * does, and this node may be among them: then each is a place of its own. Else the name stays, which may move.
 */
export const placesOf: PlacesOf = async (address) => {
  try {
    const { host, port, peerId } = parseAddress(address);
    const found = await names.resolve(host);
    // A machine may have one address of each family, as `localhost` has: whoever dials the name finds the right one.
    const isOne = [4, 6].every((version) => found.filter((ip) => isIP(ip) === version).length <= 1);
    return isOne || peerId !== undefined ? [address] : found.map((ip) => formatAddress({ host: ip, port }));
  } catch {
    // Whoever dials it learns what is wrong with it.
    return [address];
  }
};

/**
 * As `placesOf`, but a slow name stands for itself, so that a caller with several names is not held up by one. The
 * lookup continues, and the caller's next round uses its result.
 */
export const promptPlacesOf: PlacesOf = (address) =>
  new Promise((resolve) => {
    const timer = setTimeout(() => resolve([address]), 2 * slowLookupMs);
    void placesOf(address)
      .then(resolve)
      .finally(() => clearTimeout(timer));
  });
