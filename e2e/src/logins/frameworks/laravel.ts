import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newestPhp, type PhpSuite, stablePhp } from '../../applications/php-suites.ts';
import type { Variant } from '../cases/index.ts';
import type { Removal, Settings } from '../framework.ts';
import { laravelCases } from './laravel-cases.ts';
import { lintPhp, PHP_SOURCE, phpApplication, phpProgram, removal, requirePackage, sharedRemovals } from './php.ts';

/** @param isCluster the package then has no URL, and shares the connection of the sessions, as in the manual */
function variant(suite: PhpSuite, isCluster = false): Variant {
  const variables = ({ LOGINS_URL, LIMIT, MAX_AGE_S, PRODUCTION, SHARED, TENANT, ADDRESSES }: Settings): string[] => [
    ...['env', `HOLDFAST_LIMIT=${TENANT ? '' : LIMIT}`, `HOLDFAST_LIFETIME=${MAX_AGE_S}`],
    `HOLDFAST_ADDRESSES=${ADDRESSES !== '0'}`,
    `HOLDFAST_URL=${isCluster && LOGINS_URL !== 'memory://' ? '' : LOGINS_URL}`,
    `DB_DATABASE=${SHARED}/laravel.sqlite`,
    `APP_ENV=${PRODUCTION ? 'production' : 'local'}`,
  ];
  const OWN_CLIENT = "the application's own connection fails, and reports why";
  return {
    source: PHP_SOURCE,
    ownCases: laravelCases,
    install: suite.install,
    lint: lintPhp,
    async prepare({ shared, source, origin }) {
      await requirePackage('laravel', shared, { suite, source, origin });
      await writeFile(join(shared, 'laravel.sqlite'), '');
    },
    files: {
      '.env': ['laravel', 'laravel-logins'],
      'authenticated.php': ['laravel-authenticated'],
      'tenants.php': ['laravel-tenants'],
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
      if ('WORKER' in settings) {
        const url = settings.WORKER === 'url' ? [] : ['HOLDFAST_URL='];
        return [
          ...variables(settings),
          ...url,
          'SESSION_DRIVER=file',
          ...suite.php(phpProgram('laravel', 'worker.php')),
        ];
      }
      return [...variables(settings), ...phpApplication('laravel', settings.PORT, suite)];
    },
    transition: ({ settings }) => [
      ...variables(settings),
      ...suite.php(phpProgram('laravel'), 'holdfast:transition'),
      ...(settings.TENANT ? [`--tenant=${settings.TENANT}`] : []),
    ],
    cookies: { session: 'laravel_session', login: 'holdfast_login_web' },
    isCluster,
    ...(isCluster && { notApplicable: { 'wrong-url': OWN_CLIENT, 'wrong-token': OWN_CLIENT } }),
  };
}

const guard = 'laravel/src/GuardLogins.php';
const guards = 'laravel/src/Guards.php';
const events = 'laravel/src/AccountEvents.php';
const settings = 'laravel/src/Settings.php';
const core = 'logins/src/AcrossGuards.php';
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
    '$this->loaded($event->user)',
    '$this->logIn($event->user->getAuthIdentifier(), $event->user, false)',
  ]),
  removal('rule-9', 'forgetting the user', [guard, '$this->hasFailed = true;', 'return;']),
  removal('password', 'noticing a new password', [guard, '$this->renewAndEndOthers();', '']),
  removal('rule-12', 'the check outside the middleware', [guards, '$this->checkOutside($event);', '']),
  removal('rule-14', "Laravel's proof", [guard, '$this->validated === $id', 'false']),
  removal('rule-14', "the application's proof", [guards, '$guard->markAsAuthenticated($user);', '']),
  removal('rule-15', "the application's name for a user", [settings, '$this->user,', 'fn ($user) => $user->id,']),
  removal('rule-16', 'noticing a deleted account', [events, "'eloquent.deleted: *' => 'deleted',", '']),
  removal('rule-16', 'noticing a reset', [events, "PasswordReset::class => 'passwordReset',", '']),
  removal('guards', 'the other guards', [core, '$required = [$name => $chain] + $required + $other->required;', '']),
  removal('guards', 'withdrawing "remember me"', [guard, '$this->cookies->withdraw();', '']),
  removal('guards-return', 'resuming the record', [core, '$other->suspended = $chain;', '']),
  removal('guards-independent', 'noticing a registration', [events, "Registered::class => 'authenticated',", '']),
  removal('guards-previous-release', 'refusing a lost requirement', [core, '? !$chain[0]->isImpersonation', '? true']),
  removal('open-page', 'keeping the CSRF token', [guard, 'session()->migrate(true);', 'session()->regenerate(true);']),
  removal('open-page', 'noticing another instance', [guard, '$this->changed[] = $this->idOf($user);', '']),
  removal('token-password', 'noticing a changed model', [events, "'eloquent.updated: *' => 'updated',", '']),
  removal('longer-sessions', 'lengthening', [guard, '$this->outlast($this->sessionSeconds());', '']),
  removal('destroyed-session', 'ending its record', [guard, '$this->abandon($this->cookies->isKept());', '']),
  removal('worker', 'discarding a dead connection', [settings, "app('redis')->purge($name)", 'null']),
  removal('worker', 'keeping the connection', [settings, '] ??= match', '] = match']),
];

const predis = { env: { REDIS_CLIENT: 'predis', LOGS_OUT_OTHERS: '1' } };

export const laravelVariants: Readonly<Record<string, Variant>> = {
  'Laravel 10 on phpredis': {
    ...variant(stablePhp),
    removals,
    keptByFramework: { 'rule-17': 'Laravel sends a response only after all middleware has returned' },
    installations: ['file', 'git'],
    isInCi: true,
  },
  'Laravel 10 on Predis': { ...variant(stablePhp), ...predis },
  'Laravel (newest) on phpredis': variant(newestPhp),
  'Laravel (newest) on a cluster client': { ...variant(newestPhp, true), env: { LOGS_OUT_OTHERS: '1' } },
};
