import type { Removal } from '../framework.ts';

function removal(name: Removal['case'], what: string, file: string, from: string, to: string): Removal {
  return { case: name, what, edits: [[`src/main/java/holdfast/logins/${file}.java`, from, to]] };
}

const LOGINS = 'RequestLogins';

export const springRemovals: readonly Removal[] = [
  removal('rule-1', 'the secret of a remembered login', LOGINS, 'chain.admits(Login.withoutSecret(user))', 'true'),
  removal(
    'rule-2',
    'emptying a refused session',
    'LoginSession',
    'session.invalidate();',
    'session.removeAttribute(SPRING_SECURITY_CONTEXT_KEY);',
  ),
  removal('rule-5', 'a new session ID for a new secret', 'LoginSession', 'if (hasNewSecret && ', 'if (false && '),
  removal('rule-9', 'hiding the user of a failed request', LOGINS, 'hasFailed = true;', ''),
  removal('rule-11', 'refusing old logins', LOGINS, 'if (chain.admits(Login.withoutSecret(user)))', 'if (true)'),
  removal(
    'rule-12',
    "a check outside Spring Security's paths",
    'LoginsFilter',
    'logins.admit();',
    'if (!request.getRequestURI().equals("/outside")) logins.admit();',
  ),
  removal('rule-14', "the event of a filter's login", LOGINS, '        start();\n', ''),
  removal('rule-16', 'ending all logins', 'HoldfastLogins', 'records.endAll(identity, List.of(), null, reason)', '0'),
  removal('abandoned-impersonation', 'emptying the session', 'LoginSession', 'leftovers.noteAllOf(session);', ''),
  removal('first-screen', "the principal's ID", 'Aliases', 'if (id != null) return', 'if (false) return'),
  removal('tenants', 'refusing tenants', 'Tenants', 'if (!hasTenants) return;', 'if (true) return;'),
  removal('redisson', 'sharing only some factories', 'FactoryLink', 'one.isAssignableFrom(type)', 'true'),
  removal('signed-cookie', "keeping the record's expiry", 'Records', 'if (keepsExpiry)', 'if (false)'),
];
