/** The cases of an application that has only the first screen of the manual's page, and sets nothing else. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { type Account, App, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Framework } from '../framework.ts';
import type { Site } from '../site.ts';
import { installedIn } from './python.ts';

const PROGRAM = fileURLToPath(new URL('../programs/flask_minimal.py', import.meta.url));

async function start(site: Site, tenants: readonly string[] = []): Promise<App> {
  const [{ instance }] = await site.pair();
  const framework: Framework = {
    ...site.framework,
    isCluster: false,
    files: { 'first_screen.py': ['flask-logins'] },
    replacements: () => ({}),
    env: { PYTHONPATH: installedIn(instance.workspace), TENANTS: JSON.stringify(tenants) },
    command: () => ['python', '-B', PROGRAM],
  };
  const [urls] = await site.servers.urls(false);
  const app = await App.spawn(framework, instance.workspace, { ...instance.settings, LOGINS_URL: urls?.logins ?? '' });
  site.apps.push(app);
  return app.listening();
}

function newAccount(): Account {
  const id = `${randomInt(2 ** 40)}`;
  return { id, name: id };
}

export async function firstScreen(site: Site): Promise<void> {
  await using app = await start(site);
  const { cluster } = site.servers.store;
  const ann = newAccount();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  assert.equal(await app.user(phone.copy('session')), ann.name, '"remember me" does not work');
  const listed = await cluster.run('list', '--user', ann.id);
  assert.equal(listed.split(`${site.prefix}login:d`).length - 1, 2, `the command does not list both logins: ${listed}`);
  await site.deleteByCommand(ann.id);
  for (const browser of [laptop, phone.copy('session'), phone.copy('session', 'remember_token_holdfast'), phone])
    assert.equal(await app.user(browser), null, 'a login outlived the deletion');
}

/** A browser that visits this tenant, with another one's cookies. */
function visiting(tenant: string, original = new Browser()): Browser {
  const browser = new Browser({ ...original.headers, tenant: Buffer.from(tenant).toString('latin1') });
  for (const [name, value] of original.cookies) browser.cookies.set(name, value);
  return browser;
}

export async function tenantsByBind(site: Site): Promise<void> {
  const marks = { acme: '@acme:', login: '@login:', 'é:login': '@%C3%A9%3Alogin:', shared: '' };
  await using app = await start(site, Object.keys(marks).slice(0, -1));
  const ann = newAccount();
  const logIn = (tenant: string) => app.addDevice(ann, remembered, visiting(tenant));
  const browsers: Browser[] = [];
  for (const tenant of Object.keys(marks)) browsers.push(await logIn(tenant));
  const [acme = assert.fail(), , , shared] = browsers;
  const whoIsIn = () => Promise.all(browsers.map(async (browser) => (await app.user(browser)) === ann.name));

  const rows = (await site.servers.records(false).call('SESSION.LIST', ann.id)) as [string][];
  assert.deepEqual(
    rows.map(([key]) => key.slice(0, -31)).sort(),
    Object.values(marks)
      .map((mark) => `${site.prefix}${mark}login:d`)
      .sort(),
  );
  for (const browser of browsers)
    assert.equal((await app.list(browser)).length, 1, "a list has another tenant's device");
  for (const copy of [acme, acme.copy('session')])
    assert.equal(await app.user(visiting('login', copy)), null, "a tenant admitted another tenant's cookies");
  assert.equal(await app.user(visiting('also-shared', shared)), ann.name, 'a shared user was refused');

  await app.call(visiting('login'), `end-all/${ann.id}`);
  assert.deepEqual(await whoIsIn(), [true, false, true, true], "a tenant did not end exactly its own user's logins");
  await app.call(visiting('also-shared'), `end-all/${ann.id}`);
  assert.deepEqual(await whoIsIn(), [true, false, true, false], 'a shared user was not logged out everywhere');
  await site.servers.store.cluster.run('delete', '--prefix', `${site.prefix}@acme:`, '--db', '1');
  assert.deepEqual(await whoIsIn(), [false, false, true, false], 'the prefix did not log out exactly one tenant');
}
