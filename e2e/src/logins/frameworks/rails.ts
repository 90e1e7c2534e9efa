import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { recipe, replaced } from '../../applications/recipes.ts';
import { newestRuby, oldestRuby, type RubySuite, stableRuby } from '../../applications/ruby-suites.ts';
import { Program } from '../../program.ts';
import type { Variant } from '../cases/index.ts';
import type { Workspace } from '../framework.ts';
import { type Driver, spawnDriver } from '../transcripts/driver.ts';
import { inClone } from '../workspace.ts';
import { firstScreen, tenantsWithoutSetting } from './rails-application-cases.ts';
import * as own from './rails-cases.ts';
import { removals } from './rails-removals.ts';

const SOURCE = 'integrations/rails';
const PROGRAM = 'e2e/src/logins/programs/rails';
/** The application for the other tests, which run it on the machine's Ruby, and take only the session cache from the gem. */
export const railsProgram = inClone(`${PROGRAM}/config.ru`);
export const railsLibrary = inClone(`${SOURCE}/lib`);

/** A path needs no installation, which saves each removal a run of Bundler. */
function variablesOf({ origin, shared, source }: Workspace): string[] {
  if (origin === 'path') return ['env', `RUBYLIB=${source}/lib`];
  // A suite has two Bundlers. To switch to the lockfile's, the other would restart the program on the machine's Ruby.
  return ['env', `GEM_HOME=${shared}/gems`, `BUNDLE_GEMFILE=${shared}/Gemfile`, 'BUNDLE_VERSION=system'];
}

async function installGem(suite: RubySuite, workspace: Workspace): Promise<void> {
  const { origin, shared, source, gitUrl, run } = workspace;
  if (origin === 'path') return;
  const command = (program: string): string[] => [...variablesOf(workspace), ...suite.command(program)];
  let line = replaced(recipe(['rails-gemfile-git'], 'proxy'), { 'file:///path/to/holdfast': gitUrl });
  if (origin === 'file') {
    await run([...command('gem'), 'build', 'holdfast-logins.gemspec'], source);
    const file = (await readdir(source)).find((name) => name.endsWith('.gem')) ?? '';
    await run([...command('gem'), 'unpack', join(source, file), '--target', 'vendor']);
    line = replaced(recipe(['rails-gemfile'], 'proxy'), {
      '../holdfast/integrations/rails': `vendor/${file.replace(/\.gem$/, '')}`,
    });
  }
  const gems = ['actioncable', 'activerecord', 'devise', 'puma', 'sqlite3'];
  const others = gems.map((name) => `gem '${name}', require: false\n`);
  await writeFile(join(shared, 'Gemfile'), others.join('') + line);
  await run([...command('bundle'), 'install', '--local']);
}

async function lint(): Promise<void> {
  for (const command of [
    [...stableRuby.command('rubocop'), '--cache', 'false'],
    [stableRuby.ruby, '-e', 'load Gem.activate_bin_path("rbs", "rbs")', '--', '-I', 'sig', 'validate'],
    [stableRuby.ruby, '-Ilib', '-r./test/chains_test', '-r./test/accounts_test', 'test/logins_test.rb'],
  ])
    await new Program(command, { cwd: inClone(SOURCE), env: { ...process.env, LANG: 'C.UTF-8' } }).succeeded();
}

export async function rubyDriver(): Promise<Driver | string> {
  const driver = inClone('e2e/src/logins/programs/drivers/driver.rb');
  return (await stableRuby.install()) ?? spawnDriver([stableRuby.ruby, '-I', railsLibrary, driver]);
}

/** @param store is the block for the session store, or undefined for Rails' cookie store */
function rails(suite: RubySuite, logins: 'Devise' | 'hand-made', store?: string): Variant {
  const isDevise = logins === 'Devise';
  return {
    source: SOURCE,
    install: suite.install,
    prepare: (workspace) => installGem(suite, workspace),
    files: {
      ...(store !== undefined && { 'recipe.rb': [store] }),
      'logins.rb': isDevise ? ['rails-logins'] : ['rails-logins', 'rails-hand-made'],
      ...(!isDevise && { 'authentication.rb': ['rails-hand-made-controller'] }),
      'tenants.rb': ['rails-tenants'],
      'connection.rb': ['rails-cable'],
      'routes.rb': ['rails-devices-routes'],
      'devices_controller.rb': ['rails-devices'],
      'app/views/devices/show.html.erb': ['rails-devices-template'],
    },
    replacements: ({ SESSIONS_URL }) => ({
      ...(!isDevise && { "env['warden'].user": 'request.session[:user_id]', '#{user.id}': '#{user}' }),
      'redis://:TOKEN@127.0.0.1:6379/0/session': `${SESSIONS_URL.replace(/(:\d+)$/, '$1/0')}/session`,
    }),
    command: ({ workspace, settings }) => [
      ...variablesOf(workspace),
      ...suite.command('puma'),
      ...['--environment', 'production', '--threads', '8:8', '--bind', `tcp://127.0.0.1:${settings.PORT}`],
      railsProgram,
    ],
    transition: ({ workspace }, users) => [
      ...[...variablesOf(workspace), `USERS=${users.join(' ')}`, ...suite.command('rake')],
      ...['--rakefile', inClone(`${PROGRAM}/Rakefile`), 'holdfast:transition', 'DAYS=31'],
    ],
    requests: { outside: own.openCable },
    ownCases: isDevise
      ? {
          'first-screen': { run: (site) => firstScreen(suite, site) },
          'tenants-shards': { run: (site) => tenantsWithoutSetting(suite, 'shards', site) },
          'tenants-apartment': { run: (site) => tenantsWithoutSetting(suite, 'apartment', site), isSlow: true },
          'page-confirmation': { run: own.confirmationOnPage, needs: 'chromium', isSlow: true },
          scopes: { run: own.impersonationAcrossScopes },
          'scopes-deletion': { run: own.deletionByCommand },
          'scopes-with-passwords': { run: own.passwordsInTwoScopes },
          'scopes-previous-release': { run: own.scopesBesidePreviousRelease, isSlow: true },
          'token-requests': { run: own.bypassForTokens, isSlow: true },
        }
      : {},
    env: isDevise ? { DEVISE: '1' } : {},
    cookies: { session: '_session_id', login: isDevise ? 'remember_user_token_holdfast' : 'remember_user_holdfast' },
  };
}

export const railsVariants: Readonly<Record<string, Variant>> = {
  'Rails with Devise': {
    ...rails(stableRuby, 'Devise', 'rails-cache'),
    isInCi: true,
    lint,
    installations: ['file', 'git'],
    removals,
    keptByFramework: {
      'rule-17': 'a login creates its record before it returns, and so before the action can respond',
    },
  },
  'Rails with hand-made logins and cookie sessions': rails(stableRuby, 'hand-made'),
  'Rails of sid with Devise and cookie sessions': rails(newestRuby, 'Devise'),
  'Rails 6.1 with Devise and redis-actionpack': rails(oldestRuby, 'Devise', 'rails'),
  'Rails 6.1 with hand-made logins and a cluster client': {
    ...rails(oldestRuby, 'hand-made', 'rails-cache'),
    isCluster: true,
  },
};

/** The blocks for a Gemfile, which `prepare` runs, and for an application's tests, which the gem's own tests run. */
export const railsBlocks = ['rails-gemfile', 'rails-gemfile-git', 'rails-tests'];
