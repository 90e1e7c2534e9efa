/** The cases that concern Symfony alone, most of which real applications and add-ons have shown. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../../test-kit/src/waiting.ts';
import type { PhpSuite } from '../../applications/php-suites.ts';
import { PASSWORD, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import { assertError } from '../cases/rules.ts';
import { DEVICES_MAX, type Site } from '../site.ts';
import { phpProgram } from './php.ts';
import { lettersOf } from './symfony-firewall-cases.ts';

/** scheb/2fa keeps a token with the user in the session while it awaits the second factor. */
export async function secondFactor(site: Site): Promise<void> {
  const [[first], app] = await Promise.all([site.pair(), site.limited()]);
  const passwordOnly = { 'first-factor': '1' };
  const ann = await app.register();
  const devices = [await app.addDevice(ann), await app.addDevice(ann)];
  const usersOfDevices = () => Promise.all(devices.map((device) => app.user(device)));
  const browser = new Browser();
  for (let attempt = 0; attempt <= DEVICES_MAX; attempt += 1) {
    await app.logIn(ann, passwordOnly, browser);
    for (const route of ['', 'outside', 'admin/page', 'keep/book', '']) await app.call(browser, route);
    for (const route of ['list', 'confirm', 'others']) assert.equal((await app.send(browser, route)).status, 401);
  }
  assert.deepEqual(await usersOfDevices(), [ann.name, ann.name], 'a password alone evicted a device');
  assert.equal((await app.listOf(ann)).filter(({ isPending }) => isPending).length, 1, 'the password is not listed');
  await app.addDevice(ann, {}, browser);
  assert.equal((await usersOfDevices()).filter(Boolean).length, 1, 'the second factor escaped the limit');
  await app.logIn(ann, passwordOnly, browser);
  assert.equal((await app.send(browser, 'others')).status, 403, 'a password alone confirmed a login');

  const cy = await first.register('cy');
  const shared = await first.addDevice(await first.register());
  await first.call(shared, `late-sso/${cy.name}`, passwordOnly);
  await first.page(shared);
  assert.ok((await first.listOf(cy))[0]?.isPending, "a first factor over another user's login became a device");

  const bob = await first.register('bob');
  const waiting = await first.logIn(bob, passwordOnly);
  await site.deleteUser(bob);
  await site.assertOut(waiting, 'a first factor outlived a deletion');

  const transition = await site.addTransitionRecord(bob);
  await first.call(await first.logIn(bob, passwordOnly), 'logout');
  await first.logIn(ann, {}, await first.logIn(bob, passwordOnly));
  assert.deepEqual(await site.keys(bob), [transition], 'a password alone ended the logins from before the package');
}

/** A web server's own password protection makes a browser send `Authorization` with every request. */
export async function ownAuthenticator(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const script = new Browser({ authorization: `Own ${ann.name}` });
  assert.deepEqual([await first.user(script), await site.keys(ann)], [ann.name, []], 'a token created a record');
  const browser = new Browser({ authorization: `Basic ${btoa('site:secret')}` });
  await first.call(browser, '', { link: ann.name });
  await site.assertIn(browser, ann, 'a login without a response was lost');
  await site.deleteUser(ann);
  await site.assertOut(browser, 'a login without a response outlived its deletion');
}

/** LexikJWT can read its token from a cookie or the query, and its clients may return the session's cookie too. */
export async function repeatedToken(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const devices = [await app.addDevice(ann), await app.addDevice(ann)];
  const remaining = async () => (await Promise.all(devices.map((device) => app.user(device)))).filter(Boolean).length;
  const [client, token] = [new Browser(), { link: ann.name }];
  for (const query of [token, token, { ...token, expired: '1' }, token, token]) await app.send(client, '', query);
  assert.equal(await remaining(), 2, 'a client with a token evicted a device');
  for (const _ of [1, 2]) assert.equal(await app.user(client), ann.name, 'a token that was sent once lost its session');
  assert.equal(await remaining(), 1, 'a browser that no longer sends the token escaped the limit');

  const ended = new Browser();
  await app.call(ended, '', token);
  await site.deleteUser(ann);
  assert.equal(await app.user(ended), null, "a token's session outlived a deletion");
}

/** Symfony's demo logs out after a change, and FOSUserBundle's users implement `EquatableInterface`. */
export async function changedPassword(site: Site): Promise<void> {
  const [first] = await site.pair();
  for (const [name, query, left] of [
    ['ann', { logout: '1' }, ''],
    ['equatable', {}, 'd'],
  ] as const) {
    const account = await first.register(name);
    await first.addDevice(account);
    const laptop = await first.addDevice(account);
    await first.call(laptop, 'password/another-secret', query);
    assert.equal(await lettersOf(site, account), left, `the records of ${name} after a change of the password`);
    assert.equal(await first.user(laptop), left ? account.name : null);
  }

  const ann = await first.register();
  const [, laptop] = [await first.addDevice(ann), await first.addDevice(ann)];
  const own = (await first.list(laptop)).find(({ isCurrent }) => isCurrent) ?? assert.fail();
  await first.call(laptop, 'password/another-secret', { end: own.id });
  assert.equal(await lettersOf(site, ann), '', 'a request that had ended its own device changed the password');
}

