/** An ordinary application that has only the manual's first screen, and principals with `getId()`. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { movedTo, recipe, replaced } from '../../applications/recipes.ts';
import { builtRelease } from '../../built-release.ts';
import { Program } from '../../program.ts';
import { type Account, type App, PASSWORD, remembered } from '../app.ts';
import type { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Framework } from '../framework.ts';
import { Site } from '../site.ts';
import { inClone } from '../workspace.ts';
import { jvm, mvn } from './spring-boots.ts';

const project = inClone('e2e/src/logins/programs/spring-plain');
export const plainProgram = join(project, 'Plain.java');

const SESSION = 'JSESSIONID';
const SESSION_MS = 60_000;
const WITHOUT_REDIS = [
  'org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration',
  'org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration',
];

/** The JVM's arguments up to the main class, for the folder of the application's and the starter's classes. */
type Launch = (classes: string) => readonly string[];

const logIn: NonNullable<Framework['requests']>[string] = async (browser, origin, username, query) => {
  const _csrf = /name="_csrf"[^>]* value="(.+?)"/.exec((await browser.fetch(`${origin}/login`)).body)?.[1] ?? '';
  const form = { username, password: query.password ?? PASSWORD, _csrf };
  return browser.fetch(`${origin}/login`, { ...form, ...(query.remember && { 'remember-me': 'on' }) });
};

async function plainSite(site: Site, launch: Launch, ...flags: string[]): Promise<Site> {
  const framework: Framework = {
    ...site.framework,
    files: { 'application.properties': ['spring', 'spring-logins'] },
    replacements({ SESSIONS_URL }) {
      const { hostname, password } = new URL(SESSIONS_URL);
      return { ...movedTo(hostname), TOKEN: password };
    },
    command: ({ workspace, settings }) => [
      ...[...jvm, ...launch(join(workspace.shared, 'with')), 'plain.Plain'],
      ...['--server.address=127.0.0.1', `--server.port=${settings.PORT}`, ...flags],
    ],
    requests: { login: logIn },
  };
  return new Site(framework, (await site.pair())[0].instance.workspace, site.servers);
}

const start = async (site: Site): Promise<App> => (await site.spawn(() => ({}))).listening();

function accountOf(firstName: string, id = `${randomInt(1, 2 ** 40)}`): Account {
  return { name: `${firstName}-${id}`, id };
}

async function keysOf({ servers }: Site, user: string): Promise<string[]> {
  return ((await servers.store.redis.call('SESSION.LIST', user)) as [string][]).map(([key]) => key);
}

/** The page's check of a minute, with the user's name and with her ID. */
async function logOutEverywhere(site: Site): Promise<void> {
  await using app = await start(site);
  const { cluster } = site.servers.store;
  for (const field of ['name', 'id'] as const) {
    const ann = accountOf('ann');
    const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
    assert.equal(await app.user(phone.copy(SESSION)), ann.name, '"remember me" failed');
    const listed = (await cluster.run('list', '--user', ann[field]))
      .split('\n')
      .filter((row) => row.includes('login:d'));
    assert.equal(listed.length, 2, `the command does not list the devices by the user's ${field}`);
    await site.deleteByCommand(ann[field], app.instance.settings.PREFIX);
    for (const browser of [phone.copy(SESSION, 'remember-me-holdfast'), phone.copy(SESSION), phone, laptop])
      assert.equal(await app.user(browser), null, `a login outlived a deletion by ${field}`);
  }
  // Both records of this login have the same user.
  const name = accountOf('bob').id;
  const browser = await app.addDevice({ name, id: name });
  await site.deleteByCommand(name, app.instance.settings.PREFIX);
  assert.equal(await app.user(browser), null, 'a login outlived a deletion by a name that is also its ID');
}

/** Tenants or tables that the starter cannot see have different names and equal IDs. The limit is one device. */
async function equalIds(site: Site): Promise<void> {
  await using app = await start(site);
  const ann = accountOf('ann');
  const bob = accountOf('bob', ann.id);
  const browsers = [await app.addDevice(ann), await app.addDevice(bob), await app.addDevice(bob)];
  const users = () => Promise.all(browsers.map((browser) => app.user(browser)));
  assert.deepEqual(await users(), [ann.name, null, bob.name], 'the limit must count each name by itself');
  const { PREFIX } = app.instance.settings;
  await assert.rejects(site.deleteByCommand(ann.id, PREFIX), /nothing was deleted.*give --user the name/s);
  assert.deepEqual(await users(), [ann.name, null, bob.name], 'a refused deletion logged somebody out');
  await site.deleteByCommand(bob.name, PREFIX);
  assert.deepEqual(await users(), [ann.name, null, null], 'a deletion by name must end only that name');
  await site.servers.store.cluster.run('delete', '--user', ann.id, '--prefix', PREFIX, '--all');
  assert.deepEqual(await users(), [null, null, null], 'a login outlived a deletion by its ID with --all');
}

