/** The cases of an ordinary application with Doctrine, which has only the first screen's settings. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PhpSuite } from '../../applications/php-suites.ts';
import { type Account, type App, PASSWORD, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';
import { phpProgram } from './php.ts';
import { lettersOf } from './symfony-firewall-cases.ts';

/** The setting that selects this application. */
export const IS_ORDINARY = 'IS_ORDINARY';
export const program = phpProgram('symfony', 'ordinary.php');

const instances = new WeakMap<Site, Promise<App>>();

async function spawn(site: Site, settings: Record<string, string> = {}): Promise<App> {
  return (await site.spawn((): Record<string, string> => ({ ...settings, [IS_ORDINARY]: '1' }))).listening();
}

function instanceOf(site: Site): Promise<App> {
  const app = instances.get(site) ?? spawn(site);
  instances.set(site, app);
  return app;
}

/** A device in `main`, and one in `api`, whose provider finds the same entity by another property. */
async function addDevices(app: App, ann: Account): Promise<[Browser, Browser]> {
  const other = new Browser();
  await app.call(other, `api/login/${ann.name}`, { password: PASSWORD });
  return [await app.addDevice(ann), other];
}

const keysOf = async (site: Site, ann: Account): Promise<string[]> => [
  ...(await site.keys(ann)),
  ...(await site.keys(ann, `${site.prefix}api:`)),
];

export async function firstScreen(site: Site): Promise<void> {
  const app = await instanceOf(site);
  const { cluster } = site.servers.store;
  const [ann, bob] = [await app.register(), await app.register('bob')];
  const [laptop, phone, bobs] = [
    await app.addDevice(ann),
    await app.addDevice(ann, remembered),
    await app.addDevice(bob),
  ];
  const restarted = phone.copy('PHPSESSID');
  assert.equal(await app.user(restarted.copy()), ann.name, 'the device was not remembered');
  const listed = await cluster.run('list', '--user', ann.id);
  const keys = await site.keys(ann);
  assert.deepEqual(
    [keys.length, keys.filter((key) => !listed.includes(key))],
    [2, []],
    `the list lacks a login: ${listed}`,
  );
  await site.deleteByCommand(ann.id);
  for (const browser of [restarted, phone, laptop]) assert.equal(await app.user(browser), null, 'a login survived');
  assert.equal(await app.user(bobs), bob.name, 'Bob was logged out');
}

export async function savedChanges(site: Site): Promise<void> {
  const app = await instanceOf(site);
  const changes: Record<string, string>[] = [
    { password: 'new', save: 'flush' },
    { password: 'new', save: 'commit' },
    { password: 'new', save: 'terminate' },
    { email: `${crypto.randomUUID()}`, save: 'flush' },
    { save: 'remove' },
  ];
  for (const change of changes) {
    const ann = await app.register();
    const [thief] = await addDevices(app, ann);
    assert.equal((await keysOf(site, ann)).length, 2);
    await app.call(new Browser(), `change/${ann.name}`, change);
    assert.deepEqual(await keysOf(site, ann), [], `a record outlived ${JSON.stringify(change)}`);
    assert.equal(await app.user(thief), null, `a login outlived ${JSON.stringify(change)}`);
  }
}

export async function unsavedChanges(site: Site): Promise<void> {
  const app = await instanceOf(site);
  const [ann, bob] = [await app.register(), await app.register('bob')];
  const [laptop] = await addDevices(app, ann);
  const keys = await keysOf(site, ann);
  const changes: Record<string, string>[] = [
    { password: 'new' },
    { password: 'new', save: 'rollback' },
    { email: bob.name },
    { email: bob.name, password: 'new', save: 'fail' },
    { note: 'new', save: 'flush' },
  ];
  for (const change of changes) {
    for (const browser of [new Browser(), laptop]) await app.call(browser, `change/${ann.name}`, change);
    const found = [await keysOf(site, ann), await site.keys(bob), await app.user(laptop)];
    assert.deepEqual(found, [keys, [], ann.name], `${JSON.stringify(change)} changed a login`);
  }

  const hashAfter = async (change: Record<string, string>) =>
    JSON.parse((await app.call(new Browser(), `change/${ann.name}`, change)).body).hash;
  const outdated = await hashAfter({ save: 'outdate' });
  await app.addDevice(ann);
  assert.notEqual(await hashAfter({}), outdated, 'the login did not rehash the password');
  const after = await keysOf(site, ann);
  assert.deepEqual(
    keys.filter((key) => after.includes(key)),
    keys,
    'a rehash ended a login',
  );
}

/** The user's own device continues, unless the change is saved after the response. */
export async function ownChanges(site: Site): Promise<void> {
  const app = await instanceOf(site);
  for (const save of ['flush', 'commit', 'sql', 'terminate']) {
    const ann = await app.register();
    const [laptop] = await addDevices(app, ann);
    const [phone, copy] = [await app.addDevice(ann), laptop.copy()];
    await app.call(laptop, `change/${ann.name}`, { password: 'new', save });
    const isKept = save !== 'terminate';
    assert.equal((await keysOf(site, ann)).length, isKept ? 1 : 0, `the records after "${save}"`);
    const users = [await app.user(copy), await app.user(phone), await app.user(laptop)];
    assert.deepEqual(users, [null, null, isKept ? ann.name : null], `the logins after "${save}"`);
  }

  const ann = await app.register();
  const [laptop] = await addDevices(app, ann);
  const email = `new-${ann.name}`;
  await app.call(laptop, `change/${ann.name}`, { email, password: 'new', save: 'flush' });
  assert.equal(await app.user(laptop), email, 'a new identifier logged its own device out');
  assert.deepEqual([await keysOf(site, ann), await lettersOf(site, { name: email, id: email })], [[], 'd']);
}