/** A job's logins must not count toward the limit, nor depend on each other. */
export async function madeUpRequests(site: Site, suite: PhpSuite): Promise<void> {
  const [first] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const { code, stdout, stderr } = await first.run(suite.php(phpProgram('symfony'), 'shop:report', ann.name, bob.name));
  assert.equal(code, 0, stdout + stderr);
  for (const account of [ann, bob]) {
    const kinds = (await first.listOf(account)).map(({ id, isMachine }) => [id[0], isMachine]);
    assert.deepEqual(kinds, [['d', true]]);
  }
}

export async function fosUser(site: Site): Promise<void> {
  const [first] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const laptop = await first.addDevice(ann);
  await first.call(laptop, `fos-register/${bob.name}`);
  await site.assertIn(laptop, bob, 'a registration failed');
  assert.deepEqual([await lettersOf(site, ann), await lettersOf(site, bob)], ['', 'd'], 'a registration over a login');
  await first.addDevice(bob);
  for (const browser of [laptop, new Browser()]) {
    await first.call(browser, `fos-reset/${bob.name}`);
    assert.equal(await lettersOf(site, bob), 'd', 'a reset must leave only its own login');
    await site.assertIn(browser, bob, 'a reset did not log in');
  }
}

/** The shared case calls `markAsAuthenticated` before the login. */
export async function lateProof(site: Site): Promise<void> {
  const [first] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  await first.call(await first.addDevice(ann), `late-sso/${bob.name}`);
  assert.deepEqual([await lettersOf(site, ann), await lettersOf(site, bob)], ['', 'd']);
}

/** The check of a "remember me" cookie fails, while another request changes the anonymous session. */
export async function failedRecall(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [returning, anonymous] = [await first.addDevice(ann, remembered), new Browser()];
  await first.call(anonymous, 'keep/old');
  for (const [name, value] of anonymous.cookies) returning.cookies.set(name, value);
  // The session holds the second of its last use.
  await sleep(1_000);
  using _failure = site.fail('SESSION.CHECK', ann);
  assertError(await site.holdCheck(returning, ann, () => second.call(anonymous, 'keep/new')), 'a failed check');
  assert.equal((await first.page(anonymous)).cart, 'new', 'the failed request saved its outdated session');
}

/** An account is renamed, and LDAP keeps the case in which a name was typed. */
export async function lastingIds(site: Site): Promise<void> {
  await using app = await (await site.spawn(() => ({ TENANT: 'north' }))).listening();
  const ann = await app.register();
  const lasting = { ...ann, id: `north:${ann.id}` };
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice({ ...ann, name: ann.name.toUpperCase() })];
  const renamed = await app.register('anna');
  await app.call(laptop, `rename/${renamed.name}`);
  assert.equal(await app.user(laptop), renamed.name, 'a new name logged the user out');
  const tablet = await app.addDevice(renamed);
  assert.equal(await lettersOf(site, lasting), 'ddd', 'each name must lead to the same ID');
  await site.deleteUser(lasting);
  for (const browser of [laptop, phone, tablet]) assert.equal(await app.user(browser), null, 'a name escaped');

  const [broken, browser] = [await app.register('broken'), new Browser()];
  assertError(await app.send(browser, `login/${broken.name}`, { password: PASSWORD }), "a function's error");
  assert.equal(await app.user(browser), null, 'a user without an ID is logged in');
}

export async function startup(site: Site, suite: PhpSuite): Promise<void> {
  await using app = await site.spawn(() => ({}));
  const build = (variable: string, ...options: string[]) =>
    app.run(['env', variable, ...suite.php(...options, phpProgram('symfony'), 'list')]);
  const changed = join(app.instance.directory, 'changed.php');
  const listener =
    'namespace Symfony\\Component\\Security\\Http\\Firewall; class ContextListener { function __call($name, $_) {} }';
  await writeFile(changed, `<?php ${listener}`);
  const refused = await build('TENANT_BUNDLE=', '-d', `auto_prepend_file=${changed}`);
  assert.notEqual(refused.code, 0, 'the bundle starts although firewalls work differently');
  assert.match(refused.stdout + refused.stderr, /Holdfast: Symfony \S+ has changed how/);
  const settings = join(app.instance.directory, 'wrong.yaml');
  for (const service of ['Missing', 'Responses']) {
    await writeFile(settings, `holdfast: { user: ${service} }`);
    const { stdout, stderr } = await build('TENANT_BUNDLE=');
    assert.match(stdout + stderr, /holdfast\.user must name a service/);
  }
  for (const [ldap, isRefused] of [
    ['extra_fields: [mail]', true],
    ['uid_key: null', true],
    ['extra_fields: [mail, sAMAccountName]', false],
    ['uid_key: uid', false],
  ] as const) {
    await writeFile(
      settings,
      `security: { providers: { people: { ldap: { service: logger, base_dn: o=shop, ${ldap} } } } }`,
    );
    const { stdout, stderr } = await build('TENANT_BUNDLE=');
    assert.equal(/Holdfast: the LDAP provider/.test(stdout + stderr), isRefused, `${ldap}: ${stdout}${stderr}`);
    await rm(join(app.instance.directory, 'var'), { recursive: true, force: true });
  }
  await rm(settings);
  const withTenants = await build('TENANT_BUNDLE=1');
  assert.notEqual(withTenants.code, 0, 'the bundle starts although it cannot tell tenants apart');
  assert.match(withTenants.stdout + withTenants.stderr, /ShopMultiTenancyBundle is installed.*holdfast\.user/s);
  await writeFile(settings, 'holdfast: { user: LastingId }');
  assert.equal((await build('TENANT_BUNDLE=1')).code, 0, 'the bundle does not start with the function');
}
