/** What the descriptions of Laravel and Symfony share. */
import assert from 'node:assert/strict';
import { appendFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { lintingPhp, type PhpSuite, stablePhp } from '../../applications/php-suites.ts';
import { Program, runProgram } from '../../program.ts';
import type { Origin, Removal } from '../framework.ts';
import { type Driver, spawnDriver } from '../transcripts/driver.ts';
import { inClone } from '../workspace.ts';

type PhpFramework = 'laravel' | 'symfony';
export const PHP_SOURCE = 'integrations/php';

export const phpProgram = (name: PhpFramework, file = 'index.php'): string =>
  inClone(`e2e/src/logins/programs/${name}/${file}`);

export const phpApplication = (name: PhpFramework, port: number | string, suite = stablePhp): string[] => [
  ...['env', 'PHP_CLI_SERVER_WORKERS=6'],
  ...suite.php('-S', `127.0.0.1:${port}`, phpProgram(name)),
];

const run = (command: readonly string[], cwd: string, env = process.env): Promise<void> =>
  new Program(command, { cwd, env }).succeeded();

/** The libraries that Debian supplies in Composer's place, with their versions, so that the packages' ranges are checked. */
async function librariesOf(suite: PhpSuite): Promise<Record<string, string>> {
  const code = String.raw`$hasLaravel = @include 'Illuminate/autoload.php';
    require_once 'Symfony/Bundle/FrameworkBundle/autoload.php';
    echo $hasLaravel ? Illuminate\Foundation\Application::VERSION : '', ' ', Symfony\Component\HttpKernel\Kernel::VERSION;`;
  const [laravel = '', symfony = ''] = (await runProgram(suite.php('-r', code))).stdout.split(' ');
  const components = ['framework-bundle', 'security-bundle', 'http-foundation', 'http-kernel'];
  return {
    ...(laravel !== '' && { 'laravel/framework': laravel }),
    'psr/log': '3.0.0',
    ...Object.fromEntries(components.map((name) => [`symfony/${name}`, symfony])),
  };
}

/** Installs a package in a new project, in one of the manual's three ways, and without Packagist. */
export async function requirePackage(
  name: PhpFramework,
  project: string,
  { suite = stablePhp, source = inClone(PHP_SOURCE), origin = 'path' as Origin } = {},
): Promise<void> {
  const reason = await suite.install();
  assert.ok(reason === undefined, reason);
  const env = { ...process.env, COMPOSER_HOME: join(project, '.composer'), COMPOSER_ALLOW_SUPERUSER: '1' };
  const composer = (...words: string[]) => run(suite.tool('composer', '--no-interaction', ...words), project, env);
  const repositories: object[] = [{ 'packagist.org': false }];
  const built = join(project, 'packages');
  if (origin === 'path') repositories.push({ type: 'path', url: `${source}/*`, options: { symlink: false } });
  else await mkdir(built);
  if (origin === 'file') repositories.push({ type: 'artifact', url: built });
  for (const part of ['logins', name]) {
    if (origin === 'file') await composer('archive', '--working-dir', join(source, part), '--dir', built);
    if (origin !== 'git') continue;
    // The manual pushes a commit of the package's folder. This repository gets the folder as it is.
    const git = ['git', '-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', '--git-dir', join(built, part)];
    await run([...git, 'init', '--bare', '--initial-branch=main'], project);
    for (const words of [
      ['add', '.'],
      ['commit', '--message', part],
    ])
      await run([...git, '--work-tree=.', ...words], join(source, part));
    repositories.push({ type: 'git', url: pathToFileURL(join(built, part)).href });
  }
  await writeFile(join(project, 'composer.json'), JSON.stringify({ repositories, replace: await librariesOf(suite) }));
  const wanted = origin === 'git' ? [`holdfast/${name}:dev-main`, 'holdfast/logins:dev-main'] : [`holdfast/${name}`];
  await composer('require', '--no-audit', ...wanted);
}

/** Prepares an instance for the tests of failovers and policies, in which the package only handles sessions. */
export async function prepareWithoutLogins(name: PhpFramework, directory: string): Promise<void> {
  if (name === 'laravel') await appendFile(join(directory, '../laravel.sqlite'), '');
  await requirePackage(name, directory);
  if (name === 'laravel') await appendFile(join(directory, '.env'), '\nHOLDFAST_LOGINS=false\n');
  else await writeFile(join(directory, 'settings.yaml'), 'holdfast: { logins: false }');
}

/** Checks PSR-12, and the syntax on the oldest PHP at hand. */
export async function lintPhp(): Promise<void> {
  await lintingPhp.install();
  const source = inClone(PHP_SOURCE);
  await run(lintingPhp.tool('phpcs', '--standard=PSR12', '--extensions=php', '.'), source);
  for (const file of await readdir(source, { recursive: true })) {
    if (file.endsWith('.php')) await run(lintingPhp.php('-l', file), source);
  }
}

export async function phpDriver(): Promise<Driver | string> {
  const words = [inClone('e2e/src/logins/programs/drivers/driver.php'), inClone(`${PHP_SOURCE}/logins`)];
  return (await stablePhp.install()) ?? spawnDriver(stablePhp.php(...words));
}

export const removal = (name: Removal['case'], what: string, ...edits: Removal['edits']): Removal => ({
  case: name,
  what,
  edits,
});
