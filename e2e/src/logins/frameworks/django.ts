import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Variant } from '../cases/index.ts';
import type { Removal } from '../framework.ts';
import { allauthCases } from './django-allauth.ts';
import { asgiCases } from './django-asgi.ts';
import { djangoCases } from './django-cases.ts';
import { channelsCases } from './django-channels.ts';
import { firstScreen } from './django-first-screen.ts';
import { tenantCases } from './django-tenants.ts';
import { installedIn, installPackage, python, pythonShop, removal } from './python.ts';
import { apiCases } from './python-api.ts';

const inFile =
  (file: string) =>
  (name: Removal['case'], what: string, from: string, to: string): Removal =>
    removal(name, what, `django/${file}`, from, to);
const inSession = inFile('_session.py');
const inSignals = inFile('_signals.py');
const inAccounts = inFile('_accounts.py');
const inUsers = inFile('_users.py');
const REFUSAL = 'self._empty_refused()\n                return {}';

function variant(engine: string, env: Record<string, string> = {}): Variant {
  return {
    ...python,
    env,
    ownCases: djangoCases,
    async prepare(workspace) {
      await installPackage(workspace);
      await writeFile(join(workspace.shared, 'recipe.py'), '');
      await workspace.run([...pythonShop('django'), 'migrate', '--skip-checks']);
    },
    files: {
      'recipe.py': ['django'],
      'logins.py': ['django-logins'],
      'flows.py': ['django-sso', 'django-sso-views', 'django-machine'],
      'views.py': ['django-devices'],
      'devices.html': ['django-devices-template'],
    },
    replacements: () => ({ 'sessions.backends.cache"': `sessions.backends.${engine}"` }),
    command: ({ workspace }) => pythonShop('django', installedIn(workspace)),
    transition: ({ workspace, settings }) => [
      ...pythonShop('django', installedIn(workspace)),
      'holdfast_transition',
      '--days=14',
      ...(settings.TENANT ? ['--tenant', settings.TENANT] : []),
    ],
    cookies: { session: 'sessionid' },
    endsAtSavedPassword: true,
  };
}

export const djangoVariants: Readonly<Record<string, Variant>> = {
  'Django with the cache': {
    ...variant('cache'),
    ownCases: { ...djangoCases, ...tenantCases, ...channelsCases, ...apiCases, 'first-screen': { run: firstScreen } },
    isInCi: true,
    keptByFramework: { 'rule-17': 'a login is recorded inside login(), before its view returns a response' },
    installations: ['file', 'git'],
    removals: [
      inSession(
        'rule-1',
        'the record of a repeated login',
        'start(\n                earlier,',
        'start(\n                None,',
      ),
      inSession(
        'rule-2',
        'an empty session after a refusal',
        REFUSAL,
        'del data[SESSION_KEY]\n                return data',
      ),
      inSession(
        'rule-3',
        'an error for a failed check',
        'self._failure = error\n            raise\n',
        'self._flush_data()\n            return {}\n',
      ),
      inSession('rule-4', 'an anonymous request after a refusal', REFUSAL, 'raise NotLoggedInError'),
      inSession('rule-5', 'a new ID after start', '            self.cycle_key()', '            pass'),
      {
        case: 'password',
        what: 'the end of other devices',
        edits: [
          ['src/holdfast_logins/django/_session.py', 'elif self._has_new_password():', 'elif False:'],
          ['src/holdfast_logins/django/_accounts.py', 'post_save.connect(_on_save, model)', 'pass'],
        ],
      },
      inSession('logout', 'the end of the record', 'self.login = get_logins().end(self.login)', 'pass'),
      inSession('rule-7', 'the record that outlasts a flush', 'if is_logout or not was_read:', 'if True:'),
      inSignals(
        'rule-8',
        'the test for a session',
        ' and request.session.get(auth.SESSION_KEY) is not None:',
        ':\n        request.session[auth.SESSION_KEY] = str(user.pk)',
      ),
      inSession(
        'rule-9',
        'an anonymous error page',
        'if request:\n                _forget_user',
        'if False:\n                _forget_user',
      ),
      inSession(
        'rule-12',
        'the check without a request',
        'is_admitted = get_logins()',
        'is_admitted = "channels" in __import__("sys").modules or get_logins()',
      ),
      inSession('machine', 'the mark', 'is_machine=self.is_machine', 'is_machine=False'),
      inSignals('rule-14', 'the proof of a password', 'user is context.verified_user', 'False'),
      inSignals('rule-14', 'the need for a proof', 'user is context.verified_user', 'context.verified_user'),
      inUsers('rule-15', "the function's ID in a session", 'get_logins().user_of(lazy_user(key), key)', 'User(key)'),
      inUsers(
        'tenant-router',
        "the tenant's database in keys",
        'logins.has_user_function else _place_of(',
        'True else _place_of(',
      ),
      inUsers(
        'tenant-using',
        "the refusal of another tenant's session",
        'return _evident_user(data) != user and',
        'return False and',
      ),
      inSession('expiry', 'KEEPTTL', 'keeps_expiry=keeps_expiry', 'keeps_expiry=False'),
      inSession('expiry', 'a new expiry at a save', 'if login.secrets and not is_close:', 'if False:'),
      inSession('destroyed-session', 'the end of its record', 'if login and not any(', 'if False and not any('),
      inAccounts('rule-16', 'the hook for a password', 'post_save.connect(_on_save, model)', 'pass'),
      inAccounts('rule-16', 'the hook for a deletion', 'pre_delete.connect(_on_delete, model)', 'pass'),
      inAccounts('own-reset', "the end of the request's own login", 'context.at_end(end_own)', 'pass'),
      inAccounts('token-password', 'the loading of its session', 'session.get(HASH_SESSION_KEY)', 'pass'),
    ],
  },
  'Django with cached_db': variant('cached_db', { CACHE_ALIAS: 'sessions' }),
  'Django with the database': variant('db'),
  'Django with signed cookies': variant('signed_cookies'),
  'Django with allauth': {
    ...variant('cache', { ALLAUTH: '1', CACHE_ALIAS: 'sessions' }),
    ownCases: { ...djangoCases, ...allauthCases },
  },
  'Django under ASGI': { ...variant('cached_db', { ASGI: '1' }), ownCases: { ...djangoCases, ...asgiCases } },
};
