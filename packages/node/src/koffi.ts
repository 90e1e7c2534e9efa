/** Release packages replace this file, because they bundle the binaries (`scripts/packing/native.mjs`). */
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** @throws if there is no binary for this system */
export function loadKoffi(): unknown {
  return createRequire(join(import.meta.dirname, 'koffi.js'))(`@koromix/koffi-linux-${process.arch}`);
}
