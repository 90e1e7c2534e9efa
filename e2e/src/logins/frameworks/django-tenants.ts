/** The test application with django-tenants, which gives each tenant a schema of its own in PostgreSQL. */
import assert from 'node:assert/strict';
import { chmod, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { install } from '../../applications/install.ts';
import { Program } from '../../program.ts';
import { type Account, App } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Framework } from '../framework.ts';
import type { Site } from '../site.ts';
import { installedIn, pythonShop } from './python.ts';

const POSTGRES = '/usr/lib/postgresql';
const NOBODY = 65_534;

/** The server listens only on a socket in the directory. */
async function startPostgres(directory: string): Promise<AsyncDisposable> {
  const bin = join(POSTGRES, (await readdir(POSTGRES)).at(-1) ?? '', 'bin');
  const data = join(directory, 'data');
  // PostgreSQL refuses to run as root.
  const options = { cwd: directory, ...(process.getuid?.() === 0 && { uid: NOBODY, gid: NOBODY }) };
  await chmod(directory, 0o777);
  await new Program([join(bin, 'initdb'), '--no-sync', '--auth=trust', '--username=shop', data], options).succeeded();
  const server = new Program([join(bin, 'postgres'), '-D', data, '-F', '-h', '', '-k', directory], options);
  await server.printed(/ready to accept connections/, 60_000);
  return { [Symbol.asyncDispose]: () => server.stop('SIGINT') };
}

const browserAt = (tenant: string): Browser => new Browser({ host: `${tenant}.example`, 'user-agent': tenant });

export async function realTenants(site: Site): Promise<void> {
  await install(['python', 'python-tenants']);
  await using directory = await temporaryDirectory();
  await using _postgres = await startPostgres(directory.path);
  const { workspace, settings } = (await site.pair())[0].instance;
  const plain: Framework = { ...site.framework, env: { POSTGRES: directory.path } };
  const named: Framework = { ...plain, env: { ...plain.env, FURTHER_SETTINGS: 'tenants.py' } };
  const PREFIX = site.prefix.replace(':', 'd:');
  await using old = await App.spawn(plain, workspace, { ...settings, LOGINS_URL: '' });
  await using unnamed = await App.spawn(plain, workspace, { ...settings, PREFIX });
  await using app = await App.spawn(named, workspace, { ...settings, PREFIX });
  await unnamed.printed(/Each tenant has its own users/, 60_000);
  const manage = (instance: App, ...words: string[]) =>
    instance.run([...pythonShop('django', installedIn(workspace)), ...words]);
  const creation = 'from django_tenant_site.models import create_tenants; create_tenants("north", "south")';
  const created = await manage(old, 'shell', '--command', creation);
  assert.equal(created.code, 0, created.stderr);
  await Promise.all([old.listening(), app.listening()]);
  assert.doesNotMatch(app.log, /Each tenant has its own users/);

  const register = async (tenant: string, name: string): Promise<Account> => {
    const { id } = JSON.parse((await old.call(browserAt(tenant), `register/${name}`)).body);
    return { name, id };
  };
  const [ann, bob] = [await register('north', 'ann'), await register('south', 'bob')];
  assert.equal(ann.id, bob.id);
  const earlier = [await old.logIn(ann, {}, browserAt('north')), await old.logIn(bob, {}, browserAt('south'))];
  const usersOf = (...browsers: Browser[]) => Promise.all(browsers.map((browser) => app.user(browser)));

  const transition = () => manage(app, 'all_tenants_command', 'holdfast_transition', '--days=14');
  const { code, stdout, stderr } = await transition();
  assert.equal(code, 0, stdout + stderr);
  assert.deepEqual(await usersOf(...earlier), ['ann', 'bob'], 'the transition must work for each tenant');
  assert.match((await transition()).stderr, /already run/);

  const [laptop, phone] = [
    await app.addDevice(ann, {}, browserAt('north')),
    await app.addDevice(ann, {}, browserAt('north')),
  ];
  const bobs = await app.addDevice(bob, {}, browserAt('south'));
  const devicesIn = async (browser: Browser) => (await app.list(browser)).filter(({ id }) => id.startsWith('d'));
  const [norths, souths] = [await devicesIn(laptop), await devicesIn(bobs)];
  assert.deepEqual(
    [norths, souths].map((devices) => devices.map(({ agent }) => agent)),
    [['north', 'north'], ['south']],
    "a user sees another tenant's devices",
  );
  await app.call(laptop, `end/${souths[0]?.id}`);
  await app.call(laptop, 'others');
  await app.call(laptop, 'password/new');
  assert.deepEqual(await usersOf(laptop, phone, bobs, ...earlier), ['ann', null, 'bob', null, 'bob']);
  await app.call(browserAt('north'), 'remove/ann');
  assert.deepEqual(await site.keys({ ...ann, id: `north:${ann.id}` }, PREFIX), [], 'a deleted account left a device');
  assert.deepEqual(await usersOf(bobs), ['bob'], "a deleted account ended another tenant's device");
  await site.deleteUser({ ...bob, id: `south:${bob.id}` });
  assert.deepEqual(await usersOf(bobs, ...earlier), [null, null, null], 'a login outlived its deletion');
}
