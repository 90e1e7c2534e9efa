import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { type Account, App } from './app.ts';
import type { Browser, Reply } from './browser.ts';
import type { Framework, Settings, Workspace } from './framework.ts';
import type { Servers, Urls } from './servers.ts';
import { failing, type Watch } from './tap.ts';
import { prepareWorkspace } from './workspace.ts';

export const DEVICES_MAX = 2;
export const MAX_AGE_S = 1_800;

/** For each command on records, the position of its user. */
const userPositions: Readonly<Record<string, number>> = {
  'SESSION.CREATE': 2,
  'SESSION.CHECK': 2,
  'SESSION.ABANDON': 2,
  'SESSION.RENAME': 3,
  'SESSION.LIST': 1,
  'SESSION.DELUSER': 1,
  'SESSION.DEVICES': 1,
  'SESSION.ENDDEVICE': 1,
  'SESSION.ENDOTHERS': 1,
};

type Change = (urls: Urls) => Partial<Settings>;

/** The instances of one application, each of which starts when a case first asks for it. */
export class Site implements AsyncDisposable {
  readonly framework: Framework;
  readonly servers: Servers;
  readonly redis: Redis;
  /** Of `pair`. No other site of the run has it. */
  readonly prefix = `shop${crypto.randomUUID().slice(0, 6)}:`;
  readonly apps: App[] = [];
  readonly #workspace: Workspace;
  readonly #started = new Map<string, Promise<App>>();

  constructor(framework: Framework, workspace: Workspace, servers: Servers) {
    this.framework = framework;
    this.servers = servers;
    this.redis = servers.records(framework.isCluster === true);
    this.#workspace = workspace;
  }

