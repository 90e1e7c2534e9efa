import { networkInterfaces } from 'node:os';

export type Family = 4 | 6;

/** The families in which this machine has an address that is neither loopback nor link-local. Empty if that is not known. */
export function routableFamilies(): readonly Family[] {
  try {
    const routable = Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/i.test(address));
    return ([4, 6] as const).filter((wanted) => routable.some(({ family }) => family === `IPv${wanted}`));
  } catch {
    // Some sandboxes forbid listing the interfaces.
    return [];
  }
}
