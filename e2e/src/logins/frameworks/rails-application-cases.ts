/** The cases that start a small application of their own, which gets no block of the manual but the first screen's. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { appendFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { RubySuite } from '../../applications/ruby-suites.ts';
import { App } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Framework } from '../framework.ts';
import type { Site } from '../site.ts';
import { inClone } from '../workspace.ts';

const PROGRAMS = 'e2e/src/logins/programs/rails';
/** Each tenant's name, with its form in keys. */
const tenants = { acme: 'acme', login: 'login', admin: 'admin', 'café:eu': 'caf%C3%A9%3Aeu' };

const newId = (): string => `${randomInt(2 ** 47)}`;

function puma(suite: RubySuite, folder: string, port: string): string[] {
  const options = ['--environment', 'production', '--threads', '1:1', '--bind', `tcp://127.0.0.1:${port}`];
  return [...suite.command('puma'), ...options, inClone(`${PROGRAMS}/${folder}/config.ru`)];
}

async function spawn(site: Site, letter: string, own: Pick<Framework, 'files' | 'env' | 'command'>): Promise<App> {
  const { workspace, settings } = (await site.pair())[0].instance;
  const PREFIX = site.prefix.replace(':', `${letter}:`);
  return App.spawn({ ...site.framework, replacements: () => ({}), ...own }, workspace, { ...settings, PREFIX });
}

export async function firstScreen(suite: RubySuite, site: Site): Promise<void> {
  const id = newId();
  const { shared, source } = (await site.pair())[0].instance.workspace;
  await symlink(join(source, '../..'), join(shared, 'holdfast'));
  const start = (gems: readonly string[]): Promise<App> =>
    spawn(site, 'f', {
      files: { Gemfile: ['rails-gemfile'], 'application.rb': ['rails-logins'] },
      env: { USER_ID: id, BUNDLE_VERSION: 'system' },
      command: async ({ directory, settings }) => {
        const lines = ['activerecord', 'puma', 'sqlite3'].map((name) => `gem '${name}', require: false\n`);
        await appendFile(join(directory, 'Gemfile'), [...lines, ...gems.map((name) => `gem '${name}'\n`)].join(''));
        return puma(suite, 'first_screen', settings.PORT);
      },
    });
  await using app = await start(['devise']);
  await using handMade = await start([]);
  await assert.rejects(handMade.listening(), 'an application without Devise started unprotected');
  assert.match(handMade.log, /session_keys must say where the session holds the user/);

  await app.listening();
  const [laptop, phone] = [new Browser(), new Browser()];
  const form = { 'user[email]': 'ann@example.com', 'user[password]': 'secret' };
  await laptop.fetch(`${app.origin}/users/sign_in`, form);
  await phone.fetch(`${app.origin}/users/sign_in`, { ...form, 'user[remember_me]': '1' });
  assert.ok(phone.cookies.has('_blog_session'));
  const users = () =>
    Promise.all([laptop.copy(), phone.copy(), phone.copy('_blog_session')].map((one) => app.user(one)));
  assert.deepEqual(await users(), Array(3).fill('ann@example.com'));
  const { cluster } = site.servers.store;
  const listed = await cluster.run('list', '--user', id);
  assert.equal(listed.split(`${app.instance.settings.PREFIX}login:d`).length - 1, 2, listed);
  await site.deleteByCommand(id, app.instance.settings.PREFIX);
  assert.deepEqual(await users(), [null, null, null], 'a login outlived its deletion');
}

