/** PHP with Laravel, Symfony and Composer, as Debian's suites serve them. */
import { readdirSync } from 'node:fs';
import { readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runProgram } from '../program.ts';
import { debianSuite } from './debian-suite.ts';

const frameworks =
  `composer php-cli php-laravel-framework php-mockery php-predis php-redis php-sqlite3 php-symfony-browser-kit
  php-symfony-framework-bundle php-symfony-security-bundle php-symfony-security-csrf php-symfony-twig-bundle
  php-symfony-yaml php-zip phpunit php-doctrine-orm php-symfony-doctrine-bridge`.split(/\s+/);

export interface PhpSuite {
  /** Is quick the second time. Resolves to a reason if it cannot. */
  readonly install: () => Promise<string | undefined>;
  /** Runs PHP with its extensions, and with the suite's libraries on its include path. */
  php(...words: readonly string[]): string[];
  /** Runs a script of `/usr/bin`, such as `composer`. */
  tool(name: string, ...words: readonly string[]): string[];
}

/** Writes the settings that the packages' installation scripts would, and corrects the libraries' absolute paths. */
async function configure(folder: string, root: string): Promise<void> {
  const api = (await readdir(join(folder, 'usr/lib/php'))).find((name) => /^\d{8}$/.test(name)) ?? '';
  const files = (await readdir(join(folder, 'usr/lib/php', api))).filter((file) => !/^(ffi|readline)/.test(file));
  // Other extensions depend on the first three.
  const extensions = new Set(['pdo.so', 'xml.so', 'igbinary.so', ...files].filter((file) => files.includes(file)));
  const settings = [
    `extension_dir=${root}/usr/lib/php/${api}`,
    `include_path=${root}/usr/share/php`,
    ...[...extensions].map((file) => `${file === 'opcache.so' ? 'zend_extension' : 'extension'}=${file}`),
    'display_errors=0',
    'log_errors=1',
    'error_reporting=E_ALL & ~E_DEPRECATED',
  ];
  await writeFile(join(folder, 'php.ini'), `${settings.join('\n')}\n`);
  const { stdout } = await runProgram(['grep', '-rlF', '/usr/share/php', 'usr/share/php', 'usr/bin'], { cwd: folder });
  for (const file of stdout.split('\n').filter((path) => /(\.php|bin\/[a-z]+)$/.test(path))) {
    const code = await readFile(join(folder, file), 'utf8');
    await writeFile(join(folder, file), code.replaceAll(/(?<=['"])\/usr\/share\/php/g, `${root}/usr/share/php`));
  }
  // Laravel looks for its default settings where Composer would put them.
  await symlink('php/Illuminate/config', join(folder, 'usr/share/config'));
}

function phpSuite(name: string, packages: readonly string[]): PhpSuite {
  const { root, install, command } = debianSuite(name, packages, configure);
  const php = (...words: readonly string[]): string[] => {
    const binary = readdirSync(join(root, 'usr/bin')).find((file) => /^php\d/.test(file));
    return [...command(`usr/bin/${binary}`), '-n', '-c', join(root, 'php.ini'), ...words];
  };
  return { install, php, tool: (tool, ...words) => php(join(root, 'usr/bin', tool), ...words) };
}

export const stablePhp = phpSuite('trixie', frameworks);
export const newestPhp = phpSuite('sid', frameworks);
/** Laravel's packages do not admit Symfony 8. */
export const symfony8Php = phpSuite('sid', [
  ...frameworks.filter((name) => name !== 'php-laravel-framework'),
  'php-symfony-*/experimental',
]);
/** Later suites lack PHP_CodeSniffer. */
export const lintingPhp = phpSuite('bookworm', ['php-cli', 'php-codesniffer']);
