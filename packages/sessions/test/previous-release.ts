/** The state machine of the previous release, bundled from the history of this clone. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { withThresholds } from '@holdfast/base';
import { build } from 'esbuild';
import type { SessionMachine } from '../src/index.ts';

/** Release 0.11.0. */
export const previousCommit = '4c36e0817c34866c897a55469197a939733c4707';
const packages = ['base', 'protocol', 'raft', 'sessions', 'storage', 'tables'];
const root = fileURLToPath(new URL('../../..', import.meta.url));

export interface Release {
  readonly SessionMachine: typeof SessionMachine;
  readonly MACHINE_VERSION_MAX: number;
  readonly operationCodes: Readonly<Record<string, number>>;
  readonly withThresholds: typeof withThresholds;
}

export function hasHistory(): boolean {
  return spawnSync('git', ['cat-file', '-e', previousCommit], { cwd: root }).status === 0;
}

/** It shares only third-party packages with the current code. */
export async function loadPreviousRelease(): Promise<Release> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-previous-'));
  try {
    const sources = packages.map((name) => `packages/${name}/src`);
    const archive = join(directory, 'sources.tar');
    execFileSync('git', ['archive', '--output', archive, previousCommit, ...sources], { cwd: root });
    execFileSync('tar', ['-xf', archive], { cwd: directory });
    await symlink(join(root, 'packages/protocol/node_modules'), join(directory, 'node_modules'));
    const contents = `
      export { SessionMachine } from '@holdfast/sessions';
      export { MACHINE_VERSION_MAX, operationCodes } from '@holdfast/protocol';
      export { withThresholds } from '@holdfast/base';`;
    const outfile = join(directory, 'release.mjs');
    await build({
      stdin: { contents, resolveDir: directory },
      absWorkingDir: directory,
      alias: Object.fromEntries(packages.map((name) => [`@holdfast/${name}`, `./packages/${name}/src/index.ts`])),
      packages: 'external',
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node20.19',
      outfile,
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
