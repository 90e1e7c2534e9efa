/** Better Auth as the README's first screen sets it up, with a database and a login method where the README leaves room. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Client } from '@holdfast/client';
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { memoryAdapter } from 'better-auth/adapters/memory';
import { createAuthMiddleware } from 'better-auth/api';
import { type HoldfastSecondaryStorage, type SecondaryStorageOptions, secondaryStorage } from '../src/index.ts';

const origin = 'http://127.0.0.1:3000';
const password = 'correct horse';
const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8');
const program = (/```js\n(.*?)```/s.exec(readme)?.[1] ?? '')
  .replaceAll(/^import .*$|^export /gm, '')
  .replace('// Your database and login methods go here.', '...own,');

export interface Login {
  readonly cookie: string;
  readonly token: string;
  readonly user: string;
  readonly email: string;
}

export function newDatabase(): BetterAuthOptions['database'] {
  const tables = ['user', 'session', 'account', 'verification', 'twoFactor', 'organization', 'member', 'deviceCode'];
  return memoryAdapter(Object.fromEntries(tables.map((table) => [table, []])));
}

let users = 0;

/** One process of an application. */
export class Instance {
  readonly auth: ReturnType<typeof betterAuth>;
  readonly storage: HoldfastSecondaryStorage;

  /** @param makeStorage stands for the `secondaryStorage` that the README imports */
  constructor(
    client: Client,
    options: BetterAuthOptions,
    makeStorage: (options: SecondaryStorageOptions) => HoldfastSecondaryStorage = secondaryStorage,
  ) {
    const own: BetterAuthOptions = {
      secret: 'a secret of at least thirty-two characters',
      baseURL: origin,
      // The real hash takes 100 ms of processor time.
      emailAndPassword: { enabled: true, password: { hash: async () => 'hash', verify: async () => true } },
      telemetry: { enabled: false },
      logger: { disabled: true },
      ...options,
    };
    const imports = {
      own,
      betterAuth,
      createAuthMiddleware,
      // The test's client has the cluster's addresses.
      Client: new Proxy(class {}, { construct: () => client }),
      // A busy machine takes its time.
      secondaryStorage: (given: SecondaryStorageOptions) => makeStorage({ timeoutMs: 30_000, ...given }),
    };
    const run = new Function(...Object.keys(imports), `${program}; return [auth, holdfast];`);
    [this.auth, this.storage] = run(...Object.values(imports));
  }

  /** Sends a POST if there is a body. */
  send(path: string, { cookie }: Pick<Login, 'cookie'>, body?: object): Promise<Response> {
    const headers = { 'content-type': 'application/json', origin, cookie };
    const init = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
    return this.auth.handler(new Request(`${origin}/api/auth/${path}`, { headers, ...init }));
  }

  async call<T>(path: string, login: Pick<Login, 'cookie'>, body?: object): Promise<T> {
    const reply = await this.send(path, login, body);
    assert.equal(reply.status, 200, `${path}: ${await reply.clone().text()}`);
    return (await reply.json()) as T;
  }

  async signUp(): Promise<Login> {
    const body = { email: `user${++users}@example.com`, password, name: 'Ann' };
    return this.loginIn(await this.send('sign-up/email', { cookie: '' }, body));
  }

  async logIn({ email }: Login, rememberMe = true): Promise<Login> {
    return this.loginIn(await this.send('sign-in/email', { cookie: '' }, { email, password, rememberMe }));
  }

  /** The login whose cookies a reply sets. */
  async loginIn(reply: Response): Promise<Login> {
    assert.equal(reply.status, 200, await reply.text());
    const pairs = reply.headers.getSetCookie().map((each) => each.split(';')[0] ?? '');
    const cookie = pairs.filter((pair) => !pair.endsWith('=')).join('; ');
    const found = await this.auth.api.getSession({ headers: new Headers({ cookie }) });
    assert.ok(found, 'the new session is not valid');
    return { cookie, token: found.session.token, user: found.user.id, email: found.user.email };
  }

  /** Makes `act` run just before the instance next writes this session. */
  beforeWrite({ token }: Login, act: () => Promise<unknown>): { hasRun: boolean } {
    const { storage } = this;
    const { set } = storage;
    const state = { hasRun: false };
    storage.set = async (key, value, ttl) => {
      if (key === token && !state.hasRun) {
        state.hasRun = true;
        await act();
      }
      return set(key, value, ttl);
    };
    return state;
  }

  async accepts(login: Login): Promise<boolean> {
    return (await this.call('get-session', login)) !== null;
  }

  async listedTokens(login: Login): Promise<string[]> {
    return tokensOf(await this.call('list-sessions', login));
  }
}

export function tokensOf(logins: readonly { readonly token: string }[]): string[] {
  return logins.map(({ token }) => token).sort();
}
