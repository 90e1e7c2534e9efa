/** Release 0.10.0, built from the history of this clone. */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Program } from './program.ts';

const COMMIT = 'bd2473566';
const root = fileURLToPath(new URL('../..', import.meta.url));

/** Resolves to the release's directory, which stays in the cache. */
export async function builtRelease(): Promise<string> {
  const directory = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast/releases', COMMIT);
  if (existsSync(join(directory, 'node_modules/.setup-stamp'))) return directory;
  await mkdir(directory, { recursive: true });
  const script = `git archive ${COMMIT} | tar -x -C "$0"`;
  await new Program(['bash', '-o', 'pipefail', '-c', script, directory], { cwd: root }).succeeded();
  await new Program([process.execPath, 'scripts/setup.mjs'], { cwd: directory }).succeeded();
  return directory;
}
