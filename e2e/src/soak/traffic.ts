/**
 * The requests of a web application whose number of logged-in users stays the same, natively and through a proxy. Its
 * job queue uses the proxy too.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { Histogram } from '../histogram.ts';
import { Choice, valueSizeBytes } from '../workload.ts';
import { JobQueue } from './job-queue.ts';
import { type Login, LoginRecords, newLogin } from './login-records.ts';

/** Longer than any run, so that a login ends only by its logout, and every logout leaves one tombstone. */
const LOGIN_TTL_MS = 30 * 86_400_000;
const TIMEOUT_MS = 30_000;
/** With so many requests open, the cluster does not keep up with the rate. */
const OPEN_MAX = 20_000;
const CHANNEL = 'news';
export const LOGIN_PREFIX = 'sess:';
export const VISIT_PREFIX = 'visit:';

export type Route = 'native' | 'proxy';

export interface TrafficOptions {
  readonly nodes: readonly string[];
  readonly proxyPort: number;
  readonly token: string;
  readonly sessions: number;
  /** Of the sessions of visitors who never return. */
  readonly visitTtlMs: number;
  /** Multiplies the share of short-lived connections and subscribers. */
  readonly churn: number;
  /** With 0, there is no queue, and BullMQ need not be installed. */
  readonly jobsPerSecond: number;
}

/** One user, who sends one request at a time and therefore knows what each read must return. */
interface User {
  /** Each login has a new name, so that whatever is kept for a former user shows as a leak. */
  name: string;
  readonly route: Route;
  id: string;
  /** The beginning of the session's value. */
  stamp: string;
  readonly login: Login;
  isBusy: boolean;
}

type Action = (user: User) => Promise<unknown>;

/** Like the IDs of express-session. */
function newId(prefix = LOGIN_PREFIX): string {
  return prefix + randomBytes(24).toString('base64url');
}

function newValue(): string {
  return randomBytes(0.75 * valueSizeBytes).toString('base64');
}

export class Traffic implements AsyncDisposable {
  /** `deletions` are the logouts, the deleted login `records` and the removed jobs, whose tombstones outlast the run. */
  readonly counts = { requests: 0, failures: 0, logouts: 0, records: 0, connections: 0, jobs: 0, deletions: 0 };
  /** What the long-lived subscribers have received. */
  readonly received = { messages: 0, notifications: 0, events: 0 };
  /** The first few failures. */
  readonly problems: string[] = [];
  readonly records: LoginRecords;
  readonly #options: TrafficOptions;
  readonly #client: Client;
  readonly #pool: readonly Redis[];
  readonly #subscriber: Redis;
  readonly #jobs: JobQueue | undefined;
  readonly #users: readonly User[];
  readonly #choice = new Choice(1);
  #latencies = { native: new Histogram(), proxy: new Histogram() };
  #open = 0;
  #isClosed = false;
  #isPaused = false;
  readonly #mix: readonly Action[];

