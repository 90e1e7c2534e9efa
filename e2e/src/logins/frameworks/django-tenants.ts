/** The test application with a schema or a database for each tenant, and only the manual's first settings. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { chmod, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { install } from '../../applications/install.ts';
import { Program } from '../../program.ts';
import { type Account, App, PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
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

const browserAt = (tenant: string): Browser =>
  new Browser({
    host: `${tenant.replaceAll(/\W/g, '')}.example`,
    'x-tenant': encodeURIComponent(tenant),
    'user-agent': encodeURIComponent(tenant),
  });

/** How a site keeps its tenants apart. */
interface Layout {
  readonly env: Readonly<Record<string, string>>;
  /** Python that creates the tenants. */
  readonly creation: string;
  /** Python that sets `users` to a tenant's manager of accounts. */
  readonly enter: (tenant: string) => string;
}

/** Starts the site with and without the package. Each of `tenants` gets an account, and all have the same ID and password hash. */
async function startSite(site: Site, { env, creation, enter }: Layout, tenants: readonly string[]) {
  const { workspace, settings } = (await site.pair())[0].instance;
  const framework = { ...site.framework, env };
  // Other cases run meanwhile, and a deletion by user can cover every prefix.
  const ann: Account = { name: 'ann', id: `${randomInt(1e8, 1e9)}` };
  const prefix = site.prefix.replace(':', `${ann.id}:`);
  const old = await App.spawn(framework, workspace, { ...settings, LOGINS_URL: '' });
  const app = await App.spawn(framework, workspace, { ...settings, PREFIX: prefix });
  site.apps.push(old, app);
  const manage = (...words: string[]) => app.run([...pythonShop('django', installedIn(workspace)), ...words]);
  const job = async (...lines: string[]): Promise<void> => {
    const imports = 'from django.contrib.auth.models import User; from holdfast_logins import django as logins';
    const { code, stderr } = await manage('shell', '--command', [imports, ...lines].join('\n'));
    assert.equal(code, 0, stderr);
  };
  const hash = `from django.contrib.auth.hashers import make_password; hash = make_password("${PASSWORD}")`;
  const account = `users.create(pk=${ann.id}, username="ann", password=hash)`;
  await job(creation, hash, ...tenants.flatMap((tenant) => [enter(tenant), account]));
  await Promise.all([old.listening(), app.listening()]);
  const usersOf = (...browsers: Browser[]) => Promise.all(browsers.map((browser) => app.user(browser)));
  return { old, app, ann, prefix, manage, job, usersOf };
}

