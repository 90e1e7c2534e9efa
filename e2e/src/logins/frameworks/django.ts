import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Framework, Removal } from '../framework.ts';
import { coreRemovals, installedIn, installPackage, python, pythonShop, removal } from './python.ts';

const inSession = (name: Removal['case'], what: string, from: string, to: string): Removal =>
  removal(name, what, 'django/_session.py', from, to);
const REFUSAL = 'super().flush()\n                return {}';

function variant(engine: string, env: Record<string, string> = {}): Framework {
  return {
    ...python,
    env,
    async prepare(workspace) {
      await installPackage(workspace);
      await writeFile(join(workspace.shared, 'recipe.py'), '');
      await workspace.run([...pythonShop('django'), 'migrate', '--skip-checks']);
    },
    files: {
      'recipe.py': ['django'],
      'logins.py': ['django-logins'],
      'views.py': ['django-devices'],
      'devices.html': ['django-devices-template'],
    },
    replacements: () => ({ 'sessions.backends.cache"': `sessions.backends.${engine}"` }),
    command: ({ workspace }) => pythonShop('django', installedIn(workspace)),
    transition: ({ workspace }) => [
      ...pythonShop('django', installedIn(workspace)),
      'holdfast_transition',
      '--days=14',
    ],
    cookies: { session: 'sessionid' },
  };
}

export const djangoVariants: Readonly<Record<string, Framework>> = {
  'Django with the cache': {
    ...variant('cache'),
    isInCi: true,
    installations: ['file', 'git'],
    removals: [
      inSession('rule-1', 'the record of a repeated login', 'start(self._login, user', 'start(None, user'),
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
        'super().flush()\n            return {}\n',
      ),
      inSession('rule-4', 'an anonymous request after a refusal', REFUSAL, 'raise NotLoggedInError'),
      inSession('rule-5', 'a new ID after start', '            self.cycle_key()', '            pass'),
      inSession('password', 'the end of other devices', 'elif self._has_new_password():', 'elif False:'),
      inSession('logout', 'the end of the record', 'if is_logout:', 'if False:'),
      inSession('rule-7', 'the record that outlasts a flush', 'if is_logout:', 'if True:'),
      inSession(
        'rule-8',
        'the test for a session',
        ' and request.session.get(SESSION_KEY) is not None:',
        ':\n        request.session[SESSION_KEY] = str(_["user"].pk)',
      ),
      inSession(
        'rule-9',
        'an anonymous error page',
        'if request:\n                _forget_user',
        'if False:\n                _forget_user',
      ),
      ...coreRemovals,
    ],
  },
  'Django with cached_db': variant('cached_db', { CACHE_ALIAS: 'sessions' }),
  'Django with the database': variant('db'),
  'Django with signed cookies': variant('signed_cookies'),
  'Django with allauth': variant('cache', { ALLAUTH: '1', CACHE_ALIAS: 'sessions' }),
  'Django under ASGI': variant('cached_db', { ASGI: '1' }),
};
