import assert from 'node:assert/strict';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { PATH } from '../applications/install.ts';
import { killWorkers } from '../applications/kill-workers.ts';
import { recipe, replaced } from '../applications/recipes.ts';
import { type CommandResult, Program, runProgram } from '../program.ts';
import { Browser, type Reply } from './browser.ts';
import type { Framework, Instance, Settings, Workspace } from './framework.ts';

const START_TIMEOUT_MS = 180_000;
const LOG_LENGTH_MAX = 1_000_000;
export const PASSWORD = 'secret';

type Query = Record<string, string>;

export const remembered: Query = { remember: '1' };

export interface Account {
  readonly name: string;
  /** The user of its records. */
  readonly id: string;
}

export interface Device {
  readonly id: string;
  readonly label: string | null;
  readonly agent: string;
  readonly address: string;
  readonly addresses: readonly string[];
  readonly createdMs: number;
  readonly lastUsedMs: number;
  readonly isCurrent: boolean;
  readonly isPending: boolean;
  readonly isMachine: boolean;
  /** How many records the row stands for. */
  readonly count: number;
}

interface Page {
  readonly user?: string | null;
  readonly cart?: string | null;
}

export function summaryOf({ status, body }: Reply): string {
  return `${status} ${body.replaceAll(/\s+/g, ' ').slice(0, 300)}`;
}

function sourceOf(framework: Framework, file: string, blocks: readonly string[], settings: Settings): string {
  const codes = blocks.map((name) => {
    const code = recipe([name], framework.isCluster ? 'cluster' : 'proxy');
    const url = name.includes('logins') ? settings.LOGINS_URL : settings.SESSIONS_URL;
    return replaced(code, { ...framework.replacements?.(settings), 'shop:': settings.PREFIX }).replaceAll(
      /redis:\/\/:TOKEN@127\.0\.0\.1:6379(\/\d+)?/g,
      url,
    );
  });
  return (file.endsWith('.php') ? '<?php\n' : '') + codes.join('\n');
}

/** One instance of a test application, with the routes of the README. */
export class App extends Program {
  readonly origin: string;
  readonly instance: Instance;
  /** The end of its output, without the cut of `output`. */
  log = '';
  readonly #framework: Framework;
  readonly #env: NodeJS.ProcessEnv;

  /** Does not wait for the application, which may refuse its settings. */
  static async spawn(framework: Framework, workspace: Workspace, given: Omit<Settings, 'PORT'>): Promise<App> {
    const settings = { ...given, PORT: `${await freePort()}` };
    const directory = await mkdtemp(join(workspace.shared, 'instance-'));
    for (const [file, blocks] of Object.entries(framework.files)) {
      await mkdir(dirname(join(directory, file)), { recursive: true });
      await writeFile(join(directory, file), sourceOf(framework, file, blocks, settings));
    }
    const instance = { workspace, directory, settings };
    return new App(framework, instance, await framework.command(instance));
  }

  private constructor(framework: Framework, instance: Instance, command: readonly string[]) {
    const env = { PATH, HOME: homedir(), LANG: 'C.UTF-8', ...framework.env, ...instance.settings };
    super(command, { cwd: instance.directory, env });
    this.origin = `http://127.0.0.1:${instance.settings.PORT}`;
    this.instance = instance;
    this.#framework = framework;
    this.#env = env;
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on('data', (chunk: string) => {
        this.log = (this.log + chunk).slice(-LOG_LENGTH_MAX);
      });
    }
  }

  /** Resolves once it responds at all. @throws if it exits first */
  async listening(): Promise<this> {
    await this.until(() => new Browser().fetch(this.origin).catch(() => undefined), START_TIMEOUT_MS, 100);
    return this;
  }

  /** @param route such as `login/ann` */
  send(browser: Browser, route: string, query: Query = {}): Promise<Reply> {
    const [name = '', argument = ''] = route.split('/');
    const own = this.#framework.requests?.[name];
    if (own !== undefined) return own(browser, this.origin, argument, query);
    const search = `${new URLSearchParams(query)}`;
    return browser.fetch(`${this.origin}/${route}${search && `?${search}`}`);
  }

  /** Like `send`, but the request must succeed. */
  async call(browser: Browser, route: string, query: Query = {}): Promise<Reply> {
    const reply = await this.send(browser, route, query);
    assert.ok(reply.status < 400, `/${route}: ${summaryOf(reply)}`);
    return reply;
  }

  async page(browser: Browser): Promise<Page> {
    return this.#json(browser, '');
  }

  async user(browser: Browser): Promise<string | null> {
    return (await this.page(browser)).user ?? null;
  }

  list(browser: Browser): Promise<Device[]> {
    return this.#json(browser, 'list');
  }

  listOf({ id }: Account): Promise<Device[]> {
    return this.#json(new Browser(), `list-of/${id}`);
  }

  async register(firstName = 'ann'): Promise<Account> {
    const name = `${firstName}-${crypto.randomUUID().slice(0, 13)}`;
    const { id } = await this.#json<{ id: unknown }>(new Browser(), `register/${name}`);
    return { name, id: String(id) };
  }

  async logIn({ name }: Account, query: Query = {}, browser = new Browser()): Promise<Browser> {
    await this.call(browser, `login/${name}`, { password: PASSWORD, ...query });
    return browser;
  }

  /** Logs in and comes back, as a person's browser does. */
  async addDevice(account: Account, query: Query = {}, browser = new Browser()): Promise<Browser> {
    assert.equal(await this.user(await this.logIn(account, query, browser)), account.name, 'a login failed');
    return browser;
  }

  /** Runs the package's command for the transition, with this instance's settings. */
  transition(accounts: readonly Account[]): Promise<CommandResult> {
    const users = accounts.map(({ id }) => id);
    return this.run(this.#framework.transition(this.instance, users));
  }

  /** Runs a command in this instance's directory, with its settings. */
  run(command: readonly string[]): Promise<CommandResult> {
    return runProgram(command, { cwd: this.instance.directory, env: this.#env });
  }

  override async kill(): Promise<void> {
    if (!this.hasEnded) killWorkers(this.pid);
    await super.kill();
  }

  async #json<T>(browser: Browser, route: string): Promise<T> {
    const reply = await this.call(browser, route);
    try {
      return JSON.parse(reply.body);
    } catch {
      assert.fail(`/${route} is not JSON: ${summaryOf(reply)}`);
    }
  }
}
