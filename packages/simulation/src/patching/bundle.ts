/** Compiles the simulator and the product into one file, which loads and runs much faster than the sources. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import type { SourcePatch } from './source-patch.ts';

const root = new URL('../../../../', import.meta.url);

/**
 * Calls `use` with the path of a temporary CommonJS bundle.
 * @param entry relative to the simulator's `src`
 * @throws {Error} if a patch does not apply
 */
export async function withBundle<T>(
  entry: string,
  patches: readonly SourcePatch[],
  use: (path: string) => T | Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-simulation-'));
  const outfile = join(directory, 'simulation.cjs');
  try {
    await build({
      entryPoints: [fileURLToPath(new URL(`packages/simulation/src/${entry}`, root))],
      outfile,
      bundle: true,
      platform: 'node',
      target: 'node20',
      conditions: ['@holdfast/source'],
      banner: { js: '"use strict";' },
      // The Redis package locates the Lua VM relative to itself.
      define: { 'import.meta.url': JSON.stringify(new URL('packages/redis/src/index.ts', root)) },
      logLevel: 'silent',
      plugins: [nativeModules, withoutLibp2p, patching(patches)],
    });
    return await use(outfile);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Returns the patched sources by absolute path. @throws {Error} unless each patch matches exactly once */
export function patchedSources(patches: readonly SourcePatch[]): Map<string, string> {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of patches) {
    const path = fileURLToPath(new URL(file, root));
    const parts = (sources.get(path) ?? readFileSync(path, 'utf8')).split(find);
    if (parts.length !== 2)
      throw new Error(`${file} contains ${JSON.stringify(find)} ${parts.length - 1} times, not once`);
    sources.set(path, parts.join(replace));
  }
  return sources;
}

const nativeModules: Plugin = {
  name: 'native-modules',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^(classic-level|msgpackr)$/ }, ({ path, importer }) => ({
      path: createRequire(importer).resolve(path),
      external: true,
    })),
};

/** Stubs out libp2p, which would be most of the bundle. The simulator has its own network. */
const withoutLibp2p: Plugin = {
  name: 'without-libp2p',
  setup: ({ onLoad }) =>
    onLoad({ filter: /transport.src.(libp2p-host|identity)\.ts$/ }, () => ({
      contents: 'export let createHost, generatePrivateKey, peerIdOf;',
    })),
};

function patching(patches: readonly SourcePatch[]): Plugin {
  return {
    name: 'patching',
    setup({ onLoad }) {
      for (const [file, contents] of patchedSources(patches)) {
        onLoad({ filter: new RegExp(basename(file)) }, ({ path }) =>
          path === file ? { contents, loader: 'ts' } : undefined,
        );
      }
    },
  };
}
