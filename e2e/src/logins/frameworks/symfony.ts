import { rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newestPhp, type PhpSuite, stablePhp, symfony8Php } from '../../applications/php-suites.ts';
import type { Variant } from '../cases/index.ts';
import type { Removal } from '../framework.ts';
import { lintPhp, PHP_SOURCE, phpApplication, phpProgram, removal, requirePackage } from './php.ts';
import * as accounts from './symfony-account-cases.ts';
import * as own from './symfony-cases.ts';
import * as firewalls from './symfony-firewall-cases.ts';
import * as ordinary from './symfony-ordinary-cases.ts';

/** @param query selects the client. The manual's block for cluster mode has it already. */
function variant(suite: PhpSuite, query = ''): Variant {
  const isCluster = query.includes('cluster');
  return {
    source: PHP_SOURCE,
    install: suite.install,
    lint: lintPhp,
    prepare: ({ shared, source, origin }) => requirePackage('symfony', shared, { suite, source, origin }),
    files: {
      'holdfast.yaml': ['symfony'],
      'devices.php': ['symfony-devices'],
      'devices.html.twig': ['symfony-devices-view'],
      'reset.php': ['symfony-reset'],
      'authenticated.php': ['symfony-authenticated'],
      'tenants.php': ['symfony-tenants'],
    },
    replacements: ({ LOGINS_URL }) => ({
      [`redis://:TOKEN@127.0.0.1:6379${isCluster ? query : ''}`]:
        LOGINS_URL + (LOGINS_URL === 'memory://' ? '' : query),
    }),
    async command({ workspace, directory, settings }) {
      const { LOGINS_URL, SESSIONS_URL, LIMIT, MAX_AGE_S, PORT, TENANT, ADDRESSES } = settings;
      const write = (file: string, content: object) => writeFile(join(directory, file), JSON.stringify(content));
      const url = SESSIONS_URL + query;
      if (ordinary.IS_ORDINARY in settings) return suite.php('-S', `127.0.0.1:${PORT}`, ordinary.program);
      if (LOGINS_URL === '') {
        await write('holdfast.yaml', { framework: { session: { handler_id: url } } });
        await rm(join(directory, 'devices.php'));
      } else {
        await symlink(join(workspace.shared, 'vendor'), join(directory, 'vendor'));
        const holdfast = {
          ...(TENANT ? { user: 'LastingId', user_limit: 'UserLimit' } : { limit: LIMIT }),
          ...(ADDRESSES === '0' && { addresses: false }),
          lifetime: MAX_AGE_S,
          sessions: { url },
        };
        await write('settings.yaml', { holdfast });
      }
      return phpApplication('symfony', PORT, suite);
    },
    transition: ({ settings: { TENANT } }, users) => [
      ...['sh', '-c', `printf '%s\\n' ${users.join(' ')} > users.txt && exec "$@"`, 'sh'],
      ...suite.php(phpProgram('symfony'), 'holdfast:transition', 'users.txt', ...(TENANT ? ['--tenant', TENANT] : [])),
    ],
    cookies: { session: 'PHPSESSID', login: 'holdfast_login_main' },
    remembersAfterRefusal: true,
    isCluster,
    notApplicable: {
      'odd-user': "Symfony's identifiers are always text",
    },
    ownCases: {
      'firewalls-impersonation': { run: firewalls.impersonation },
      'firewalls-independent': { run: firewalls.independentLogins },
      'firewalls-same-user': { run: firewalls.sameUser },
      'firewalls-deletion': { run: firewalls.deletionByCommand },
      'firewalls-endings': { run: firewalls.endings },
      'firewalls-devices': { run: firewalls.devicesOfOneKind },
      'firewalls-refused-ending': { run: firewalls.refusedEnding },
      'firewalls-abandoned': { run: firewalls.abandonedImpersonation },
      'firewalls-previous-release': { run: firewalls.besidePreviousRelease, isSlow: true, needs: 'tap' },
      'second-factor': { run: own.secondFactor },
      'own-authenticator': { run: own.ownAuthenticator },
      'repeated-token': { run: own.repeatedToken },
      'changed-password': { run: own.changedPassword },
      'unsaved-changes': { run: accounts.unsavedChanges },
      'renamed-account': { run: accounts.renamedAccount },
      'changed-target': { run: accounts.changedTarget },
      'kept-session': { run: accounts.logoutThatKeepsTheSession, isSlow: true },
      'other-tenant': { run: accounts.sessionOfAnotherTenant, isSlow: true },
      'page-confirmation': { run: accounts.confirmationOnThePage },
      'first-screen': { run: ordinary.firstScreen },
      'doctrine-saved': { run: ordinary.savedChanges },
      'doctrine-unsaved': { run: ordinary.unsavedChanges },
      'doctrine-own': { run: ordinary.ownChanges },
      'doctrine-deletion': { run: ordinary.ownDeletion, isSlow: true },
      'doctrine-provider': { run: ordinary.ownProvider },
      'doctrine-commands': { run: (site) => ordinary.commands(site, suite), isSlow: true, needs: 'tap' },
      'users-file': { run: (site) => ordinary.usersFile(site, suite), isSlow: true },
      'made-up-requests': { run: (site) => own.madeUpRequests(site, suite) },
      'fos-user': { run: own.fosUser },
      'late-proof': { run: own.lateProof },
      'failed-recall': { run: own.failedRecall, needs: 'tap' },
      'lasting-ids': { run: own.lastingIds, isSlow: true },
      startup: { run: (site) => own.startup(site, suite), isSlow: true },
    },
  };
}

