/** What the descriptions of Django and Flask share, since they are one package. */
import { spawnSync } from 'node:child_process';
import { readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cache, install, PATH } from '../../applications/install.ts';
import { Program } from '../../program.ts';
import type { Framework, Removal, Workspace } from '../framework.ts';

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

/** @param file begins in the package's module */
export function removal(name: Removal['case'], what: string, file: string, from: string, to: string): Removal {
  return { case: name, what, edits: [[`src/holdfast_logins/${file}`, from, to]] };
}

const inCore = (name: Removal['case'], what: string, from: string, to: string): Removal =>
  removal(name, what, '_logins.py', from, to);

export const coreRemovals: readonly Removal[] = [
  inCore('rule-5', 'the log of a refusal', 'logger.info("Refused', 'logger.debug("Refused'),
  inCore(
    'rule-6',
    'a new secret',
    'is_allowed = ',
    'if self.check(login):\n            return login\n        is_allowed = ',
  ),
  inCore('rule-6', 'recent authentication', 'authenticated_at > RECENT_S', 'authenticated_at > math.inf'),
  inCore(
    'rule-7',
    "the administrator's record",
    'found = self._records.check(checks)',
    'found = self._records.check(checks[-1:])',
  ),
  inCore('refused-impersonation', 'the end of later records', 'if later := keys[', 'if later := [] and keys['),
  inCore('rule-10', 'clean headers', 'agent = _clean(agent)', 'agent = agent or ""'),
  inCore(
    'rule-11',
    'the transition record',
    'if self.check(login, keeps_expiry=keeps_expiry, address=address):',
    'if not login.secrets or self.check(login, keeps_expiry=keeps_expiry, address=address):',
  ),
  inCore(
    'transition',
    'its deletion at a logout',
    'dict.fromkeys([transition, *keys])}',
    'keys if key != transition} | {transition: True}',
  ),
  inCore('two-applications', 'the prefix in a list', 'rows(user.id, prefix)', 'rows(user.id, prefix[:4])'),
  inCore('rule-13', 'PENDING', 'state="pending", ', ''),
  inCore(
    'rule-13',
    'the end of a whole row',
    'delete_all(keys, "other-device")\n                return',
    'delete(key, "other-device")\n                return',
  ),
  inCore('rule-14', "the end of the other user's login", '            self.end(admitted, "replaced")\n', ''),
  removal('odd-user', 'the type of an ID', '_login.py', 'not isinstance(value, str | int)', 'False'),
];