/** Both releases share the sessions, and each must admit and end what the other has begun. */
async function besidePreviousRelease(site: Site): Promise<void> {
  const spawnOld = await site.withPackageOf(await builtRelease());
  const apps = await Promise.all([spawnOld(() => ({})).then((app) => app.listening()), start(site)]);
  const assertUser = async (browser: Browser, user: string | null, message: string): Promise<void> => {
    for (const app of [...apps].reverse())
      for (const copy of [browser.copy(), browser.copy('SESSION')]) assert.equal(await app.user(copy), user, message);
  };
  for (const app of apps) {
    const ann = accountOf('ann');
    const phone = await app.addDevice(ann, remembered);
    await assertUser(phone, ann.name, 'the other release logged a user out');
    await site.deleteUser({ ...ann, id: ann.name });
    await assertUser(phone, null, 'a login outlived a deletion by its name');
  }
  const ann = accountOf('ann');
  const phones = [
    await apps[1].addDevice(ann, remembered),
    await apps[1].addDevice(accountOf('anna', ann.id), remembered),
  ];
  await site.deleteUser(ann);
  for (const phone of phones) await assertUser(phone, null, 'a login outlived a deletion by its ID');
}

/** A record must expire with its cookie or its session, whichever lasts longer. */
async function signedCookie(given: Site, launch: Launch): Promise<void> {
  const timeout = `--server.servlet.session.timeout=${SESSION_MS}ms`;
  const flags = [`--spring.autoconfigure.exclude=${WITHOUT_REDIS}`, timeout];
  await using long = await plainSite(given, launch, ...flags, '--plain.remember-s=300');
  await using short = await plainSite(given, launch, ...flags, '--plain.remember-s=61');
  const [app, ending] = await Promise.all([start(long), start(short)]);
  const { redis } = given.servers.store;
  const expiriesOf = async ({ name, id }: Account) =>
    Promise.all([...(await keysOf(given, name)), ...(await keysOf(given, id))].map((key) => redis.pexpiretime(key)));

  const [ann, bob] = [accountOf('ann'), accountOf('bob')];
  const [phone, tablet] = [await app.addDevice(ann, remembered), await ending.addDevice(bob, remembered)];
  const [anns, [bobs = 0]] = [await expiriesOf(ann), await expiriesOf(bob)];
  // A check moves an expiry only by 1% of the TTL or more.
  await setTimeout(4_000);
  const restarted = phone.copy(SESSION);
  for (const browser of [phone, restarted, restarted]) assert.equal(await app.user(browser), ann.name);
  assert.equal(await ending.user(tablet), bob.name);
  await setTimeout(1_000);
  assert.deepEqual(await expiriesOf(ann), anns, 'use prolonged a record beyond its cookie');
  assert.ok(Math.min(...(await expiriesOf(bob))) > bobs + 2_000, 'a session in use would end with its cookie');

  await app.send(phone, `login/${ann.name}`, { password: 'wrong' });
  assert.ok(!phone.cookies.has('remember-me'));
  assert.ok(Math.max(...(await expiriesOf(ann))) < Date.now() + 2 * SESSION_MS, 'a record outlasts a deleted cookie');
  const rejected = restarted.copy(SESSION);
  rejected.cookies.set('remember-me', btoa(`${ann.name}:1:SHA256:expired`));
  assert.equal(await app.user(rejected), null);
  assert.deepEqual(await expiriesOf(ann), [], 'a device whose cookie Spring has rejected is still listed');
}

/** Fetches the libraries of a profile of the application's `pom.xml` into this directory. */
async function launchWith(profile: string, directory: string): Promise<Launch> {
  const copy = ['dependency:copy-dependencies', '-DincludeScope=runtime', `-DoutputDirectory=${directory}`];
  await writeFile(join(directory, 'pom.xml'), await readFile(join(project, 'pom.xml')));
  await new Program([...mvn, '--activate-profiles', profile, ...copy], { cwd: directory }).succeeded();
  return (classes) => ['-cp', `${directory}/*:${directory}:${classes}`];
}