/** @param marks for each of three tenants, what it adds to the prefix. The second one's must not be empty. */
async function separateTenants(site: Site, layout: Layout, marks: Readonly<Record<string, string>>): Promise<void> {
  const tenants = Object.keys(marks);
  const [north = '', south = '', third = ''] = tenants;
  const { old, app, ann, prefix, manage, job, usersOf } = await startSite(site, layout, tenants);
  const inEach = (logIn: (browser: Browser) => Promise<Browser>) => Promise.all(tenants.map(browserAt).map(logIn));
  const earlier = await inEach((browser) => old.logIn(ann, {}, browser));
  const { stdout, stderr } = await manage('holdfast_transition', '--days=14');
  assert.match(stdout, /Created 3 /, stderr);
  assert.deepEqual(await usersOf(...earlier), ['ann', 'ann', 'ann'], 'the transition must cover every tenant');
  assert.match((await manage('holdfast_transition', '--days=14')).stderr, /already run/);

  const laptops = await inEach((browser) => app.addDevice(ann, {}, browser));
  const [laptop = assert.fail(), souths = assert.fail(), thirds = assert.fail()] = laptops;
  for (const mark of Object.values(marks)) {
    const letters = (await site.keys(ann, prefix + mark)).map((key) => key.at(-32));
    assert.deepEqual(letters, ['t', 'd'], `the records under ${prefix}${mark}`);
  }
  const phone = await app.addDevice(ann, {}, browserAt(north));
  const devicesIn = async (browser: Browser) => (await app.list(browser)).filter(({ id }) => id.startsWith('d'));
  const lists = [await devicesIn(laptop), await devicesIn(souths)];
  const agents = lists.map((devices) => devices.map(({ agent }) => agent));
  assert.deepEqual(agents, [[north, north], [south]], "a user sees another tenant's devices");
  await app.call(laptop, `end/${lists[1]?.[0]?.id}`);
  await app.call(laptop, 'others');
  assert.deepEqual(await usersOf(laptop, phone, souths, ...earlier), ['ann', null, 'ann', null, 'ann', 'ann']);

  // The accounts have the same password hash, so Django itself would accept these sessions.
  for (const [from = '', to = ''] of [
    [north, south],
    [south, north],
  ]) {
    const visitor = browserAt(to);
    for (const cookie of (await app.addDevice(ann, {}, browserAt(from))).cookies) visitor.cookies.set(...cookie);
    assert.equal(await app.user(visitor), null, `${to} accepted a session of ${from}`);
  }
  await app.addDevice(ann, {}, phone);
  await app.call(laptop, 'password/new');
  assert.equal((await devicesIn(laptop)).length, 1, 'a password change left a device');
  assert.deepEqual(await usersOf(...laptops), ['ann', 'ann', 'ann'], "a password change ended another tenant's login");
  await job(layout.enter(third), 'logins.end_all_devices(users.get())');
  assert.deepEqual(await usersOf(...laptops), ['ann', 'ann', null], "a job must end its own tenant's logins");

  await app.addDevice(ann, {}, thirds);
  const database = `${site.redis.options.db}`;
  await site.servers.store.cluster.run('delete', '--prefix', prefix + marks[south], '--db', database);
  assert.deepEqual(await usersOf(...laptops), ['ann', null, 'ann'], 'a deletion by prefix must end one tenant');
  await job(layout.enter(north), 'users.get().delete()');
  assert.deepEqual(await site.keys(ann, prefix + marks[north]), [], 'a deleted account left a device');
  assert.deepEqual(await usersOf(thirds), ['ann'], "a deleted account ended another tenant's device");
  await site.deleteUser(ann);
  assert.deepEqual(await usersOf(thirds), [null], 'a login outlived its deletion');
  await Promise.all([old.kill(), app.kill()]);
}

async function sharedUsers(site: Site, layout: Layout): Promise<void> {
  const { old, app, ann, prefix, job, usersOf } = await startSite(site, layout, ['north']);
  const browsers = [await app.addDevice(ann, {}, browserAt('north')), await app.addDevice(ann, {}, browserAt('login'))];
  assert.equal((await site.keys(ann, prefix)).length, 2, 'the keys of a shared user must name no tenant');
  await job(layout.enter('north'), 'logins.end_all_devices(users.get())');
  assert.deepEqual(await usersOf(...browsers), [null, null], 'a shared user stayed logged in at another tenant');
  await Promise.all([old.kill(), app.kill()]);
}

async function schemas(site: Site): Promise<void> {
  await install(['python', 'python-tenants']);
  await using directory = await temporaryDirectory();
  await using _postgres = await startPostgres(directory.path);
  const layout: Layout = {
    env: { POSTGRES: directory.path },
    creation: 'from django_tenant_site.models import create_tenants; create_tenants("north", "login", "admin")',
    enter: (tenant) => `from django.db import connection; connection.set_schema("${tenant}"); users = User.objects`,
  };
  await separateTenants(site, layout, { north: '@north:', login: '@login:', admin: '@admin:' });
  await sharedUsers(site, { ...layout, env: { ...layout.env, SHARED_USERS: '1' } });
}

async function databases(site: Site, hasRouter: boolean): Promise<void> {
  await using directory = await temporaryDirectory();
  const layout: Layout = {
    env: { TENANT_DATABASES: 'login a:é/~', DATABASE_FOLDER: directory.path, ROUTER: hasRouter ? '1' : '' },
    creation: `from django.core.management import call_command; from django.db import connections
for alias in connections: call_command("migrate", database=alias, verbosity=0)`,
    enter: (tenant) =>
      hasRouter
        ? `from django_tenant_site.databases import tenant; tenant.set("${tenant}"); users = User.objects`
        : `users = User.objects.using("${tenant}")`,
  };
  await separateTenants(site, layout, { default: '', login: '@login:', 'a:é/~': '@a%3A%C3%A9%2F%7E:' });
}

export const tenantCases: Readonly<Record<string, Case>> = {
  'django-tenants': { run: schemas, isSlow: true },
  'tenant-router': { run: (site) => databases(site, true), isSlow: true },
  'tenant-using': { run: (site) => databases(site, false), isSlow: true },
};
