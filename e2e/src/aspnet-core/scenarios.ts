/** Checks what the manual's page for ASP.NET Core says, on instances that share a cluster through two proxies. */
import assert from 'node:assert/strict';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { CookieJar } from '../applications/site.ts';
import { holdfast } from '../cluster-process.ts';
import { Holdfast } from '../logouts/stores.ts';
import { print } from '../stress-tests/output.ts';
import { build, Instance, policyLine } from './application.ts';

const TICKETS = 'shop:ticket:*';
/** `ISession` names its keys with GUIDs. */
const SESSIONS = 'shop:????????-*';

const userOf = async (instance: Instance, jar: CookieJar) => (await instance.site.read(jar)).user;
const cartOf = async (instance: Instance, jar: CookieJar) => (await instance.site.read(jar)).values?.[0];

async function loggedIn(instance: Instance, user: string): Promise<CookieJar> {
  const jar = new CookieJar();
  await instance.site.logIn(jar, user);
  return jar;
}

/** The test of the page for other frameworks, on a cluster that has no key with this pattern yet. */
async function adoptsDeadId(store: Holdfast, pattern: string, save: (jar: CookieJar) => unknown): Promise<boolean> {
  const jar = new CookieJar();
  await save(jar);
  const [key = assert.fail(`no key matches ${pattern}`)] = await store.redis.keys(pattern);
  await store.cluster.run('delete', key);
  await save(jar);
  assert.equal((await store.redis.keys(pattern)).length, 1);
  return (await store.cluster.run('list')).includes(key);
}

/** Counts the logouts that are undone by a slow request, which renews its ticket. */
async function undoneLogouts(slow: Instance, other: Instance, rounds: number): Promise<number> {
  let undone = 0;
  for (let round = 0; round < rounds; round += 1) {
    const jar = await loggedIn(other, 'racer?aged=true');
    const copy = new CookieJar(jar);
    const finish = await slow.hold(copy, '/');
    await other.site.logOut(jar);
    assert.equal(await finish(), 200);
    if ((await userOf(other, copy)) !== null) undone += 1;
  }
  return undone;
}

async function checkLogins(store: Holdfast, first: Instance, second: Instance): Promise<void> {
  const jar = await loggedIn(first, 'ann');
  await first.get(jar, '/keep/book');
  assert.deepEqual(await second.site.read(jar), { user: 'ann', values: ['book'] });
  await second.site.logIn(jar, 'bob');
  assert.equal(await userOf(first, jar), 'bob');
  await first.get(jar, '/login/ann?signOut=true');
  assert.equal(await userOf(second, jar), null, 'the page is wrong about SignOutAsync before SignInAsync');
  await first.site.logIn(jar, 'ann');
  assert.equal(await userOf(second, jar), 'ann');
  const before = (await store.redis.keys(SESSIONS)).sort();
  await first.get(jar, '/clear');
  assert.deepEqual([await cartOf(second, jar), (await store.redis.keys(SESSIONS)).sort()], [null, before]);
  print('instances share logins and carts; SignOutAsync before SignInAsync loses the login; Clear() deletes no key');
}

async function checkUsers(store: Holdfast, withUsers: Instance, without: Instance): Promise<void> {
  const [phone, laptop] = [await loggedIn(withUsers, '42'), await loggedIn(withUsers, '42')];
  const [older, neighbor] = [await loggedIn(without, '42'), await loggedIn(withUsers, '43')];
  const users = () => Promise.all([phone, laptop, older, neighbor].map((jar) => userOf(without, jar)));
  // A ticket from before the recipe gets its user at its next request.
  await withUsers.site.read(older);
  assert.equal(await withUsers.get(phone, '/logout-others'), 200);
  assert.deepEqual(await users(), ['42', null, null, '43']);
  await withUsers.site.logIn(laptop, '42');
  assert.deepEqual(await users(), ['42', '42', null, '43']);
  // Tickets that the instances without the recipe have stored have no user.
  const { code, stderr } = await holdfast(['delete', '--user', '42', '--node', store.cluster.addresses.join()]);
  assert.ok(code === 0 || (code === 10 && stderr.includes('some sessions have no user')), stderr);
  assert.deepEqual(await users(), [null, null, null, '43']);
  print("a user's other devices, and then all devices, are logged out");
}

async function checkFailover(store: Holdfast, instance: Instance, visitors: number): Promise<void> {
  const jars = await Promise.all(Array.from({ length: visitors }, (_, at) => loggedIn(instance, `v${at}`)));
  let [isOver, changes] = [false, 0];
  const browse = async (jar: CookieJar, at: number): Promise<void> => {
    for (let round = 0; !isOver; round += 1, changes += 1) {
      assert.equal(await instance.get(jar, `/keep/${round}`), 200);
      assert.deepEqual(await instance.site.read(jar), { user: `v${at}`, values: [`${round}`] });
    }
  };
  const killing = store.killLeader().finally(() => {
    isOver = true;
  });
  await Promise.all(jars.map(browse)).finally(() => killing);
  print(`${visitors} visitors make and read ${changes} changes while the leader is killed, and no request fails`);
}

async function checkOutage(store: Holdfast, instance: Instance, withDefaults: Instance): Promise<void> {
  const [user, guest] = [await loggedIn(instance, 'ann'), new CookieJar()];
  await instance.get(guest, '/keep/book');
  const finishSave = await instance.hold(new CookieJar(), '/keep/pen');
  await store.withoutQuorum(async () => {
    const requests = [instance.get(user, '/'), instance.get(guest, '/'), finishSave(), cartOf(withDefaults, guest)];
    assert.deepEqual(await Promise.all(requests), [500, 500, 500, null]);
  });
  await until('the application recovers', async () => (await instance.get(new CookieJar(), '/')) === 200, 60_000);
  assert.deepEqual([await userOf(instance, user), await cartOf(instance, guest)], ['ann', 'book']);
  print('without a quorum, reads and saves fail and nobody is logged out, whereas the defaults show an empty cart');
}

export async function proveAspNetCore(rounds: number): Promise<void> {
  await using directory = await temporaryDirectory();
  await using store = await Holdfast.start(3);
  const token = await store.cluster.run('token', 'create', 'shop', '--role', 'app', '--prefix', 'shop:');
  await build(directory.path, token.trim());
  const [firstHost = '', secondHost = ''] = store.hosts;
  await using plain = await Instance.start(directory.path, firstHost, 'session');
  await using withDefaults = await Instance.start(directory.path, secondHost, 'connect');
  await using withUsers = await Instance.start(directory.path, secondHost, 'users');

  assert.equal(await adoptsDeadId(store, TICKETS, (jar) => plain.site.logIn(jar, 'ann')), false);
  assert.equal(await adoptsDeadId(store, SESSIONS, (jar) => plain.get(jar, '/keep/book')), true);
  print("ISession adopts a dead cookie's ID, and tickets do not");
  assert.equal(await undoneLogouts(plain, withDefaults, rounds), rounds, 'the race shows nothing');
  await using _policy = await store.setPolicy(policyLine());
  for (const slow of [plain, withUsers]) assert.equal(await undoneLogouts(slow, withDefaults, rounds), 0);
  print(`a slow request undoes ${rounds} of ${rounds} logouts without the policy, and none with it`);
  await checkLogins(store, plain, withUsers);
  await checkUsers(store, withUsers, plain);
  await checkFailover(store, withUsers, rounds);
  await checkOutage(store, withUsers, withDefaults);
}
