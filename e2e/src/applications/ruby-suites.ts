/** Ruby with Rails, as Debian's suites serve them. */
import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { debianSuite } from './debian-suite.ts';

const rubyPackages = ['actioncable', 'activerecord', 'bcrypt', 'railties', 'redis', 'sqlite3'];
const common = ['bundler', 'puma', ...rubyPackages.map((name) => `ruby-${name}`)];
const GEMS = 'usr/share/rubygems-integration/all';
const VENDOR = 'usr/lib/ruby/vendor_ruby';

export interface RubySuite {
  /** Resolves to a reason if it cannot. */
  install(): Promise<string | undefined>;
  /** The command that runs one of the suite's Ruby programs, such as `bundle`, with its gems and those in `GEM_HOME`. */
  command(program: string): string[];
  /** The command that runs Ruby itself. */
  readonly ruby: string;
}

const bookworm = debianSuite('bookworm', [...common, 'ruby-devise', 'ruby-redis-actionpack']);

/** Only bookworm has Devise, which is plain Ruby, like the gems that it needs. */
async function copyDevise(root: string): Promise<void> {
  for (const folder of [`${GEMS}/gems`, `${GEMS}/specifications`, VENDOR]) {
    const names = await readdir(join(bookworm.root, folder));
    for (const name of names.filter((one) => /^(devise|orm_adapter|responders|warden)\b/.test(one)))
      await cp(join(bookworm.root, folder, name), join(root, folder, name), { recursive: true });
  }
  // Rails 7.2 refuses this form of a deprecation.
  const devise = (await readdir(join(root, GEMS, 'gems'))).find((name) => name.startsWith('devise-'));
  const file = join(root, GEMS, `gems/${devise}/lib/devise/models/authenticatable.rb`);
  await writeFile(file, (await readFile(file, 'utf8')).replace(/^ *deprecate_constant .*\n/m, ''));
}

function rubySuite(suite: typeof bookworm): RubySuite {
  const { root } = suite;
  const ruby = join(root, 'ruby');
  const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

  /** Ruby's built-in paths lead to the machine's own files, so a script names those of the suite. */
  async function writeScript(): Promise<void> {
    const version = (await readdir(join(root, 'usr/lib/ruby/gems')))[0] ?? '';
    const triplet = (await readdir(join(root, 'usr/lib'))).find((name) => name.endsWith('-linux-gnu'));
    const under = (...folders: string[]): string => quoted(folders.map((folder) => join(root, folder)).join(':'));
    const native = `usr/lib/${triplet}`;
    const libraries = under(
      ...[`${VENDOR}/${version}`, `${native}/ruby/vendor_ruby/${version}`, VENDOR],
      ...[`usr/lib/ruby/${version}`, `${native}/ruby/${version}`],
    );
    const gems = under(
      ...[GEMS, `usr/share/rubygems-integration/${version}`, `${native}/rubygems-integration/${version}`],
      ...[`usr/lib/ruby/gems/${version}`, `${native}/ruby/gems/${version}`],
    );
    const lines = [
      '#!/bin/sh',
      `export RUBYLIB="\${RUBYLIB:+$RUBYLIB:}"${libraries} GEM_PATH=${gems}`,
      `exec ${suite.command('usr/bin/ruby').map(quoted).join(' ')} "$@"`,
    ];
    await writeFile(`${ruby}-${process.pid}`, `${lines.join('\n')}\n`, { mode: 0o755 });
    await rename(`${ruby}-${process.pid}`, ruby);
  }

  async function install(): Promise<string | undefined> {
    if (existsSync(ruby)) return undefined;
    const reason = (await bookworm.install()) ?? (await suite.install());
    if (reason !== undefined) return reason;
    if (suite !== bookworm) await copyDevise(root);
    // RuboCop looks for this data in the machine's own folder, and then here.
    const widths = join(root, 'usr/share/ruby-unicode-display-width');
    if (existsSync(widths)) await cp(widths, join(root, 'usr/lib/ruby/data'), { recursive: true });
    await writeScript();
    return undefined;
  }

  return { install, ruby, command: (program) => [ruby, join(root, 'usr/bin', program)] };
}

export const oldestRuby = rubySuite(bookworm);
export const stableRuby = rubySuite(debianSuite('trixie', [...common, 'ruby-redis-clustering', 'rubocop']));
export const newestRuby = rubySuite(debianSuite('sid', [...common, 'ruby-redis-clustering']));
