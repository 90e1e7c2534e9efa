import type { Removal } from '../framework.ts';

function removal(name: Removal['case'], what: string, file: string, from: string, to: string): Removal {
  return { case: name, what, edits: [[`src/main/java/holdfast/logins/${file}.java`, from, to]] };
}

const LOGINS = 'RequestLogins';

export const springRemovals: readonly Removal[] = [
  removal(
    'rule-1',
    'the secret of a remembered login',
    LOGINS,
    'if (isRemembered(authentication)) {\n      var',
    'if (false) {\n      var',
  ),
  removal(
    'rule-2',
    'emptying a refused session',
    LOGINS,
    'session.invalidate();',
    'session.removeAttribute(SPRING_SECURITY_CONTEXT_KEY);',
  ),
  removal(
    'rule-3',
    'failing on an error',
    'Records',
    'return number("SESSION.CHECK", keyOf(login), login.user()) != 0;',
    'try { return number("SESSION.CHECK", keyOf(login), login.user()) != 0; } catch (LoginsException error) { return false; }',
  ),
  removal(
    'rule-4',
    'continuing a refused request',
    LOGINS,
    'logRefusal(gone.get());',
    'if (true) throw new LoginsException("ended");',
  ),
  removal('rule-5', 'a new session ID for a new secret', LOGINS, 'if (hasNewSecret && ', 'if (false && '),
  removal('rule-6', 'a new secret', LOGINS, 'records.renew(login)', 'login'),
  removal('rule-6', 'recent authentication', LOGINS, 'if (!isConfirmed())', 'if (false)'),
  removal(
    'rule-7',
    "the administrator's record",
    LOGINS,
    'loaded.chain().stream()',
    'loaded.chain().stream().skip(Math.max(0, loaded.chain().size() - 1))',
  ),
  removal('rule-9', 'hiding the user of a failed request', LOGINS, 'hasFailed = true;', ''),
  removal('rule-10', 'cleaning headers', 'Records', '"agent", cleaned(agent)', '"agent", agent == null ? "" : agent'),
  removal('relogin', 'the ended login', LOGINS, 'state.current() == null ? ended : state', 'state'),
  removal('ended-request', 'a second check', LOGINS, 'if (!exists(login)) throw refusal(login);', ''),
  removal('rule-13', 'pending records', 'Records', '"MACHINE" : "PENDING"', '"MACHINE" : null'),
  removal('rule-11', 'refusing old logins', LOGINS, 'if (records.exists(old))', 'if (true)'),
];
