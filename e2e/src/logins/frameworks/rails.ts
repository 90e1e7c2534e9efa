import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { recipe, replaced } from '../../applications/recipes.ts';
import { newestRuby, oldestRuby, type RubySuite, stableRuby } from '../../applications/ruby-suites.ts';
import { Program } from '../../program.ts';
import { casesOfLaterRules, casesOfSupport, type Framework, type Removal, type Workspace } from '../framework.ts';
import { inClone } from '../workspace.ts';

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
  const others = ['activerecord', 'devise', 'puma', 'sqlite3'].map((name) => `gem '${name}', require: false\n`);
  await writeFile(join(shared, 'Gemfile'), others.join('') + line);
  await run([...command('bundle'), 'install', '--local']);
}

async function lint(): Promise<void> {
  for (const command of [
    [...stableRuby.command('rubocop'), '--cache', 'false'],
    [stableRuby.ruby, '-e', 'load Gem.activate_bin_path("rbs", "rbs")', '--', '-I', 'sig', 'validate'],
    [stableRuby.ruby, '-Ilib', 'test/logins_test.rb'],
  ])
    await new Program(command, { cwd: inClone(SOURCE), env: { ...process.env, LANG: 'C.UTF-8' } }).succeeded();
}

/** @param store is the block for the session store, or undefined for Rails' cookie store */
function rails(suite: RubySuite, logins: 'Devise' | 'hand-made', store?: string): Framework {
  const isDevise = logins === 'Devise';
  return {
    source: SOURCE,
    notYet: [...casesOfLaterRules, ...casesOfSupport],
    install: suite.install,
    prepare: (workspace) => installGem(suite, workspace),
    files: {
      ...(store !== undefined && { 'recipe.rb': [store] }),
      'logins.rb': isDevise ? ['rails-logins'] : ['rails-logins', 'rails-hand-made'],
      ...(!isDevise && { 'authentication.rb': ['rails-hand-made-controller'] }),
      'routes.rb': ['rails-devices-routes'],
      'devices_controller.rb': ['rails-devices'],
      'app/views/devices/show.html.erb': ['rails-devices-template'],
    },
    replacements: ({ SESSIONS_URL }) => ({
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
    env: isDevise ? { DEVISE: '1' } : {},
    cookies: { session: '_session_id', login: isDevise ? 'remember_user_token_holdfast' : 'remember_user_holdfast' },
  };
}

const removal = (name: Removal['case'], what: string, file: string, from: string, to: string): Removal => ({
  case: name,
  what,
  edits: [[`lib/holdfast/logins/${file}.rb`, from, to]],
});

const removals: readonly Removal[] = [
  removal('rule-1', 'the record of a repeated login', 'guard', 'start(@login || @ended,', 'start(nil,'),
  removal('rule-1', 'the secret of a remembered login', 'devise_hooks', 'super && Guard', 'super || Guard'),
  removal('rule-2', 'an empty session after a refusal', 'guard', "slice('_csrf_token',", "slice('cart',"),
  removal('rule-3', 'a check on every request', 'railtie', 'Session.prepend(CheckedSession)', 'Session'),
  removal(
    'rule-4',
    "a refusal without Devise's logout",
    'guard',
    'kept = session',
    '@scope.model.find(@scope.user_in(session)).forget_me!\nkept = session',
  ),
  removal('rule-5', 'a record for bypass_sign_in', 'devise_hooks', 'SignInOut.prepend(Bypass)', 'SignInOut'),
  removal('rule-5', 'a new ID for a secret', 'guard', 'if (login.secrets - Array(stored).flatten).any?', 'if false'),
  removal('rule-6', 'a new secret', 'records', 'with_secret(new_secret)', 'with_secret(login.secrets.last)'),
  removal('rule-6', 'recent authentication', 'guard', 'RECENT_S = 600', 'RECENT_S = Float::INFINITY'),
  removal('rule-7', "the administrator's record", 'records', '@store.check(checks)', '@store.check(checks.last(1))'),
  removal('rule-8', 'an exception for tokens', 'devise_hooks', ' && all[:store] != false', ''),
  removal('rule-9', 'an anonymous error page', 'guard', '@request.env[FAILURE_KEY] = e', 'raise e'),
  removal(
    'rule-10',
    'clean headers',
    'records',
    'agent = clean(agent)',
    "agent = agent.to_s.dup.force_encoding('UTF-8').scrub",
  ),
  removal(
    'rule-11',
    'the transition record',
    'records',
    'lasting if @store',
    'lasting if login.secrets.none? || @store',
  ),
  removal('password', 'the end of other records', 'devise_hooks', 'Models.prepend(PasswordChange)', 'Models'),
  removal(
    'transition',
    'its deletion at a logout',
    'records',
    '(transitions | keys(login))',
    '(keys(login) - transitions)',
  ),
  removal('relogin', 'the ended login', 'guard', 'start(@login || @ended,', 'start(@login,'),
  removal('ended-request', 'a second check', 'guard', 'refuse_running unless @records.check(login)', ''),
  removal('rule-13', 'pending records', 'records', "'machine' : 'pending'", "'machine' : nil"),
  removal('odd-user', 'the type of an ID', 'login', 'if id.is_a?(Integer) ||', 'if id ||'),
];

export const railsVariants: Readonly<Record<string, Framework>> = {
  'Rails with Devise': {
    ...rails(stableRuby, 'Devise', 'rails-cache'),
    isInCi: true,
    lint,
    installations: ['file', 'git'],
    removals,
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
