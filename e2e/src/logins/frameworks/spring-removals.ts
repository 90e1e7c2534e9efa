import type { Removal } from '../framework.ts';

function removal(name: Removal['case'], what: string, file: string, from: string, to: string): Removal {
  return { case: name, what, edits: [[`src/main/java/holdfast/logins/${file}.java`, from, to]] };
}

const LOGINS = 'RequestLogins';
const CHAIN = 'LoginChain';
const CHECK = 'if (number("SESSION.CHECK", words) != 0) continue;';

export const springRemovals: readonly Removal[] = [
  removal('rule-1', 'the secret of a remembered login', LOGINS, 'chain.admits(Login.withoutSecret(user))', 'true'),
  removal(
    'rule-2',
    'emptying a refused session',
    'LoginSession',
    'session.invalidate();',
    'session.removeAttribute(SPRING_SECURITY_CONTEXT_KEY);',
  ),
  removal(
    'rule-3',
    'failing on an error',
    'Records',
    CHECK,
    `try { ${CHECK} } catch (LoginsException error) { return false; }`,
  ),
  removal(
    'rule-4',
    'continuing a refused request',
    LOGINS,
    '(users))) session.invalidate();',
    '(users))) throw new LoginsException("ended");',
  ),
  removal('rule-5', 'a new session ID for a new secret', 'LoginSession', 'if (hasNewSecret && ', 'if (false && '),
  removal('rule-6', 'a new secret', CHAIN, 'records.renew(login)', 'login'),
  removal('rule-6', 'recent authentication', 'OwnDevices', 'if (!isConfirmed())', 'if (false)'),
  removal(
    'rule-7',
    "the administrator's record",
    CHAIN,
    'int at = 0; at < count',
    'int at = Math.max(0, count - 1); at < count',
  ),
  removal('rule-9', 'hiding the user of a failed request', LOGINS, 'hasFailed = true;', ''),
  removal(
    'rule-10',
    'cleaning headers',
    'Records',
    '"agent", agent,',
    '"agent", client.agent() == null ? "" : client.agent(),',
  ),
  removal(
    'relogin',
    'the ended login',
    CHAIN,
    'current() == null ? ended : session.state()',
    'current() == null ? SessionState.ANONYMOUS : session.state()',
  ),
  removal(
    'ended-request',
    'a second check',
    'OwnDevices',
    'if (!logins.chain.admitsAll(logins.session.state(), count))',
    'if (false)',
  ),
  removal('rule-11', 'refusing old logins', LOGINS, 'if (chain.admits(Login.withoutSecret(user)))', 'if (true)'),
  removal(
    'rule-12',
    "a check outside Spring Security's paths",
    'LoginsFilter',
    'logins.admit();',
    'if (!request.getRequestURI().equals("/outside")) logins.admit();',
  ),
  removal(
    'rule-13',
    'pending records',
    'Records',
    'if (!login.isImpersonation()) words',
    'if (client.isMachine()) words',
  ),
  removal('rule-14', "the event of a filter's login", LOGINS, '        start();\n', ''),
  removal('rule-15', "the application's function", 'Users', 'if (ids == null)', 'if (true)'),
  removal('rule-16', 'ending all logins', 'HoldfastLogins', 'records.endAll(identity, null, reason)', '0'),
  removal('impersonation-address', 'sparing the earlier records', CHAIN, 'login.equals(state.current())', 'true'),
  removal('refused-impersonation', 'ending the later records', CHAIN, '.filter(Login::hasSecret);', '.limit(0);'),
  removal('abandoned-impersonation', 'emptying the session', 'LoginSession', 'leftovers.noteAllOf(session);', ''),
  removal('first-screen', "the principal's ID", 'Aliases', 'if (id != null) return', 'if (false) return'),
  removal('tenants', 'refusing tenants', 'Tenants', 'if (!hasTenants) return;', 'if (true) return;'),
  removal('redisson', 'sharing only some factories', 'FactoryLink', 'one.isAssignableFrom(type)', 'true'),
  removal('signed-cookie', "keeping the record's expiry", 'Records', 'if (keepsExpiry)', 'if (false)'),
];