export async function tenantsWithoutSetting(
  suite: RubySuite,
  tenancy: 'shards' | 'apartment',
  site: Site,
): Promise<void> {
  const id = newId();
  const { source } = (await site.pair())[0].instance.workspace;
  await using app = await spawn(site, tenancy, {
    files: { 'application.rb': ['rails-logins'] },
    env: { USER_ID: id, TENANCY: tenancy, TENANTS: JSON.stringify(Object.keys(tenants)), RUBYLIB: `${source}/lib` },
    command: ({ settings }) => puma(suite, 'tenants', settings.PORT),
  });
  await app.listening();
  const { PREFIX, LOGINS_URL } = app.instance.settings;
  const rake = (...words: string[]) =>
    app.run([...suite.command('rake'), '--rakefile', inClone(`${PROGRAMS}/tenants/Rakefile`), ...words]);
  const call = async (browser: Browser, route: string, tenant: string, more = {}): Promise<Browser> => {
    await app.call(browser, route, { tenant, ...more });
    return browser;
  };
  const logIn = (scope: string, tenant: string, more = {}) =>
    call(new Browser(), `login/${scope}`, tenant, { proven: '1', ...more });
  const get = async (browser: Browser, route: string, tenant: string, more = {}) =>
    JSON.parse((await app.call(browser.copy(), route, { tenant, ...more })).body);
  const isIn = async (browser: Browser, scope: string, tenant: string, more = {}): Promise<boolean> =>
    (await get(browser, `who/${scope}`, tenant, more)).user === id;
  /** What stands between the application's prefix and `login:` in each key of this kind. */
  const middles = async (letter: string): Promise<string[]> => {
    const rows = (await site.redis.call('SESSION.LIST', id, 'PREFIX', PREFIX)) as [string][];
    const keys = rows.map(([key]) => key).filter((key) => key.at(-32) === letter);
    return [...new Set(keys.map((key) => key.slice(PREFIX.length, -'login:'.length - 32)))].sort();
  };
  const marks = ['', ...Object.values(tenants).map((text) => `@${text}:`)];
  const expected = ['operator-', ...marks.flatMap((mark) => [mark, `${mark}admin-`, `${mark}clerk-`])].sort();

  const earlier = await call(new Browser(), 'earlier/user', 'acme');
  const transition = await rake('holdfast:transition', 'DAYS=31');
  assert.equal(transition.code, 0, transition.stderr);
  assert.deepEqual(await middles('t'), expected, 'the transition must cover each tenant');
  assert.equal(await site.redis.exists(`${PREFIX}@acme:transition`), 1);
  assert.equal(await site.redis.exists(`${PREFIX}transition`), 1);
  assert.ok(await isIn(earlier, 'user', 'acme'), 'the deployment logged a user out');

  const names = ['', ...Object.keys(tenants)];
  for (const scope of ['user', 'admin', 'clerk']) {
    const browsers: Browser[] = [];
    for (const tenant of names) browsers.push(await logIn(scope, tenant));
    const [, acmes = assert.fail()] = browsers;
    const remaining = async (more = {}): Promise<string[]> => {
      const found: string[] = [];
      for (const [at, tenant] of names.entries())
        if (await isIn(browsers[at] as Browser, scope, tenant, more)) found.push(tenant);
      return found;
    };
    for (const more of [{ early: '1' }, { role: 'reading' }]) assert.deepEqual(await remaining(more), names);
    for (const [at, tenant] of names.entries()) {
      const browser = browsers[at] as Browser;
      const devices: string[] = await get(browser, `list/${scope}`, tenant);
      assert.equal(devices.filter((one) => one.startsWith('d')).length, 1, `${scope} sees another tenant's devices`);
      for (const other of names.slice(0, 3).filter((one) => one !== tenant)) {
        for (const more of [{}, { early: '1' }])
          assert.ok(!(await isIn(browser, scope, other, more)), `${scope} of "${tenant}" got into "${other}"`);
      }
    }
    const second = await logIn(scope, 'acme');
    await call(acmes, `others/${scope}`, 'acme');
    assert.ok(!(await isIn(second, scope, 'acme')), 'another device of the same tenant stayed');
    await call(new Browser(), `password/${scope}`, 'login');
    const others = names.filter((name) => name !== 'login');
    assert.deepEqual(await remaining(), others, `a change for one tenant's ${scope} must end only its logins`);
    await logIn(scope, 'login');
  }

  const operators = { acme: await logIn('operator', 'acme'), login: await logIn('operator', 'login') };
  assert.deepEqual(await middles('d'), expected);
  assert.ok(await isIn(operators.acme, 'operator', 'login'), 'a shared user was bound to a tenant');
  await call(operators.login, 'others/operator', 'login');
  assert.ok(!(await isIn(operators.acme, 'operator', 'acme')), 'a shared user stayed logged in at another tenant');

  const phone = (await logIn('user', 'acme', { remember: '1' })).copy('_mall_session');
  assert.deepEqual([await isIn(phone, 'user', 'acme'), await isIn(phone, 'user', 'login')], [true, false]);
  const neighbor = await logIn('user', 'admin');
  assert.equal((await rake('end_all[acme,User]')).code, 0);
  assert.deepEqual([await isIn(phone, 'user', 'acme'), await isIn(neighbor, 'user', 'admin')], [false, true]);

  const desk = await call(await logIn('user', ''), 'login/user', 'acme');
  assert.ok(await isIn(desk, 'user', 'acme'), 'an impersonation in another tenant failed');
  await site.redis.call('SESSION.DELUSER', id, 'PREFIX', `${PREFIX}login:`);
  assert.ok(!(await isIn(desk, 'user', 'acme')), 'an impersonation outlived an administrator with the same ID');

  const [left, stays] = [await logIn('clerk', 'acme'), await logIn('clerk', 'acme')];
  await call(left.copy(), 'logout/clerk', 'acme', { early: '1' });
  assert.deepEqual([await isIn(left, 'clerk', 'acme'), await isIn(stays, 'clerk', 'acme')], [false, true]);
  await site.servers.store.cluster.run(
    'delete',
    '--prefix',
    `${PREFIX}@acme:`,
    '--db',
    new URL(LOGINS_URL).pathname.slice(1),
  );
  assert.deepEqual([await isIn(stays, 'clerk', 'acme'), await isIn(neighbor, 'user', 'admin')], [false, true]);
  if (tenancy === 'apartment')
    assert.match((await rake('holdfast:transition', 'DAYS=31')).stderr, /already run/, 'the transition ran twice');
}
