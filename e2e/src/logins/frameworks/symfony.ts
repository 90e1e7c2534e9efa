import { rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newestPhp, type PhpSuite, stablePhp } from '../../applications/php-suites.ts';
import { casesOfLaterRules, casesOfSupport, type Framework, type Removal } from '../framework.ts';
import { lintPhp, PHP_SOURCE, phpApplication, phpProgram, removal, requirePackage, sharedRemovals } from './php.ts';

/** @param query selects the client. The manual's block for cluster mode has it already. */
function variant(suite: PhpSuite, query = ''): Framework {
  const isCluster = query.includes('cluster');
  return {
    source: PHP_SOURCE,
    notYet: [...casesOfLaterRules, ...casesOfSupport],
    install: suite.install,
    lint: lintPhp,
    prepare: ({ shared, source, origin }) => requirePackage('symfony', shared, { suite, source, origin }),
    files: {
      'holdfast.yaml': ['symfony'],
      'devices.php': ['symfony-devices'],
      'devices.html.twig': ['symfony-devices-view'],
    },
    replacements: ({ LOGINS_URL }) => ({
      [`redis://:TOKEN@127.0.0.1:6379${isCluster ? query : ''}`]:
        LOGINS_URL + (LOGINS_URL === 'memory://' ? '' : query),
    }),
    async command({ workspace, directory, settings }) {
      const { LOGINS_URL, SESSIONS_URL, LIMIT, MAX_AGE_S, PORT } = settings;
      const write = (file: string, content: object) => writeFile(join(directory, file), JSON.stringify(content));
      const url = SESSIONS_URL + query;
      if (LOGINS_URL === '') {
        await write('holdfast.yaml', { framework: { session: { handler_id: url } } });
        await rm(join(directory, 'devices.php'));
      } else {
        await symlink(join(workspace.shared, 'vendor'), join(directory, 'vendor'));
        await write('settings.yaml', { holdfast: { limit: LIMIT, lifetime: MAX_AGE_S, sessions: { url } } });
      }
      return phpApplication('symfony', PORT, suite);
    },
    transition: (_, users) => [
      ...['sh', '-c', `printf '%s\\n' ${users.join(' ')} > users.txt && exec "$@"`, 'sh'],
      ...suite.php(phpProgram('symfony'), 'holdfast:transition', 'users.txt'),
    ],
    cookies: { session: 'PHPSESSID', login: 'holdfast_login_main' },
    isCluster,
    notApplicable: { 'odd-user': "Symfony's identifiers are always text" },
  };
}

const firewall = 'symfony/src/FirewallLogins.php';
const subscriber = 'symfony/src/LoginsSubscriber.php';
const removals: readonly Removal[] = [
  ...sharedRemovals,
  removal('rule-1', 'the secret of a remembered login', [subscriber, '$token instanceof RememberMeToken', 'false']),
  removal(
    'rule-2',
    'emptying a refused session',
    [firewall, '$session->replace($kept);', ''],
    [firewall, '$session->invalidate();', '$session->remove($this->tokenField);'],
  ),
  removal('rule-5', 'a new session ID for a new secret', [firewall, '$session->migrate(true);', '']),
  removal('rule-8', 'ignoring tokens', [subscriber, 'self::isStateless($event))', 'false)']),
  removal('rule-9', 'forgetting the user', [firewall, '$this->ignoreToken();', 'return;']),
  removal('password', 'noticing a new password', [firewall, '$this->renewAndEndOthers();', '']),
];

export const symfonyVariants: Readonly<Record<string, Framework>> = {
  'Symfony 6.4 on phpredis': { ...variant(stablePhp), removals, installations: ['file', 'git'], isInCi: true },
  'Symfony 6.4 on Predis': { ...variant(stablePhp, '?class=Predis%5CClient'), env: { REDIS_CLIENT: 'predis' } },
  'Symfony (newest) on phpredis': variant(newestPhp),
  'Symfony (newest) on a cluster client': variant(newestPhp, '?redis_cluster=1'),
};