async function redisson(given: Site): Promise<void> {
  await using directory = await temporaryDirectory();
  await using site = await plainSite(given, await launchWith('redisson', directory.path));
  await logOutEverywhere(site);
  assert.match(site.apps[0]?.log ?? '', /Redisson \d/, 'the application did not start Redisson');
}

async function tenants(given: Site): Promise<void> {
  await using directory = await temporaryDirectory();
  const launch = await launchWith('jpa', directory.path);
  const bean = { "// The manual's bean": recipe(['spring-user-id'], 'proxy') };
  const source = join(directory.path, 'Databases.java');
  await writeFile(source, replaced(await readFile(join(project, 'Databases.java'), 'utf8'), bean));
  const { shared, run } = (await given.pair())[0].instance.workspace;
  await run(['javac', '-proc:none', ...launch(join(shared, 'with')), '-d', directory.path, source]);

  const bySetting = '--spring.jpa.properties.hibernate.tenant_identifier_resolver=plain.Databases$Resolver';
  for (const flag of [bySetting, '--spring.profiles.active=resolver', '--spring.profiles.active=router']) {
    await using site = await plainSite(given, launch, flag);
    await assert.rejects(start(site), `the application started with ${flag}`);
    assert.match(site.apps[0]?.log ?? '', /has tenants.*LoginUserId/);
  }
  await using replicas = await plainSite(given, launch, '--spring.profiles.active=replicas');
  await logOutEverywhere(replicas);

  await using site = await plainSite(given, launch, bySetting, '--spring.profiles.active=function');
  const [app, acme] = [await start(site), accountOf('acme')];
  const other = accountOf('login', acme.id);
  const browsers = [await app.addDevice(acme), await app.addDevice(other)];
  await site.deleteUser({ ...acme, id: `acme:${acme.id}` });
  assert.deepEqual(await Promise.all(browsers.map((browser) => app.user(browser))), [null, other.name]);
}

async function transitionFile(site: Site): Promise<void> {
  const app = await start(site);
  const [ann, bob] = [accountOf('ann'), accountOf('bob')];
  const run = async (text: string) => {
    await writeFile(join(app.instance.directory, 'users.csv'), text);
    const command = (await site.framework.command(app.instance)).filter((word) => !word.startsWith('--server.port'));
    return app.run([...command, '--server.port=-1', '--holdfast-transition=users.csv', '--holdfast-lifetime=30d']);
  };
  // In this application, a plain number is a user's name.
  const csv = `\uFEFF"id","username"\r\nu1,"${ann.name}"\r\nu2,"${bob.name}"\r\n`;
  const refused = await run(`${csv}u3,nobody\r\n`);
  assert.match(refused.stdout + refused.stderr, /names no account on line 4/);
  assert.deepEqual([refused.code, await keysOf(site, ann.name)], [1, []], 'a refused file wrote records');
  assert.equal((await run(csv)).code, 0, 'a refused file used up the transition');
  for (const { name } of [ann, bob]) assert.match(`${await keysOf(site, name)}`, /login:t/);
}

/** @param libraries the folder of the main test application's libraries, beside which is the archive of their classes */
export function plainCases(libraries: string): Readonly<Record<string, Case>> {
  const launch: Launch = (classes) => [`-XX:SharedArchiveFile=${libraries}.jsa`, '-cp', `${libraries}/*:${classes}`];
  const on =
    (check: (site: Site) => Promise<void>, ...flags: string[]) =>
    async (given: Site): Promise<void> => {
      await using site = await plainSite(given, launch, ...flags);
      await check(site);
    };
  return {
    'first-screen': { run: on(logOutEverywhere, `--spring.autoconfigure.exclude=${WITHOUT_REDIS}`) },
    'equal-ids': { run: on(equalIds, '--holdfast.logins.limit=1'), isSlow: true },
    'ids-beside-previous-release': { run: on(besidePreviousRelease), isSlow: true },
    'users-file': { run: on(transitionFile), isSlow: true },
    'signed-cookie': { run: (site) => signedCookie(site, launch), isSlow: true },
    redisson: { run: redisson, isSlow: true },
    tenants: { run: tenants, isSlow: true },
  };
}