/** `Security::logout()` throws if the request has no user. */
export async function ownDeletion(site: Site): Promise<void> {
  await using withFunction = await spawn(site, { HOLDFAST: '{"user": "CustomerId"}' });
  const queries: Record<string, string>[] = [{ logout: '1' }, {}];
  for (const app of [await instanceOf(site), withFunction]) {
    for (const [index, query] of queries.entries()) {
      const ann = await app.register();
      const owner = app === withFunction ? { ...ann, id: `customer-${index + 1}` } : ann;
      const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann)];
      assert.equal((await site.keys(owner)).length, 2);
      await app.call(laptop, `change/${ann.name}`, { save: 'remove', ...query });
      assert.deepEqual([await site.keys(owner), await app.user(phone)], [[], null], 'a login outlived its account');
    }
  }
}

/** Two firewalls have the application's own providers. That of `own` loads the same entity as `main`. */
export async function ownProvider(site: Site): Promise<void> {
  const app = await instanceOf(site);
  const ann = await app.register();
  const firewalls = ['own', 'staff'];
  const counts = () =>
    Promise.all(firewalls.map(async (name) => (await site.keys(ann, `${site.prefix}${name}:`)).length));
  for (const name of firewalls) await app.call(new Browser(), `${name}/login/${ann.name}`, { password: PASSWORD });
  assert.deepEqual(await counts(), [1, 1]);
  await app.call(new Browser(), `endAll/${ann.name}`);
  assert.deepEqual(await counts(), [0, 1], "endAll() must end this user's logins, and not her namesake's");
}

export async function commands(site: Site, suite: PhpSuite): Promise<void> {
  await using app = await spawn(site);
  const ann = await app.register();
  const run = (...words: string[]) => app.run(suite.php(program, ...words));
  await addDevices(app, ann);
  assert.equal((await run('shop:password', ann.name)).code, 0);
  assert.deepEqual(await keysOf(site, ann), [], "a record outlived a command's transaction");

  const bob = await app.register('bob');
  await addDevices(app, bob);
  {
    using _ = site.fail('SESSION.DELUSER', bob);
    assert.notEqual((await run('shop:password', bob.name)).code, 0, 'a command hid that it had ended no login');
  }

  // An image is built without the variables of production.
  await rm(join(app.instance.directory, 'var'), { recursive: true });
  const unset = 'HOLDFAST={"url": "%env(HOLDFAST_URL)%"}';
  const { code, stdout, stderr } = await app.run(['env', unset, ...suite.php(program, 'cache:warmup')]);
  assert.equal(code, 0, stdout + stderr);
}

export async function usersFile(site: Site, suite: PhpSuite): Promise<void> {
  const prefix = site.prefix.replace(':', 'f:');
  await using app = await spawn(site, { PREFIX: prefix });
  const accounts = [await app.register(), await app.register('bob')];
  const [ann, bob] = accounts.map(({ name }) => name);
  const run = async (content: string | Buffer) => {
    await writeFile(join(app.instance.directory, 'users.csv'), content);
    const { code, stdout, stderr } = await app.run(suite.php(program, 'holdfast:transition', 'users.csv'));
    const keys = (await Promise.all(accounts.map((account) => site.keys(account, prefix)))).flat();
    const written = keys.length + (await site.redis.del(`${prefix}transition`));
    for (const key of keys) await site.redis.del(key);
    return { code, written, output: (stdout + stderr).replaceAll(/\s+/g, ' ') };
  };
  for (const content of [
    `${ann}\n\n${bob}\n${ann}`,
    `\ufeff"id","username","email"\r\n"1","Ann, A.","${ann}"\r\n"2","Bob\r\nB.","${bob}"\r\n`,
    `+----+-------+\n| id | email |\n+----+-------+\n|  1 | ${ann} |\n|  2 | ${bob} |\n+----+-------+\n`,
    ` id | email\n----+------\n  1 | ${ann}\n  2 | ${bob}\n(2 rows)\n\n`,
  ]) {
    const { code, written, output } = await run(content);
    assert.deepEqual([code, written], [0, 3], `${content}: ${output}`);
  }
  for (const [content, cause] of [
    [`${ann}\nnobody\n${bob}\n`, /no account on line 2\b/],
    ['email\n', /names no account/],
    [Buffer.from(`\ufeff${ann}\r\n`, 'utf16le'), /UTF-8/],
  ] as const) {
    const { code, written, output } = await run(content);
    assert.deepEqual([code === 0, written], [false, 0], `${content} was accepted`);
    assert.match(output, cause);
  }
}
