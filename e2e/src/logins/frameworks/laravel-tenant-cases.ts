/** Laravel with a database for each tenant, and no setting for that. */
import assert from 'node:assert/strict';
import { type Account, type App, type Device, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Settings } from '../framework.ts';
import type { Site } from '../site.ts';

/** Each tenant's database, with its part of a key. */
const places = { north: 'north', login: 'login', admin: 'admin', 'a:é': 'a%3A%C3%A9' };
const tenants = Object.keys(places);

class Shop {
  readonly app: App;
  /** Every tenant has a user with this name and ID. */
  readonly ann: Account = { name: `ann-${crypto.randomUUID()}`, id: `${Math.floor(Math.random() * 2 ** 48)}` };

  constructor(app: App) {
    this.app = app;
  }

  async register(): Promise<this> {
    const { name, id } = this.ann;
    for (const tenant of tenants) await this.app.call(new Browser(), `register/${name}`, { tenant, id });
    return this;
  }

  logIn(tenant: string): Promise<Browser> {
    return this.app.logIn(this.ann, { tenant, ...remembered });
  }

  async isIn(browser: Browser, tenant: string, query = {}): Promise<boolean> {
    return JSON.parse((await this.app.call(browser, '', { tenant, ...query })).body).user !== null;
  }

  /** @param browsers one for each tenant */
  async tenantsStillIn(browsers: readonly Browser[]): Promise<string[]> {
    const found: string[] = [];
    for (const [at, tenant] of tenants.entries()) {
      if (await this.isIn(browsers[at] ?? assert.fail(), tenant)) found.push(tenant);
    }
    return found;
  }

  async logInEverywhere(): Promise<Browser[]> {
    const browsers: Browser[] = [];
    for (const tenant of tenants) browsers.push(await this.logIn(tenant));
    return browsers;
  }
}

function spawn(site: Site, TENANCY: string, more: Record<string, string> = {}): Promise<App> {
  const PREFIX = `shop${crypto.randomUUID().slice(0, 8)}:`;
  return site.spawn(() => ({ PREFIX, TENANCY, TENANTS: tenants.join(), ...more }) as Partial<Settings>);
}

/** The words that run artisan with the instance's settings. */
const artisan = (site: Site, app: App, ...words: string[]): string[] => [
  ...site.framework.transition(app.instance, []).slice(0, -1),
  ...words,
];

async function keptApart(site: Site, tenancy: string, more: Record<string, string> = {}): Promise<void> {
  await using app = await spawn(site, tenancy, more);
  const shop = await new Shop(await app.listening()).register();
  const { ann } = shop;
  const { PREFIX } = app.instance.settings;
  const browsers = await shop.logInEverywhere();
  const [north = assert.fail()] = browsers;
  for (const [at, [tenant, place]] of Object.entries(places).entries()) {
    assert.equal((await site.keys(ann, `${PREFIX}@${place}:`)).length, 1, `${tenant} has no key of its own`);
    const devices: Device[] = JSON.parse((await app.call(browsers[at] ?? assert.fail(), 'list', { tenant })).body);
    assert.equal(devices.length, 1, `${tenant} sees another tenant's devices`);
  }
  assert.deepEqual(await site.keys(ann, PREFIX), []);
  assert.ok(await shop.isIn(north.copy('laravel_session'), 'north'), '"remember me" failed');

  for (const route of ['others', 'password/secret']) {
    const thief = await shop.logIn('north');
    await app.call(north, route, { tenant: 'north' });
    assert.ok(!(await shop.isIn(thief, 'north')), `a device outlived /${route}`);
    assert.deepEqual(await shop.tenantsStillIn(browsers), tenants, `/${route} ended another tenant's device`);
  }
  for (const without of [undefined, 'laravel_session']) {
    const stranger = (await shop.logIn('north')).copy(without);
    assert.ok(!(await shop.isIn(stranger, 'login')), 'a login of one tenant was admitted by another');
  }

  await app.call(new Browser(), `end-all/${ann.id}`, { tenant: 'login' });
  assert.deepEqual(await shop.tenantsStillIn(browsers), ['north', 'admin', 'a:é']);
  const job = await app.run(artisan(site, app, 'new-password', ann.id, 'login', 'admin'));
  assert.equal(job.code, 0, job.stdout + job.stderr);
  assert.deepEqual(await shop.tenantsStillIn(browsers), ['north', 'a:é'], 'a job ended the wrong logins');
  const database = new URL(app.instance.settings.LOGINS_URL).pathname.slice(1) || '0';
  await site.servers.store.cluster.run('delete', '--prefix', `${PREFIX}@north:`, '--db', database);
  assert.deepEqual(await shop.tenantsStillIn(browsers), ['a:é'], 'the command ended the wrong logins');

  const asAdmin = { guard: 'admin' };
  const root = { ...ann, name: `root-of-${ann.name}` };
  await app.call(new Browser(), `register/${root.name}`, { ...asAdmin, id: root.id });
  const desk = await app.logIn(root, { ...asAdmin, tenant: 'north' });
  assert.equal((await site.keys(root, `${PREFIX}admin:`)).length, 1, "a shared user has a tenant's key");
  assert.ok(await shop.isIn(desk, 'login', asAdmin), 'a shared user was refused by another tenant');
  await app.call(new Browser(), `reset-admin/${root.name}`, { tenant: 'admin' });
  assert.ok(!(await shop.isIn(desk, 'north', asAdmin)), "a shared user outlived another tenant's reset");
}

async function transitionOfAllTenants(site: Site): Promise<void> {
  for (const tenancy of ['stancl', 'spatie']) {
    await using app = await spawn(site, tenancy);
    const shop = await new Shop(await app.listening()).register();
    const browsers: Browser[] = [];
    for (const tenant of tenants) browsers.push(await app.logIn(shop.ann, { tenant, unprotected: '1' }));
    const { PREFIX } = app.instance.settings;
    const [first, second] = [await app.transition([]), await app.transition([])];
    assert.deepEqual([first.code, second.code], [0, 1], first.stdout + second.stdout);
    for (const marker of ['@north:transition', 'transition']) assert.equal(await site.redis.exists(PREFIX + marker), 1);
    assert.deepEqual(await shop.tenantsStillIn(browsers), tenants, 'the transition missed a tenant');
    assert.ok(!(await shop.isIn(await shop.logIn('north'), 'login')), "a transition admitted another tenant's session");
    await app.call(new Browser(), `end-all/${shop.ann.id}`, { tenant: 'login' });
    assert.deepEqual(await shop.tenantsStillIn(browsers), ['north', 'admin', 'a:é']);
  }
}

export const laravelTenantCases: Readonly<Record<string, Case>> = {
  'tenants-stancl': { run: (site) => keptApart(site, 'stancl') },
  'tenants-spatie': { run: (site) => keptApart(site, 'spatie'), isSlow: true },
  'tenants-connections': { run: (site) => keptApart(site, 'connections') },
  'tenants-worker': { run: (site) => keptApart(site, 'spatie', { WORKER: 'url' }), isSlow: true },
  // It gives all accounts so far a transition record.
  'tenants-transition': { run: transitionOfAllTenants, isSlow: true, isAlone: true },
};
