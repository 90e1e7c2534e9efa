/** Loads Koffi, the FFI addon. In releases, `scripts/packing/native.mjs` replaces this file to load a bundled binary. */
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** @throws if there is no binary for this system */
export function loadKoffi(): unknown {
  return createRequire(join(import.meta.dirname, 'koffi.js'))(`@koromix/koffi-linux-${process.arch}`);
}
