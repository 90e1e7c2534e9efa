/** Unpacks packages of any Debian suite into the cache, so that tests can run newer frameworks than the machine's own. It needs no root. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Program } from '../program.ts';
import { cache } from './install.ts';

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
const experimental = /^(.+)\/experimental$/;

interface DebianSuite {
  /** Holds `usr`, with the packages and all that they depend on, down to the C library. */
  readonly root: string;
  /** Is quick the second time. Resolves to a reason if this machine has no source of Debian's packages. @throws if a download fails */
  install(): Promise<string | undefined>;
  /** The command that runs a binary, such as `usr/bin/ruby`, with the suite's libraries. Only valid after `install`. */
  command(binary: string): string[];
}

const outputOf = (program: string, ...words: string[]): string =>
  spawnSync(program, words, { encoding: 'utf8' }).stdout ?? '';

/** The mirror from which the machine's apt takes Debian's main archive. */
function mirror(): string | undefined {
  const targets = outputOf('apt-get', 'indextargets', '--no-release-info', '--format', '$(REPO_URI)');
  return targets.split('\n').find((uri) => uri.endsWith('/debian/'));
}

/** Downloads with an apt state of its own, in which nothing is installed. Resolves to the files. */
async function download(state: string, uri: string, suite: string, packages: readonly string[]): Promise<string[]> {
  const archives = join(state, 'archives');
  for (const folder of ['lists/partial', 'archives/partial', 'empty'])
    await mkdir(join(state, folder), { recursive: true });
  await writeFile(join(state, 'status'), '');
  const patterns = packages.flatMap((name) => experimental.exec(name)?.[1] ?? []);
  const suites = patterns.length === 0 ? [suite] : [suite, 'experimental'];
  await writeFile(
    join(state, 'sources.list'),
    suites.map((name) => `deb [signed-by=${KEYRING}] ${uri} ${name} main\n`),
  );
  const pins = patterns.map((pattern) => `Package: ${pattern}\nPin: release a=experimental\nPin-Priority: 900\n\n`);
  await writeFile(join(state, 'preferences'), pins);
  const options = Object.entries({
    'Dir::State': state,
    'Dir::State::status': join(state, 'status'),
    'Dir::Cache': state,
    'Dir::Cache::archives': archives,
    'Dir::Etc::sourcelist': join(state, 'sources.list'),
    'Dir::Etc::sourceparts': join(state, 'empty'),
    'Dir::Etc::preferences': join(state, 'preferences'),
    'Dir::Etc::preferencesparts': join(state, 'empty'),
    'Acquire::Retries': 3,
    'Acquire::IndexTargets::deb::DEP-11::DefaultEnabled': false,
  }).map(([name, value]) => `-o${name}=${value}`);
  // The machine's hooks would clean or refresh its own caches.
  await writeFile(join(state, 'apt.conf'), '#clear APT::Update;\n#clear DPkg;\n');
  const apt = (...words: string[]) =>
    new Program(['apt-get', '-qq', '-c', join(state, 'apt.conf'), ...options, ...words]).succeeded();
  await apt('update', '--error-on=any');
  const names = packages.filter((name) => !experimental.test(name));
  await apt('install', '--yes', '--download-only', '--no-install-recommends', ...names);
  return (await readdir(archives)).filter((file) => file.endsWith('.deb')).map((file) => join(archives, file));
}

/** Absolute links would lead to the machine's own files. */
async function redirectLinks(folder: string, root: string): Promise<void> {
  for (const link of outputOf('find', folder, '-type', 'l', '-lname', '/*').split('\n').filter(Boolean)) {
    const target = await readlink(link);
    await rm(link);
    await symlink(join(root, target), link);
  }
}

/**
 * @param suite such as `trixie`. The packages of `sid` change daily, so they are unpacked again each month.
 * @param packages An entry such as `php-symfony-*` followed by `/experimental` names no package, but takes those that match from there.
 * @param adjust makes further changes in `folder`, which then becomes `root`. No package's installation script runs.
 */
export function debianSuite(
  suite: string,
  packages: readonly string[],
  adjust?: (folder: string, root: string) => Promise<void>,
): DebianSuite {
  const month = suite === 'sid' ? new Date().toISOString().slice(0, 7) : '';
  const hash = createHash('sha256').update([month, ...packages].join(' '));
  const root = join(cache, 'debian', `${suite}-${hash.digest('hex').slice(0, 12)}`);

  async function install(): Promise<string | undefined> {
    if (existsSync(root)) return undefined;
    const uri = mirror();
    if (uri === undefined || !existsSync(KEYRING)) return "this machine's apt has no source of Debian's packages";
    await mkdir(dirname(root), { recursive: true });
    const state = await mkdtemp(`${root}-`);
    try {
      const folder = join(state, 'root');
      for (const file of await download(state, uri, suite, packages))
        await new Program(['dpkg-deb', '--extract', file, folder]).succeeded();
      await redirectLinks(folder, root);
      await adjust?.(folder, root);
      // Another test process may have finished first.
      await rename(folder, root).catch((error) => existsSync(root) || Promise.reject(error));
    } finally {
      await rm(state, { recursive: true, force: true });
    }
    return undefined;
  }

  function command(binary: string): string[] {
    const [triplet, loader] =
      process.arch === 'arm64'
        ? ['aarch64-linux-gnu', 'ld-linux-aarch64.so.1']
        : ['x86_64-linux-gnu', 'ld-linux-x86-64.so.2'];
    // Suites before trixie keep the C library outside `usr`.
    const folders = ['usr/lib', 'lib'].map((folder) => join(root, folder, triplet));
    const found = folders.map((folder) => join(folder, loader)).find(existsSync) ?? loader;
    return [found, '--library-path', folders.join(':'), join(root, binary)];
  }

  return { root, install, command };
}
