/** An earlier release, built from the history of this clone. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { previousCommit } from '../../packages/sessions/test/previous-release.ts';
import { Program } from './program.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Resolves to the release's directory, which stays in the cache. */
export async function builtRelease(commit = previousCommit): Promise<string> {
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache');
  const directory = join(cache, 'holdfast/releases', commit.slice(0, 9));
  const isBuilt = () => existsSync(join(directory, 'node_modules/.setup-stamp'));
  if (isBuilt()) return directory;
  await mkdir(dirname(directory), { recursive: true });
  // Test files run at the same time, so another process may need this release too, and finish first.
  const own = await mkdtemp(`${directory}-`);
  try {
    const script = `git archive ${commit} | tar -x -C "$0"`;
    await new Program(['bash', '-o', 'pipefail', '-c', script, own], { cwd: root }).succeeded();
    await new Program([process.execPath, 'scripts/setup.mjs'], { cwd: own }).succeeded();
    await rename(own, directory).catch((error) => isBuilt() || Promise.reject(error));
  } finally {
    await rm(own, { recursive: true, force: true });
  }
  return directory;
}