  constructor(options: TrafficOptions) {
    this.#options = options;
    this.#mix = this.#newMix(options.churn);
    this.#client = this.#newClient();
    this.#pool = Array.from({ length: 16 }, () => this.#newRedis());
    this.#subscriber = this.#newRedis();
    const countDeletion = (): void => {
      this.counts.records += 1;
      this.counts.deletions += 1;
    };
    this.records = new LoginRecords(this.#client, () => this.#redis(), countDeletion);
    const connection = { host: '127.0.0.1', port: options.proxyPort, password: options.token };
    if (options.jobsPerSecond > 0) this.#jobs = new JobQueue(connection, TIMEOUT_MS, (error) => this.fail(error));
    this.#users = Array.from({ length: options.sessions }, (_, index) => ({
      name: newId('user:'),
      route: index % 2 === 0 ? 'native' : 'proxy',
      id: newId(),
      stamp: '',
      login: newLogin(),
      isBusy: false,
    }));
  }

  /** Stores sessions that expire at once, and waits until the nodes have removed them. */
  async fill(sessions: number): Promise<void> {
    await inParallel(sessions, 256, (index) => this.#visit(this.#users[index % this.#users.length] as User, 1));
    await this.#client.cleanup({ timeoutMs: 10 * TIMEOUT_MS });
  }

  /** Logs every user in, and starts the subscribers. */
  async begin(): Promise<void> {
    await inParallel(this.#users.length, 256, (index) => this.#save(this.#users[index] as User));
    await inParallel(this.#users.length, 256, (index) => this.records.create((this.#users[index] as User).login));
    await this.#jobs?.ready();
    this.#subscriber.on('message', (channel: string) => {
      this.received[channel === CHANNEL ? 'messages' : 'notifications'] += 1;
    });
    await this.#subscriber.subscribe(CHANNEL, '__keyevent@0__:expired');
    const watch = this.#client.watch({ prefix: VISIT_PREFIX });
    await watch.begin();
    const follow = async (): Promise<void> => {
      for await (const { type } of watch) if (type === 'expire') this.received.events += 1;
    };
    follow().catch((error: unknown) => this.fail(error));
  }

  /** Keeps 64 requests in flight. @returns the requests per second */
  async saturate(durationMs: number): Promise<number> {
    const [startMs, before] = [performance.now(), this.counts.requests];
    await inParallel(Math.min(64, this.#users.length), 64, async () => {
      while (performance.now() < startMs + durationMs) await this.#request(performance.now());
    });
    return (1_000 * (this.counts.requests - before)) / (performance.now() - startMs);
  }

  /** Sends requests at random intervals and jobs at regular ones, whether or not earlier ones have been answered. */
  async run(perSecond: number, durationMs: number): Promise<void> {
    const endMs = performance.now() + durationMs;
    const jobs = this.#jobs;
    const requestGapMs = (): number => (1_000 * this.#choice.exponential()) / perSecond;
    const jobGapMs = (): number => 1_000 / this.#options.jobsPerSecond;
    await Promise.all([
      this.#repeat(endMs, requestGapMs, (dueMs) => this.#request(dueMs)),
      jobs && this.#repeat(endMs, jobGapMs, () => this.#job(jobs)),
    ]);
    await until('all requests are answered', async () => this.#open === 0);
    await jobs?.assertDrained().catch((error: unknown) => this.fail(error));
  }

  /** Runs `work` with no request or job in flight. `run` skips those that are due meanwhile. */
  async paused<T>(work: () => Promise<T>): Promise<T> {
    this.#isPaused = true;
    try {
      await until('all requests are answered', async () => this.#open === 0);
      return await work();
    } finally {
      this.#isPaused = false;
    }
  }

  /** The latencies since the last call, each counted from the time at which its request was due. */
  takeLatencies(): Readonly<Record<Route, Histogram>> {
    const taken = this.#latencies;
    this.#latencies = { native: new Histogram(), proxy: new Histogram() };
    return taken;
  }

  countLogins(): Promise<number> {
    return this.#client.count({ prefix: LOGIN_PREFIX });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const redis of [...this.#pool, this.#subscriber]) redis.disconnect();
    await this.#jobs?.[Symbol.asyncDispose]();
    await this.#client.close();
  }

  /** Counts a failure, which fails the test at its end. */
  fail(error: unknown): void {
    if (this.#isClosed) return;
    this.counts.failures += 1;
    if (this.problems.length < 10) this.problems.push(`${new Date().toISOString()} ${error}`);
  }

  async #repeat(endMs: number, gapMs: () => number, start: (dueMs: number) => Promise<void>): Promise<void> {
    const openMax = Math.min(OPEN_MAX, this.#users.length / 2);
    for (let dueMs = performance.now(); dueMs < endMs; await sleep(Math.max(1, dueMs - performance.now()))) {
      for (; dueMs <= Math.min(performance.now(), endMs); dueMs += gapMs()) {
        if (this.#isPaused) continue;
        if (this.#open < openMax) void start(dueMs);
        else this.fail(`${this.#open} requests are open: the rate is too high`);
      }
    }
  }

  async #job(jobs: JobQueue): Promise<void> {
    this.#open += 1;
    try {
      await jobs.runJob();
      this.counts.jobs += 1;
      this.counts.deletions = this.counts.logouts + this.counts.records + jobs.deletedJobs;
    } catch (error) {
      this.fail(error);
    } finally {
      this.#open -= 1;
    }
  }

  /** With a churn of 1, each action appears as often as it occurs among 1,000 requests. */
  #newMix(churn: number): Action[] {
    const shares: [number, Action][] = [
      [325, (user) => this.#read(user)],
      [200, ({ login }) => this.records.check(login)],
      [10, ({ login }) => this.records.logOutEverywhere(login)],
      [10, ({ login }) => this.records.exceedLimit(login)],
      [5, ({ login }) => this.records.rename(login)],
      [50, (user) => this.#saveUnchanged(user)],
      [150, (user) => this.#touch(user)],
      [150, (user) => this.#save(user)],
      [50, (user) => this.#visit(user)],
      [15, (user) => this.#logOutAndIn(user)],
      [10, (user) => this.#logOutEverywhereAndIn(user)],
      [5, (user) => (user.route === 'proxy' ? this.#changeId(user) : this.#logOutAndIn(user))],
      [8, (user) => this.#listDevices(user)],
      [7, () => this.#redis().publish(CHANNEL, 'a message')],
      [4 * churn, (user) => this.#connectBriefly(user)],
      [churn, (user) => this.#subscribeBriefly(user)],
    ];
    return shares.flatMap(([share, action]) => Array<Action>(share).fill(action));
  }

  async #request(dueMs: number): Promise<void> {
    let user: User;
    do user = this.#users[this.#choice.index(this.#users.length)] as User;
    while (user.isBusy);
    user.isBusy = true;
    this.#open += 1;
    try {
      await this.#mix[this.#choice.index(this.#mix.length)]?.(user);
      this.counts.requests += 1;
      this.#latencies[user.route].record(1_000 * (performance.now() - dueMs));
    } catch (error) {
      this.fail(error);
    } finally {
      user.isBusy = false;
      this.#open -= 1;
    }
  }

  async #read({ id, route, stamp }: User, client = this.#client, redis = this.#redis()): Promise<string> {
    const value = route === 'native' ? (await client.get<{ value: string }>(id))?.data.value : await redis.get(id);
    assert.ok(
      typeof value === 'string' && value.startsWith(stamp),
      `a ${route} read of ${id} did not return the last save`,
    );
    return value;
  }

  #touch({ id, route }: User): Promise<unknown> {
    return route === 'native' ? this.#client.touch(id) : this.#redis().pexpire(id, LOGIN_TTL_MS);
  }

  async #saveUnchanged(user: User): Promise<void> {
    await this.#save(user, this.#client, this.#redis(), await this.#read(user));
  }

  async #save(user: User, client = this.#client, redis = this.#redis(), value = newValue()): Promise<void> {
    if (user.route === 'native') await client.store(user.id, { value }, { ttlMs: LOGIN_TTL_MS, user: user.name });
    else {
      await redis.set(user.id, value, 'PX', LOGIN_TTL_MS);
      await this.#setUser(user, redis);
    }
    user.stamp = Buffer.from(value.slice(0, 12)).toString();
  }

  async #setUser({ id, name }: User, redis = this.#redis()): Promise<void> {
    assert.equal(await redis.call('SESSION.SETUSER', id, name, 'LIMIT', 5), 1, `SESSION.SETUSER did not find ${id}`);
  }

  #visit({ route }: User, ttlMs = this.#options.visitTtlMs): Promise<unknown> {
    const [id, value] = [newId(VISIT_PREFIX), newValue()];
    return route === 'native'
      ? this.#client.store(id, { value }, { ttlMs })
      : this.#redis().set(id, value, 'PX', ttlMs);
  }

  async #logOutAndIn(user: User): Promise<void> {
    const deleted = await (user.route === 'native' ? this.#client.delete(user.id) : this.#redis().del(user.id));
    this.#noteLogout(user, deleted);
    await this.#save(user);
  }

  /** A request that was still running saves the session after the logout, which the policy must drop. */
  async #logOutEverywhereAndIn(user: User): Promise<void> {
    const [{ id, name }, redis] = [user, this.#redis()];
    this.#noteLogout(user, await redis.call('SESSION.DELUSER', name));
    await redis.set(id, newValue(), 'PX', LOGIN_TTL_MS);
    assert.equal(await redis.exists(id), 0, `a late save undid the logout of ${id}`);
    await this.#save(user);
  }

  /** Moves the session's value to a new login. */
  async #changeId(user: User): Promise<void> {
    const redis = this.#redis();
    const dump = await redis.dumpBuffer(user.id);
    this.#noteLogout(user, await redis.del(user.id));
    await redis.restore(user.id, LOGIN_TTL_MS, dump);
    await this.#setUser(user);
    await this.#read(user);
  }

  /** Also gives the user the ID and the name of their next login. */
  #noteLogout(user: User, deleted: unknown): void {
    assert.equal(deleted, 1, `the logout of ${user.id} deleted ${deleted} sessions`);
    this.counts.logouts += 1;
    this.counts.deletions += 1;
    user.id = newId();
    user.name = newId('user:');
  }

  /** As PHP and serverless functions do for each request. */
  async #connectBriefly(user: User): Promise<void> {
    this.counts.connections += 1;
    const client = user.route === 'native' ? this.#newClient() : undefined;
    const redis = user.route === 'proxy' ? this.#newRedis() : undefined;
    try {
      await this.#read(user, client, redis);
      await this.#save(user, client, redis);
    } finally {
      redis?.disconnect();
      await client?.close();
    }
  }

  async #listDevices({ id, name, route }: User): Promise<void> {
    const ids =
      route === 'native'
        ? (await this.#client.list({ user: name })).items.map((item) => item.id)
        : ((await this.#redis().call('SESSION.LIST', name)) as [string][]).map(([key]) => key);
    assert.deepEqual(ids, [id], `${name} has the sessions [${ids}] instead of ${id}`);
  }

  /** Leaves without unsubscribing. No channel is used twice. */
  async #subscribeBriefly({ name, route }: User): Promise<void> {
    this.counts.connections += 1;
    if (route === 'native') {
      await using client = this.#newClient();
      await client.watch({ user: name }).begin();
    } else {
      const redis = this.#newRedis();
      await redis.subscribe(CHANNEL, newId('room:')).finally(() => redis.disconnect());
    }
  }

  #redis(): Redis {
    return this.#pool[this.#choice.index(this.#pool.length)] as Redis;
  }

  #newClient(): Client {
    return new Client({ nodes: this.#options.nodes, token: this.#options.token, timeoutMs: TIMEOUT_MS });
  }

  /** A connection that the proxy closes counts as a failure. It reconnects, so that the load continues. */
  #newRedis(): Redis {
    const { proxyPort: port, token: password } = this.#options;
    const redis = new Redis({
      host: '127.0.0.1',
      port,
      password,
      enableReadyCheck: false,
      autoResendUnfulfilledCommands: false,
      commandTimeout: TIMEOUT_MS,
    });
    return redis
      .on('error', (error) => this.fail(error))
      .on('reconnecting', () => this.fail('the proxy closed a connection'));
  }
}
