import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Variant } from '../cases/index.ts';
import type { Removal } from '../framework.ts';
import {
  anonymousLogin,
  changedId,
  chosenAddress,
  expiryFollowsCookie,
  inactiveLogin,
  lateUser,
  pageProtectsOnlyItself,
  passwordForm,
  singleSignOnForm,
} from './flask-cases.ts';
import { firstScreen, tenantsByBind } from './flask-first-screen.ts';
import { installedIn, installPackage, python, pythonShop, removal } from './python.ts';

const inRequests = (name: string, what: string, from: string, to: string): Removal =>
  removal(name, what, '_flask/requests.py', from, to);
const inState = (name: string, what: string, from: string, to: string): Removal =>
  removal(name, what, '_flask/state.py', from, to);
const inExtension = (name: string, what: string, from: string, to: string): Removal =>
  removal(name, what, 'flask.py', from, to);

const flask: Variant = {
  ...python,
  prepare: installPackage,
  files: {
    'recipe.py': ['flask-client', 'flask'],
    'logins.py': ['flask-logins', 'flask-devices'],
    'authenticated.py': ['flask-authenticated'],
    'reverse_proxy.py': ['flask-reverse-proxy'],
    'tenants.py': ['flask-tenants'],
    'devices.html': ['flask-devices-template'],
  },
  replacements({ SESSIONS_URL }) {
    const { hostname, port, password, pathname } = new URL(SESSIONS_URL);
    const database = Number(pathname.slice(1)) > 0 ? `, db=${pathname.slice(1)}` : '';
    return { '"127.0.0.1", password="TOKEN"': `"${hostname}", ${port}, password="${password}"${database}` };
  },
  command: ({ workspace }) => pythonShop('flask', installedIn(workspace)),
  transition({ workspace, directory, settings: { TENANT } }, users) {
    writeFileSync(join(directory, 'users.txt'), users.join('\n'));
    const options = ['--days=31', ...(TENANT ? [`--tenant=${TENANT}`] : [])];
    return [...pythonShop('flask', installedIn(workspace)), 'holdfast', 'transition', ...options, 'users.txt'];
  },
  ownCases: {
    'first-screen': { run: firstScreen },
    'bind-tenants': { run: tenantsByBind },
    'single-sign-on-form': { run: singleSignOnForm },
    'chosen-address': { run: chosenAddress },
    'anonymous-login': { run: anonymousLogin },
    'changed-id': { run: changedId },
    'inactive-login': { run: inactiveLogin },
    'late-user': { run: lateUser, isSlow: true },
    'forged-form': { run: pageProtectsOnlyItself },
    'password-form': { run: passwordForm, isSlow: true, needs: 'chromium' },
  },
  cookies: { session: 'session', login: 'remember_token_holdfast' },
};

const CLIENT_FIRST = "the application's own RedisCluster fails in its constructor, before the package gets it";

export const flaskVariants: Readonly<Record<string, Variant>> = {
  'Flask with Flask-Session': {
    ...flask,
    isInCi: true,
    installations: ['file', 'git'],
    keptByFramework: { 'rule-17': 'a view records its login before it returns the response' },
    removals: [
      inRequests('rule-1', 'the record of a repeated login', '            state.login,\n', '            None,\n'),
      inState('rule-2', 'a new ID for a secret', 'set()):\n        change_session_id()', 'set()):\n        pass'),
      inState(
        'rule-2',
        'an empty session after a refusal',
        '    session.clear()\n',
        '    session.pop("_user_id", None)\n',
      ),
      inRequests('rule-3', 'a check on every request', '    request_started.connect(_on_request, app)\n', ''),
      inRequests(
        'rule-4',
        'an anonymous request after a refusal',
        'refuse()\n            return False',
        'raise NotLoggedInError',
      ),
      inExtension('rule-5', 'a record for start', 'requests.start_login(is_authenticated=is_authenticated)', 'pass'),
      inRequests('logout', 'the end of the record', 'get_logins().end(login)', 'None'),
      inRequests(
        'rule-8',
        'an exception for tokens',
        'app.after_request(',
        'flask_login.user_loaded_from_request.connect(lambda _, user: flask_login.login_user(user), app, False)\n    app.after_request(',
      ),
      inState('rule-9', 'an anonymous error page', '        forget_user()\n        raise', '        raise'),
      inRequests(
        'rule-12',
        'a check when the user is loaded',
        'flask_login.user_accessed.connect(_on_user_accessed, app)',
        '',
      ),
      inRequests('rule-14', "the application's word", 'is_authenticated=is_authenticated,', ''),
      inExtension('rule-15', 'the function for IDs', ', "USER", ', ', "NONE", '),
      inExtension('rule-16', 'the end of all records', 'get_logins().end_all(requests.user_for(user), reason)', '0'),
      inRequests('machine', 'the mark', 'is_machine=state.is_machine,', ''),
      inRequests(
        'anonymous-login',
        'the test for a user',
        'if has_user():\n        start_login',
        'if True:\n        start_login',
      ),
      inRequests(
        'abandoned-impersonation',
        'an empty session after a logout',
        'if login.is_impersonation:',
        'if False:',
      ),
      removal('bind-tenants', "the tenant's database", '_flask/users.py', 'place_of_account(account))', '"")'),
    ],
  },
  'Flask with cookie sessions': {
    ...flask,
    env: { COOKIE_SESSIONS: '1' },
    ownCases: { ...flask.ownCases, expiry: { run: expiryFollowsCookie, needs: 'tap' } },
  },
  'Flask with a cluster client': {
    ...flask,
    isCluster: true,
    env: { CLUSTER_CLIENT: '1' },
    notApplicable: { ...flask.notApplicable, 'wrong-url': CLIENT_FIRST, 'wrong-token': CLIENT_FIRST },
  },
};