const firewall = 'symfony/src/FirewallLogins.php';
const changes = 'symfony/src/AccountChanges.php';
const doctrine = 'symfony/src/DoctrineAccounts.php';
const session = 'symfony/src/ContextSession.php';
const subscriber = 'symfony/src/LoginsSubscriber.php';
const removals: readonly Removal[] = [
  removal('rule-1', 'the secret of a remembered login', [subscriber, '$token instanceof RememberMeToken', 'false']),
  removal(
    'rule-2',
    'emptying a refused session',
    [session, '$session->replace(', 'count('],
    [session, '$session->invalidate();', '$session->remove($this->tokenField);'],
  ),
  removal('rule-5', 'a new session ID for a new secret', [session, '$session->migrate(true);', '']),
  removal('rule-8', 'ignoring tokens', [subscriber, 'ApiTokens::isCertain($event))', 'false)']),
  removal('rule-9', 'forgetting the user', [firewall, '$this->ignoreToken();', 'return;']),
  removal('overlapped-return', 'discarding the session', [session, 'session_abort();', '']),
  removal('failed-recall', 'discarding the session', [firewall, '$this->session->unsavedOnError($admit)', '$admit()']),
  removal('password', 'noticing a new password', [changes, '$this->accountChanged($before, $saved);', '']),
  removal('unsaved-changes', 'asking the provider', [
    changes,
    '$this->ids->reload($this->storedAccount, $user)',
    '$current',
  ]),
  removal('unsaved-changes', "keeping the session's user", [changes, '$this->session->keepStoredToken();', '']),
  removal('renamed-account', 'comparing the IDs', [changes, '$this->ids->ofUser($user) !==', 'false &&']),
  removal('other-tenant', 'comparing the IDs', [changes, '$this->ids->ofUser($user) !==', 'false &&']),
  removal('renamed-account', 'checking the earlier record', [changes, 'callers: [[$this->records, $old]],', '']),
  removal('kept-session', 'emptying the session', [firewall, '$this->session->removeNotedEntries();', '']),
  removal('firewalls-abandoned', 'emptying the session', [firewall, '$this->session->removeNotedEntries();', '']),
  removal('firewalls-devices', 'the firewalls of one kind', [
    firewall,
    '$this->providers->areAlike($this->name, $other->name)',
    'false',
  ]),
  removal('doctrine-saved', "Doctrine's events", [doctrine, '->entityChanged($change, $after);', ';']),
  removal('doctrine-deletion', 'leaving the request its user', ['symfony/src/Logins.php', ' || $after === null', '']),
  removal('doctrine-deletion', 'sparing a deleted entity', ['symfony/src/UserIds.php', '$isRenamed ? [', 'true ? [']),
  removal('doctrine-provider', 'doubting a provider', ['symfony/src/UserProviders.php', '!$supports(In', '!is_int(In']),
  removal('doctrine-commands', "a command's end", [doctrine, "'console.terminate' => 'settleAll',", '']),
  removal('doctrine-unsaved', 'waiting for the transaction', [
    doctrine,
    '->isTransactionActive()',
    '->isTransactionActive() || true',
  ]),
  removal('doctrine-unsaved', 'sparing a rehash', [doctrine, '$this->rehashes[$user] ?? null', 'null']),
  removal('rule-12', 'a check outside the firewalls', [subscriber, '$this->loads?->', 'null?->']),
  removal('rule-14', "an authenticator's proof", [subscriber, "Token(), $proof === 'credentials'", 'Token(), false']),
  removal('rule-15', 'the function for users', [
    'symfony/src/Connections.php',
    '($this->user)()($user)',
    '$user->name',
  ]),
  removal('rule-17', 'recording a token before the response', [
    subscriber,
    '$logins->settleRecords($event->getResponse());',
    '',
  ]),
  removal('firewalls-impersonation', 'the other firewalls', [firewall, '$other !== $this && !', 'false && !']),
  removal('firewalls-independent', 'the kind of user', [
    firewall,
    '$this->providers->kindOf($this->name)',
    '$this->name',
  ]),
  removal('firewalls-endings', 'ending a lost login', [firewall, '  $this->abandon(', '  is_bool(']),
  removal('second-factor', 'keeping the record pending', [firewall, '= $awaits && !$isDevice', '= false']),
  removal('own-authenticator', "looking for the header's use", [
    'symfony/src/ApiTokens.php',
    'self::usedHeader($authenticator, $event)',
    'true',
  ]),
  removal('repeated-token', 'keeping the record pending', [subscriber, 'ApiTokens::isPossible($event)', 'false']),
  removal('repeated-token', 'noticing an expired token', [firewall, '!== 401', '!== 0']),
  removal('unsaved-changes', 'looking a new name up', ['symfony/src/UserIds.php', '$isInDoubt && !', 'false && !']),
  removal('made-up-requests', "marking a job's login", [subscriber, '$logins?->markAsMachine();', '']),
  removal('fos-user', "FOSUserBundle's login", ['symfony/src/AddOns.php', '?->markAsAuthenticated(', '?->devicesOf(']),
  removal('startup', "checking Symfony's internals", [
    'symfony/src/HoldfastSymfonyBundle.php',
    'SymfonyInternals::check();',
    '',
  ]),
];

export const symfonyVariants: Readonly<Record<string, Variant>> = {
  'Symfony 6.4 on phpredis': {
    ...variant(stablePhp),
    removals,
    keptByFramework: { 'rule-16': 'Symfony has no hook for a reset or a deleted account, so the page shows the call' },
    installations: ['file', 'git'],
    isInCi: true,
  },
  'Symfony 6.4 on Predis': { ...variant(stablePhp, '?class=Predis%5CClient'), env: { REDIS_CLIENT: 'predis' } },
  'Symfony (newest) on phpredis': variant(newestPhp),
  'Symfony (newest) on a cluster client': variant(newestPhp, '?redis_cluster=1'),
  'Symfony 8 on phpredis': variant(symfony8Php),
};
