/** Races the requests of a thief, who runs the manual's recipes for tokens, against the end of his login. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { decodeJwt } from 'jose';
import { LoginSurvey } from '../../../packages/client/src/operations/login-survey.ts';
import { Selection } from '../../../packages/client/src/operations/selection.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { Holdfast } from '../logouts/stores.ts';
import { print } from '../stress-tests/output.ts';
import type { Login, Recipes } from './manual.ts';
import { checkOutage } from './outage.ts';
import { startSite } from './site.ts';

const ROUNDS_IN_FLIGHT = 4;
const STEPS_MAX = 50;
const DELAY_MS_MAX = 30;
const ROUNDS_PER_KILL = 100;

interface Setting {
  /** Their connections lead to different proxies. */
  readonly thief: Recipes;
  readonly owner: Recipes;
  /** What `holdfast delete --user` runs. */
  deleteUser(user: string): Promise<unknown>;
}

/** Resolves to the outcome's name. */
type Race = (setting: Setting, user: string) => Promise<string>;

const pause = (): Promise<void> => sleep(randomInt(DELAY_MS_MAX));

/** Resolves to null if the caller's login has ended. */
const unlessEnded = <T>(call: Promise<T>): Promise<T | null> =>
  call.catch((error) => (error.status === 401 ? null : Promise.reject(error)));

async function logIn(recipes: Recipes, user: string): Promise<Login> {
  return (
    (await recipes.authenticate((await recipes.logIn(user)).access_token)) ?? assert.fail('a new login is refused')
  );
}

/** Each step uses the credential that the last one gave, until one is refused. All must be dead after the deletion. */
async function outrun(
  { deleteUser }: Setting,
  user: string,
  first: string,
  step: (credential: string) => Promise<string | null | undefined>,
  check: (credential: string) => Promise<unknown>,
): Promise<string> {
  const credentials = [first];
  async function keepStepping(): Promise<void> {
    for (let next: string | null | undefined = first; next && credentials.length < STEPS_MAX;) {
      next = await step(next);
      if (next) credentials.push(next);
    }
  }
  await Promise.all([keepStepping(), pause().then(() => deleteUser(user))]);
  for (const credential of credentials) assert.equal(await check(credential), null, `${user} outlived the deletion`);
  return credentials.length < STEPS_MAX ? 'stopped by the deletion' : 'finished before it';
}

/** The owner and the thief end each other at once. Exactly one succeeds, unless an ended login could end another. */
async function duel(
  { owner, thief }: Setting,
  user: string,
  prepare: (recipes: Recipes, caller: Login) => Promise<() => Promise<Login>>,
): Promise<string> {
  const [ownerLogin, thiefLogin] = [await logIn(owner, user), await logIn(thief, user)];
  const attempts = [await prepare(owner, ownerLogin), await prepare(thief, thiefLogin)];
  const results = await Promise.all(attempts.map((attempt) => unlessEnded(sleep(randomInt(3)).then(attempt))));
  const winners = results.filter((login) => login !== null);
  assert.equal(winners.length, 1, `${user}: the number of requests that succeeded`);
  const devices = await owner.listDevices(winners[0] ?? assert.fail());
  assert.deepEqual(
    devices.map(({ isCurrent }) => isCurrent),
    [true],
    `${user}: only the winner is left`,
  );
  return results[0] === null ? 'the thief was first' : 'the owner was first';
}

const races: Readonly<Record<string, Race>> = {
  async refresh(setting, user) {
    const { thief } = setting;
    const step = async (token: string) => (await thief.refresh(token))?.refresh_token;
    return outrun(setting, user, (await thief.logIn(user)).refresh_token, step, thief.refresh);
  },
  async createToken(setting, user) {
    const { thief } = setting;
    const caller = await logIn(thief, user);
    const first = await thief.createToken(caller, 'first');
    const step = () => unlessEnded(thief.createToken(caller, 'next'));
    return outrun(setting, user, first, step, thief.authenticateToken);
  },
  endDevice: (setting, user) =>
    duel(setting, user, async (recipes, caller) => {
      const other = (await recipes.listDevices(caller)).find(({ isCurrent }) => !isCurrent) ?? assert.fail();
      return () => recipes.endDevice(caller, other.id).then(() => caller);
    }),
  endOthers: (setting, user) =>
    duel(setting, user, async (recipes, caller) => async () => {
      const { access_token } = await recipes.endOtherDevices(caller);
      return { user, secret: String(decodeJwt(access_token).login) };
    }),
};

/** Runs at least `rounds` of each race, and continues until the leader has been killed often enough. */
export async function proveRecipes(rounds: number): Promise<void> {
  await using store = await Holdfast.start(3);
  const siteAt = (host = '') => startSite(join(store.cluster.directory, host), `redis://:${store.token}@${host}:6379`);
  await using first = await siteAt(store.hosts[0]);
  await using second = await siteAt(store.hosts[1]);
  async function deleteUser(user: string): Promise<unknown> {
    return (await LoginSurvey.of(new Selection(store.client, { user }, 'all'))).delete();
  }
  const setting = { owner: first.recipes, thief: second.recipes, deleteUser };

  for (const [name, race] of Object.entries(races)) {
    const outcomes = new Map<string, number>();
    let [started, kills, isOver] = [0, 0, false];
    async function keepKilling(): Promise<void> {
      for (; !isOver; kills += 1) await store.killLeader();
    }
    async function keepRacing(): Promise<void> {
      while (!isOver && (started < rounds || kills < rounds / ROUNDS_PER_KILL)) {
        const outcome = await race(setting, `${name}-${started++}`);
        outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
      }
    }
    const loops = [keepKilling(), inParallel(ROUNDS_IN_FLIGHT, ROUNDS_IN_FLIGHT, keepRacing)].map((loop) =>
      loop.finally(() => {
        isOver = true;
      }),
    );
    await Promise.allSettled(loops);
    await Promise.all(loops);
    const counts = [...outcomes].map(([outcome, count]) => `${count} ${outcome}`).join(', ');
    print(`ok ${name}: ${started} rounds with ${kills} kills of the leader (${counts})`);
  }

  await store.redis.connect();
  await checkOutage(first, (during) =>
    store.withoutQuorum(async () => {
      await until('the quorum is lost', () =>
        store.redis.set('probe', '').then(
          () => false,
          () => true,
        ),
      );
      await during();
    }),
  );
  print('ok without a quorum, every recipe fails, and nobody is admitted or logged out');
}
