/** What the descriptions of Django and Flask share, since they are one package. */
import { spawnSync } from 'node:child_process';
import { readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cache, install, PATH } from '../../applications/install.ts';
import { Program } from '../../program.ts';
import type { Framework, Removal, Workspace } from '../framework.ts';
import { type Driver, spawnDriver } from '../transcripts/driver.ts';
import { inClone } from '../workspace.ts';

const SOURCE = 'integrations/python';
const folder = fileURLToPath(new URL(`../../../../${SOURCE}`, import.meta.url));
const programOf = (name: string): string => fileURLToPath(new URL(`../programs/${name}_shop.py`, import.meta.url));

/** Runs a test application, which imports the package from `path`, and further modules from its working directory. */
export function pythonShop(name: 'django' | 'flask', path = join(folder, 'src')): string[] {
  return ['env', `PYTHONPATH=.:${path}`, 'python', '-B', programOf(name)];
}

export const installedIn = ({ shared }: Workspace): string => join(shared, 'site-packages');

export async function installPackage(workspace: Workspace): Promise<void> {
  const { shared, source, origin, gitUrl, run } = workspace;
  const pip = ['python', '-m', 'pip', '--disable-pip-version-check'];
  // Like an editable installation, which saves each removal a build.
  if (origin === 'path') return symlink(join(source, 'src'), installedIn(workspace));
  let words = [`git+${gitUrl}#subdirectory=${SOURCE}`];
  if (origin === 'file') {
    const wheels = join(shared, 'wheels');
    await run([...pip, 'wheel', '--no-deps', '--wheel-dir', wheels, source]);
    words = (await readdir(wheels)).map((name) => join(wheels, name));
  }
  await run([...pip, 'install', '--no-deps', '--no-compile', '--target', installedIn(workspace), ...words]);
}

export const python = {
  source: SOURCE,
  async install() {
    if (spawnSync('micromamba', ['--version']).status !== 0) return 'there is no micromamba on this machine';
    await install(['python', 'python-logins']);
    return undefined;
  },
  async lint() {
    const env = { ...process.env, PATH, PYTHONPATH: 'src', PYTHONDONTWRITEBYTECODE: '1' };
    for (const command of [
      ['ruff', 'check', '--no-cache'],
      ['ruff', 'format', '--no-cache', '--check'],
      ['mypy', '--cache-dir', join(cache, 'mypy')],
      ['python', '-m', 'unittest', 'discover', '--start-directory', 'tests'],
    ])
      await new Program(command, { cwd: folder, env }).succeeded();
  },
} satisfies Partial<Framework>;

export async function pythonDriver(): Promise<Driver | string> {
  const command = ['python', '-B', inClone('e2e/src/logins/programs/drivers/driver.py')];
  return (
    (await python.install()) ??
    spawnDriver(['env', `PATH=${PATH}`, `PYTHONPATH=${inClone('integrations/python/src')}`, ...command])
  );
}

/** @param file begins in the package's module */
export function removal(name: Removal['case'], what: string, file: string, from: string, to: string): Removal {
  return { case: name, what, edits: [[`src/holdfast_logins/${file}`, from, to]] };
}
