/** Pending logins of one user race for the places of a limit, through three proxies, while the leader is killed. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import type { Redis } from 'ioredis';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { redisOf } from '../redis-node.ts';
import { startProxies } from '../redis-route.ts';
import { print } from '../stress-tests/output.ts';

const LOGINS = 6;
/** Each belongs to another user, who keeps the devices of earlier races. */
const RACES_AT_ONCE = 10;
const WAVES_PER_KILL = 3;
const PREFIX = 'shop:login:d';
const PATIENCE_MS = 120_000;

interface Login {
  readonly key: string;
  readonly user: string;
}

export async function proveLoginRaces(races: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3);
  await using proxies = await startProxies(cluster.addresses, true);
  const connections = [...proxies, ...proxies].map(({ port }) => redisOf({ redisPort: port }).on('error', () => {}));
  using _connections = { [Symbol.dispose]: () => connections.map((redis) => redis.disconnect()) };
  const site = new Site(connections);
  let [kills, waveMs] = [0, 50];
  for (let wave = 0; wave * RACES_AT_ONCE < races; wave += 1) {
    const leader =
      wave % WAVES_PER_KILL === 1 ? await until('a leader', () => cluster.leader(), PATIENCE_MS) : undefined;
    const startMs = performance.now();
    const users = Array.from({ length: Math.min(RACES_AT_ONCE, races - wave * RACES_AT_ONCE) }, (_, number) => number);
    await Promise.all([
      ...users.map((number) => site.race(`user-${number}`, 1 + (number % 3))),
      site.logOutWhileReturning(),
      leader && sleep(randomInt(Math.ceil(waveMs / 2))).then(() => leader.kill()),
    ]);
    if (leader === undefined) waveMs = performance.now() - startMs;
    else kills += 1;
    await leader?.start();
  }
  for (const login of site.ended) assert.equal(await site.check(login), false, 'an ended login has returned');
  print(`${races} races of ${LOGINS} logins, ${kills} killed leaders, ${site.ended.length} ended logins`);
  print(`${site.failures} commands failed, and ${site.latePromotions} logins became devices only at a later request`);
}

class Site {
  readonly ended: Login[] = [];
  failures = 0;
  latePromotions = 0;
  readonly #connections: readonly Redis[];
  readonly #admitted = new Map<string, Login[]>();

  constructor(connections: readonly Redis[]) {
    this.#connections = connections;
  }

  async race(user: string, limit: number): Promise<void> {
    const logins = await Promise.all(this.#connections.map((redis) => this.#logInAndReturn(redis, user, limit)));
    const admitted: Login[] = [];
    for (const login of [...(this.#admitted.get(user) ?? []), ...logins])
      ((await this.check(login)) ? admitted : this.ended).push(login);
    const { length } = admitted;
    assert.ok(length >= 1 && length <= limit, `${user} has ${length} logins under a limit of ${limit}`);
    this.#admitted.set(user, admitted);
  }

  /** The write that makes a login a device must not undo its logout. */
  async logOutWhileReturning(): Promise<void> {
    const login = await this.#logIn(this.#any(), 'leaver', 1);
    await Promise.all([this.check(login), sleep(randomInt(5)).then(() => this.#send(this.#any(), 'DEL', login.key))]);
    this.ended.push(login);
  }

  /** With KEEPTTL, a pending record evicts in one write, and becomes a device in another. */
  async check({ key, user }: Login, redis = this.#any()): Promise<boolean> {
    const options = randomInt(3) === 0 ? [] : ['KEEPTTL'];
    return (await this.#send(redis, 'SESSION.CHECK', key, user, ...options)) === 1;
  }

  async #logInAndReturn(redis: Redis, user: string, limit: number): Promise<Login> {
    const login = await this.#logIn(redis, user, limit);
    await sleep(randomInt(10));
    let checks = 0;
    // A check admits the login even if its write fails, and leaves the limit to the next one.
    await until(
      'the login is no longer pending',
      async () => {
        checks += 1;
        if (!(await this.check(login, redis))) return true;
        const rows = (await this.#send(redis, 'SESSION.LIST', user, 'PREFIX', login.key, 'WITHSTATE')) as unknown[][];
        return rows[0]?.at(-1) !== 'pending';
      },
      PATIENCE_MS,
    );
    if (checks > 1) this.latePromotions += 1;
    return login;
  }

  /** After a failure, the browser logs in again, and so gets a new key. */
  #logIn(redis: Redis, user: string, limit: number): Promise<Login> {
    return this.#repeated(async () => {
      const key = PREFIX + randomBytes(16).toString('hex').slice(1);
      await redis.call('SESSION.CREATE', key, user, '{}', 'PX', 3_600_000, 'LIMIT', limit, 'PREFIX', PREFIX, 'PENDING');
      return { key, user };
    });
  }

  async #send(redis: Redis, name: string, ...words: string[]): Promise<unknown> {
    return (await this.#repeated(async () => ({ reply: await redis.call(name, ...words) }))).reply;
  }

  #repeated<Result extends object>(attempt: () => Promise<Result>): Promise<Result> {
    const countFailure = (): undefined => {
      this.failures += 1;
      return undefined;
    };
    return until('the command succeeds', () => attempt().catch(countFailure), PATIENCE_MS);
  }

  #any(): Redis {
    return this.#connections[randomInt(this.#connections.length)] as Redis;
  }
}
