import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Framework, Removal } from '../framework.ts';
import { coreRemovals, installedIn, installPackage, python, pythonShop, removal } from './python.ts';

const inExtension = (name: Removal['case'], what: string, from: string, to: string): Removal =>
  removal(name, what, 'flask.py', from, to);
const REFUSAL = '            _refuse()\n            return';

const flask: Framework = {
  ...python,
  prepare: installPackage,
  files: {
    'recipe.py': ['flask-client', 'flask'],
    'logins.py': ['flask-logins', 'flask-devices'],
    'devices.html': ['flask-devices-template'],
  },
  replacements({ SESSIONS_URL }) {
    const { hostname, port, password, pathname } = new URL(SESSIONS_URL);
    const database = Number(pathname.slice(1)) > 0 ? `, db=${pathname.slice(1)}` : '';
    return { '"127.0.0.1", password="TOKEN"': `"${hostname}", ${port}, password="${password}"${database}` };
  },
  command: ({ workspace }) => pythonShop('flask', installedIn(workspace)),
  transition({ workspace, directory }, users) {
    writeFileSync(join(directory, 'users.txt'), users.join('\n'));
    return [...pythonShop('flask', installedIn(workspace)), 'holdfast', 'transition', '--days=31', 'users.txt'];
  },
  cookies: { session: 'session', login: 'remember_token_holdfast' },
};

const CLIENT_FIRST = "the application's own RedisCluster fails in its constructor, before the package gets it";

export const flaskVariants: Readonly<Record<string, Framework>> = {
  'Flask with Flask-Session': {
    ...flask,
    isInCi: true,
    installations: ['file', 'git'],
    removals: [
      inExtension('rule-1', 'the record of a repeated login', 'start(state.login, user', 'start(None, user'),
      inExtension('rule-2', 'a new ID for a secret', 'set()):\n        _change_session_id()', 'set()):\n        pass'),
      inExtension(
        'rule-2',
        'an empty session after a refusal',
        '    session.clear()\n',
        '    session.pop("_user_id", None)\n',
      ),
      inExtension('rule-3', 'a check on every request', '        request_started.connect(_on_request, app)\n', ''),
      inExtension('rule-4', 'an anonymous request after a refusal', REFUSAL, '            raise NotLoggedInError'),
      inExtension('rule-5', 'a record for start', 'start().")\n        _on_login(current_app)', 'start().")'),
      inExtension('logout', 'the end of the record', '_logins().end(state.login)', 'None'),
      inExtension(
        'rule-8',
        'an exception for tokens',
        'app.after_request(',
        'flask_login.user_loaded_from_request.connect(lambda _, user: flask_login.login_user(user), app, False)\n        app.after_request(',
      ),
      inExtension('rule-9', 'an anonymous error page', '        _forget_user()\n        raise', '        raise'),
      ...coreRemovals,
    ],
  },
  'Flask with cookie sessions': { ...flask, env: { COOKIE_SESSIONS: '1' } },
  'Flask with a cluster client': {
    ...flask,
    isCluster: true,
    env: { CLUSTER_CLIENT: '1' },
    notApplicable: { ...flask.notApplicable, 'wrong-url': CLIENT_FIRST, 'wrong-token': CLIENT_FIRST },
  },
};