  /**
   * Two instances, each with its own proxy. Only the first holds requests at a gate, and whatever a gate waits for goes to the
   * second. Otherwise a PHP worker could queue that request behind the held one.
   */
  pair(): Promise<[App, App]> {
    return Promise.all([this.#once('first', 0, () => ({})), this.#once('second', 1, () => ({}))]);
  }

  /** Another application with the same accounts. It has a limit, a lifetime, and a token with a scope. */
  limited(): Promise<App> {
    return this.#once('limited', 1, ({ scopedLogins }) => ({
      LOGINS_URL: scopedLogins,
      PREFIX: this.prefix.replace(':', 'b:'),
      LIMIT: `${DEVICES_MAX}`,
      MAX_AGE_S: `${MAX_AGE_S}`,
    }));
  }

  /** The application before it had the package. */
  withoutPackage(): Promise<App> {
    return this.#once('without', 0, () => ({ LOGINS_URL: '' }));
  }

  /** An instance that the caller waits for, and ends. */
  async spawn(change: Change, proxy = 0, workspace = this.#workspace): Promise<App> {
    const urls = (await this.servers.urls(this.framework.isCluster === true))[proxy] ?? assert.fail();
    const plain = {
      SHARED: this.#workspace.shared,
      SESSIONS_URL: urls.sessions,
      LOGINS_URL: urls.logins,
      PREFIX: this.prefix,
    };
    const settings = { ...plain, LIMIT: '', MAX_AGE_S: '', PRODUCTION: '', ...change(urls) };
    const app = await App.spawn(this.framework, workspace, settings);
    this.apps.push(app);
    return app;
  }

  /** Installs another release's package. Resolves to a function like `spawn`, for the same application with that package. */
  async withPackageOf(release: string): Promise<(change: Change) => Promise<App>> {
    const directory = await mkdtemp(join(this.#workspace.shared, '../release-'));
    const workspace = await prepareWorkspace(this.framework, directory, 'path', { release });
    return (change) => this.spawn((urls) => ({ PREVIOUS: '1', ...change(urls) }), 0, workspace);
  }

  /** The keys of the account's records, oldest first. */
  async keys({ id }: Account, prefix = this.prefix): Promise<string[]> {
    const rows = (await this.redis.call('SESSION.LIST', id, 'PREFIX', `${prefix}login:`)) as [string][];
    return rows.map(([key]) => key);
  }

  /** Gives the account a transition record, although the site's logins have closed the transition. Returns its key. */
  async addTransitionRecord({ id }: Account): Promise<string> {
    const key = `${this.prefix}login:t${createHash('sha256').update(id).digest('hex').slice(0, 31)}`;
    await this.redis.call('SESSION.CREATE', `${key}-new`, id, '{}', 'PX', 3_600_000);
    await this.redis.call('SESSION.RENAME', `${key}-new`, key, id);
    return key;
  }

  /** Runs `holdfast delete --user`. Other applications in the cluster have users with the same IDs, and sessions without a user. */
  async deleteByCommand(user: string, prefix = this.prefix): Promise<void> {
    await this.servers.store.cluster.run('delete', '--user', user, '--prefix', prefix);
  }

  /** Like `holdfast delete --user` with `--all`, but faster. */
  async deleteUser({ id }: Account): Promise<void> {
    await this.servers.store.client.deleteByUser(id);
  }

  /** The browser after a restart, which keeps only the cookies of "remember me". Undefined if the framework has none. */
  restarted(browser: Browser): Browser | undefined {
    const { session, login } = this.framework.cookies;
    return login === undefined ? undefined : browser.copy(session);
  }

  /** Neither instance may accept the cookies, nor any part of them. */
  async assertOut(browsers: Browser | readonly Browser[], message: string): Promise<void> {
    const [first, second] = await this.pair();
    const { session, login } = this.framework.cookies;
    const isOut = async (browser: Browser): Promise<void> => {
      // The parts go first, because a refusal deletes the session.
      if (login !== undefined && browser.cookies.has(login)) {
        assert.equal(await first.user(browser.copy(session)), null, `${message}, without the session's cookie`);
        assert.equal(await second.user(browser.copy(session, login)), null, `${message}, with "remember me" alone`);
      }
      assert.deepEqual(
        await Promise.all([first, second].map((app) => app.user(browser.copy()))),
        [null, null],
        message,
      );
    };
    for (const browser of [browsers].flat()) await isOut(browser);
  }

  async assertIn(browsers: Browser | readonly Browser[], { name }: Account, message: string): Promise<void> {
    for (const browser of [browsers].flat()) {
      for (const app of await this.pair()) assert.equal(await app.user(browser), name, message);
    }
  }

  /** Runs `meanwhile` while a request to the first instance waits at its gate. The request may then fail. */
  async hold(browser: Browser, route: string, meanwhile: () => Promise<unknown>): Promise<void> {
    const [first] = await this.pair();
    await this.servers.gates.hold((gate) => first.send(browser, route, { gate }), meanwhile);
  }

  /** Requests a page, and runs `meanwhile` between the first instance's load of the session and its check of the account's record. */
  async holdCheck(browser: Browser, { id }: Account, meanwhile: () => Promise<unknown>): Promise<Reply> {
    const [first] = await this.pair();
    const held = this.servers.tap.delay((words) => words[0] === 'SESSION.CHECK' && userOf(words) === id, meanwhile);
    const [reply] = await Promise.all([first.send(browser, ''), held]);
    return reply;
  }

  /** Records the commands that name the account, or one of the keys. */
  watch({ id }: Account, keys: readonly string[] = []): Watch {
    return this.servers.tap.watch((words) => userOf(words) === id || words.some((word) => keys.includes(word)));
  }

  /** Fails one command, for this account alone. */
  fail(command: string, { id }: Account): Watch {
    return this.servers.tap.watch((words) => words[0] === command && userOf(words) === id, failing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#started.values());
    await Promise.all(this.apps.map((app) => app.kill()));
  }

  #once(name: string, proxy: number, change: Change): Promise<App> {
    const app = this.#started.get(name) ?? this.spawn(change, proxy).then((spawned) => spawned.listening());
    this.#started.set(name, app);
    return app;
  }
}

function userOf(words: readonly string[]): string | undefined {
  return words[userPositions[words[0] ?? ''] ?? -1];
}
