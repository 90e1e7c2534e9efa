import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newestPhp, type PhpSuite, stablePhp } from '../../applications/php-suites.ts';
import { casesOfLaterRules, casesOfSupport, type Framework, type Removal, type Settings } from '../framework.ts';
import { lintPhp, PHP_SOURCE, phpApplication, phpProgram, removal, requirePackage, sharedRemovals } from './php.ts';

/** @param isCluster the package then has no URL, and shares the connection of the sessions, as in the manual */
function variant(suite: PhpSuite, isCluster = false): Framework {
  const variables = ({ LOGINS_URL, LIMIT, MAX_AGE_S, PRODUCTION, SHARED }: Settings): string[] => [
    ...['env', `HOLDFAST_LIMIT=${LIMIT}`, `HOLDFAST_LIFETIME=${MAX_AGE_S}`],
    `HOLDFAST_URL=${isCluster && LOGINS_URL !== 'memory://' ? '' : LOGINS_URL}`,
    `DB_DATABASE=${SHARED}/laravel.sqlite`,
    `APP_ENV=${PRODUCTION ? 'production' : 'local'}`,
  ];
  const OWN_CLIENT = "the application's own connection fails, and reports why";
  return {
    source: PHP_SOURCE,
    notYet: [...casesOfLaterRules, ...casesOfSupport],
    install: suite.install,
    lint: lintPhp,
    async prepare({ shared, source, origin }) {
      await requirePackage('laravel', shared, { suite, source, origin });
      await writeFile(join(shared, 'laravel.sqlite'), '');
    },
    files: {
      '.env': ['laravel', 'laravel-logins'],
      'devices.php': ['laravel-devices'],
      'devices.html': ['laravel-devices-view'],
      ...(isCluster && { 'redis.txt': ['laravel-database'] }),
    },
    replacements({ SESSIONS_URL }) {
      const { hostname, port, password } = new URL(SESSIONS_URL);
      return { '=> 6379': `=> ${port}`, '=127.0.0.1': `=${hostname}\nREDIS_PORT=${port}`, '=TOKEN': `=${password}` };
    },
    async command({ workspace, directory, settings }) {
      if (settings.LOGINS_URL !== '') await symlink(join(workspace.shared, 'vendor'), join(directory, 'vendor'));
      return [...variables(settings), ...phpApplication('laravel', settings.PORT, suite)];
    },
    transition: ({ settings }) => [...variables(settings), ...suite.php(phpProgram('laravel'), 'holdfast:transition')],
    cookies: { session: 'laravel_session', login: 'holdfast_login_web' },
    isCluster,
    ...(isCluster && { notApplicable: { 'wrong-url': OWN_CLIENT, 'wrong-token': OWN_CLIENT } }),
  };
}

const guard = 'laravel/src/GuardLogins.php';
const removals: readonly Removal[] = [
  ...sharedRemovals,
  removal('rule-1', 'the secret of a remembered login', [guard, '$this->guard->viaRemember() &&', 'false &&']),
  removal('rule-2', 'emptying a refused session', [guard, 'session()->invalidate();', '']),
  removal('rule-4', "avoiding Laravel's logout", [
    guard,
    '$fields = array_merge(',
    '$this->guard->logout(); $fields = array_merge(',
  ]),
  removal('rule-5', 'a new session ID for a new secret', [guard, 'session()->migrate(true);', '']),
  removal('rule-8', 'ignoring users outside the session', [
    guard,
    '$this->password ??= $this->passwordOf($event->user)',
    '$this->logIn($event->user->getAuthIdentifier(), false)',
  ]),
  removal('rule-9', 'forgetting the user', [guard, '$this->hasFailed = true;', 'return;']),
  removal('password', 'noticing a new password', [guard, '$this->renewAndEndOthers();', '']),
];

const predis = { env: { REDIS_CLIENT: 'predis', LOGS_OUT_OTHERS: '1' } };

export const laravelVariants: Readonly<Record<string, Framework>> = {
  'Laravel 10 on phpredis': { ...variant(stablePhp), removals, installations: ['file', 'git'], isInCi: true },
  'Laravel 10 on Predis': { ...variant(stablePhp), ...predis },
  'Laravel (newest) on phpredis': variant(newestPhp),
  'Laravel (newest) on a cluster client': { ...variant(newestPhp, true), env: { LOGS_OUT_OTHERS: '1' } },
};
