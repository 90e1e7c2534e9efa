import { readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newestPhp, type PhpSuite, stablePhp } from '../../applications/php-suites.ts';
import type { Variant } from '../cases/index.ts';
import type { Instance, Removal, Settings } from '../framework.ts';
import { laravelCases, laravelUrlCases } from './laravel-cases.ts';
import { laravelTenantCases } from './laravel-tenant-cases.ts';
import { lintPhp, PHP_SOURCE, phpApplication, phpProgram, removal, requirePackage } from './php.ts';

/** Starts an ordinary application, with sessions in files, whose `.env` has only the first screen's lines. */
async function firstScreen(
  suite: PhpSuite,
  { directory, settings }: Instance,
  hasPhpRedis: boolean,
): Promise<string[]> {
  await rename(join(directory, 'first-screen.env'), join(directory, '.env'));
  const command = phpApplication('laravel', settings.PORT, suite);
  if (!hasPhpRedis) {
    const at = command.indexOf('-c') + 1;
    const ini = await readFile(command[at] ?? '', 'utf8');
    command[at] = join(directory, 'php.ini');
    await writeFile(command[at], ini.replace('extension=redis.so', ''));
  }
  return ['env', `DB_DATABASE=${settings.SHARED}/laravel.sqlite`, ...command];
}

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
    ownCases: { ...laravelCases, ...laravelTenantCases, ...(!isCluster && laravelUrlCases) },
    install: suite.install,
    lint: lintPhp,
    async prepare({ shared, source, origin }) {
      await requirePackage('laravel', shared, { suite, source, origin });
      await writeFile(join(shared, 'laravel.sqlite'), '');
    },
    files: {
      '.env': ['laravel', 'laravel-logins'],
      'first-screen.env': ['laravel-logins'],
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
      if ('FIRST_SCREEN' in settings)
        return firstScreen(suite, { workspace, directory, settings }, settings.FIRST_SCREEN === '1');
      if ('WORKER' in settings) {
        const url = settings.WORKER === 'url' ? [] : ['HOLDFAST_URL='];
        return [
          ...variables(settings),
          ...url,
          'SESSION_DRIVER=file',
          ...suite.php(phpProgram('laravel', 'worker.php')),
        ];
      }
      // PHP's server would take a file of the instance, such as the database of a tenant named `login`, for a script.
      const root = ['-t', workspace.shared];
      return [...variables(settings), ...phpApplication('laravel', settings.PORT, suite).toSpliced(-1, 0, ...root)];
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
const changes = 'laravel/src/AccountChanges.php';
const users = 'laravel/src/GuardUsers.php';
const settings = 'laravel/src/Settings.php';
const core = 'logins/src/AcrossGuards.php';
const removals: readonly Removal[] = [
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
  removal('password', 'noticing a new password', [changes, '$this->renewAndEndOthers() ??', 'true ??']),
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
  removal('open-page', 'keeping the CSRF token', [guard, 'session()->migrate(true);', 'session()->regenerate(true);']),
  removal('open-page', 'noticing another instance', [changes, '$guard->changed[] = $user;', '']),
  removal('token-password', 'noticing a changed model', [events, "'eloquent.updated: *' => 'updated',", '']),
  removal('longer-sessions', 'lengthening', [guard, '$this->outlast($this->sessionSeconds());', '']),
  removal('destroyed-session', 'ending its record', [guard, '$this->abandon($this->cookies->isKept());', '']),
  removal('abandoned-impersonation', 'emptying the session', [guard, '$this->guards->discardEarlierValues();', '']),
  removal('remembered-logout', 'shortening', [guard, '$this->loggedOutRemembered($event->user)', '$this->loggedOut()']),
  removal('only-predis', 'using the installed client', [settings, 'self::library()', "'phpredis'"]),
  removal('tenants-stancl', "the tenant's database", [users, '$this->placeOf($model))', "'')"]),
  removal('tenants-connections', 'verifying the tenant', [
    guard,
    '!$user->is($this->owner())) {\n                $this->admit',
    'false) { $this->admit',
  ]),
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
