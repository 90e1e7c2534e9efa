/** The manual's recipes for Auth.js and tokens, as modules. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Device, LoginsApi } from '../../../packages/adapters/express-logins/src/core/index.ts';
import type { AuthConfig } from './auth-core.ts';

export interface Login {
  readonly user: string;
  readonly secret: string;
}

interface Tokens {
  readonly access_token: string;
  readonly refresh_token: string;
}

/** Of an ID token. */
interface Claims {
  readonly sub: string;
  readonly sid: string | undefined;
  readonly iat: number;
}

type WithLogins = (config: AuthConfig) => AuthConfig;

/** The exports of docs/using/tokens.md, and those of docs/using/nextjs.md. */
export interface Recipes extends AsyncDisposable {
  readonly withJwts: WithLogins;
  readonly withDatabase: WithLogins;
  /** `withJwts`, as edited for back-channel logout. */
  readonly withProvider: WithLogins;
  currentLogin(request: Request): Promise<Login | null>;
  logIn(user: string, agent?: string): Promise<Tokens>;
  authenticate(token: unknown): Promise<Login | null>;
  refresh(token: unknown): Promise<Tokens | null>;
  createToken(caller: Login, name: string): Promise<string>;
  authenticateToken(token: unknown): Promise<Login | null>;
  listDevices(caller: Login): Promise<Device[]>;
  endDevice(caller: Login, id: string): Promise<unknown>;
  endOtherDevices(caller: Login): Promise<Tokens>;
  startLogin(user: string, claims: Claims): Promise<string>;
  addToSession(claims: Claims, login: Login): Promise<void>;
  backChannelLogout(request: Request, userOf: (sub: string) => string): Promise<Response>;
  readonly logins: LoginsApi;
}

/** A page's blocks of code, by the path in their first line. */
export async function filesOf(page: string): Promise<Record<string, string>> {
  const text = await readFile(new URL(`../../../${page}`, import.meta.url), 'utf8');
  return Object.fromEntries(Array.from(text.matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```/gms), (match) => match.slice(1)));
}

/** `next-auth/jwt` only exports `@auth/core/jwt` again. */
const standIns: Readonly<Record<string, string>> = {
  'next-auth/jwt': '@auth/core/jwt',
  'next/headers': './next-headers.ts',
};

const index = `
  import { logins } from './lib/logins.js';
  export { logins };
  export { withLogins as withJwts } from './lib/auth-logins.js';
  export { withLogins as withDatabase } from './lib/auth-adapter.js';
  export { withLogins as withProvider } from './lib/auth-provider.js';
  export * from './lib/current-login.js';
  export * from './lib/refresh-tokens.js';
  export * from './lib/api-tokens.js';
  export * from './lib/devices.js';
  export * from './lib/oidc-logout.js';
  export const close = () => logins.close();`;

async function editedForProvider(code: string): Promise<string> {
  const page = await readFile(new URL('../../../docs/using/tokens.md', import.meta.url), 'utf8');
  const [, before = '', after = ''] = /replace\s`(.+?)`\swith\s`(startLogin.+?)`/.exec(page) ?? assert.fail();
  assert.ok(code.includes(before));
  return `import { startLogin } from './oidc-logout.js';\n${code.replace(before, after)}`;
}

/** Runs the code in this process, with `variables` as its environment and without its log. */
export async function loadRecipes(directory: string, variables: Readonly<Record<string, string>>): Promise<Recipes> {
  const files = { ...(await filesOf('docs/using/nextjs.md')), ...(await filesOf('docs/using/tokens.md')) };
  files['lib/auth-provider.js'] = await editedForProvider(files['lib/auth-logins.js'] ?? assert.fail());
  const env = JSON.stringify({ JWT_KEY: randomBytes(32).toString('hex'), ...variables });
  const resolved = (_: string, name: string): string => `from '${import.meta.resolve(standIns[name] ?? name)}'`;
  for (const [name, code] of Object.entries({ ...files, 'index.js': index })) {
    const path = join(directory, name);
    await mkdir(dirname(path), { recursive: true });
    const globals = `const process = { env: ${env} }, console = { error() {} };`;
    await writeFile(path, globals + code.replaceAll(/from '([^.'][^']*)'/g, resolved));
  }
  await writeFile(join(directory, 'package.json'), '{ "type": "module" }');
  const loaded = await import(pathToFileURL(join(directory, 'index.js')).href);
  return { ...loaded, [Symbol.asyncDispose]: loaded.close };
}
