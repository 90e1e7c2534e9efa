import { createRequire } from 'node:module';
import type * as simulator from '../index.ts';
import { withBundle } from './bundle.ts';

let loaded: Promise<typeof simulator> | undefined;

/** The unpatched simulator as a bundle, which runs faster than its sources. */
export function loadSimulator(): Promise<typeof simulator> {
  loaded ??= withBundle('index.ts', [], createRequire(import.meta.url));
  return loaded;
}
