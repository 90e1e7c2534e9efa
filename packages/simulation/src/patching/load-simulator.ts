import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';
import type * as simulator from '../index.ts';
import { withBundle } from './bundle.ts';

let loaded: Promise<typeof simulator> | undefined;

/** The unpatched simulator as a bundle, for processes that run under tsx. */
export function loadSimulator(): Promise<typeof simulator> {
  loaded ??= withBundle('index.ts', [], (filename) => {
    const module = { exports: {} as typeof simulator };
    // Unlike `require`, this bypasses the transforms of tsx.
    compileFunction(readFileSync(filename, 'utf8'), ['module', 'require'], { filename })(
      module,
      createRequire(filename),
    );
    return module.exports;
  });
  return loaded;
}
