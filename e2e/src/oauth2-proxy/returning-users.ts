/** oauth2-proxy behind nginx, as its page says, with users who return after their session at the provider has ended. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { startIdentityProvider } from '../applications/identity-provider.ts';
import { install, PATH } from '../applications/install.ts';
import { oauth2ProxyCommand } from '../applications/oauth2-proxy.ts';
import { readFromClone, recipe, replaced } from '../applications/recipes.ts';
import { CookieJar } from '../applications/site.ts';
import { Holdfast } from '../logouts/stores.ts';
import { Program } from '../program.ts';
import { print } from '../stress-tests/output.ts';

const blocks = {
  settings: ['oauth2-proxy', 'oauth2-proxy-refresh'],
  nginx: ['oauth2-proxy-nginx'],
  removal: ['oauth2-proxy-remove'],
};
export const oauth2ProxyBlocks: readonly string[] = Object.values(blocks).flat();

const PAGE = 'the protected page';
/** oauth2-proxy keeps a session whose tokens it cannot renew until they expire. */
const TOKEN_LIFETIME_S = 4;
/** Browsers give up after as many. */
const REDIRECTS_MAX = 20;

/** Follows redirects as a browser does, through a login if one is needed. Resolves to whether the page was shown. */
async function visit(jar: CookieJar, origin: string): Promise<boolean> {
  let url = `${origin}/orders?page=2&size=5`;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
    const { status, body, location } = await jar.fetch(url, { statuses: [200, 302] });
    if (status === 200) return body === `${PAGE} /orders?page=2&size=5`;
    url = new URL(location, url).href;
  }
  return false;
}

function nginxConfiguration(directory: string, address: string, locations: string): string {
  const paths = ['client_body', 'proxy', 'fastcgi', 'scgi', 'uwsgi'].map((use) => `${use}_temp_path ${directory};`);
  // Under root, nginx would look for the group `nobody`, which Debian lacks. It ignores the directive under other users.
  return `user root; daemon off; master_process off; pid ${directory}/nginx.pid; error_log stderr; events {}
    http { access_log off; ${paths.join(' ')} server { listen ${address}; ${locations} } }`;
}

export async function proveReturningUsers(users: number): Promise<void> {
  await install(['oauth2-proxy', 'nginx']);
  await using directory = await temporaryDirectory();
  await using store = await Holdfast.start(3);
  const [front = '', gate = '', upstream = '', provider = ''] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const origin = `http://${front}`;

  const ended = new Set<string>();
  const refused = new Set<string>();
  using _provider = await startIdentityProvider(`http://${provider}`, TOKEN_LIFETIME_S, (subject) => {
    if (ended.has(subject)) refused.add(subject);
    return ended.has(subject);
  });
  const application = createServer((request, response) => response.end(`${PAGE} ${request.url}`));
  using _application = { [Symbol.dispose]: () => application.close().closeAllConnections() };
  await once(application.listen(Number(upstream.split(':')[1]), '127.0.0.1'), 'listening');

  const settings = { '127.0.0.1': store.hosts[0] ?? assert.fail(), '"5m"': '"1s"', TOKEN: store.token };
  await writeFile(join(directory.path, 'recipe.toml'), replaced(recipe(blocks.settings, 'proxy'), settings));
  const locations = replaced(recipe(blocks.nginx, 'proxy'), { '127.0.0.1:4180': gate, '127.0.0.1:3000': upstream });
  const configuration = join(directory.path, 'nginx.conf');
  await writeFile(configuration, nginxConfiguration(directory.path, front, locations));
  const options = { cwd: directory.path, env: { PATH } };
  await using proxy = new Program(
    [...oauth2ProxyCommand(gate, 3_600, `http://${provider}`), `--redirect-url=${origin}/oauth2/callback`],
    options,
  );
  await using nginx = new Program(['nginx', '-c', configuration, '-e', 'stderr'], options);
  const isServing = async () => (await fetch(`${origin}/oauth2/auth`).catch(() => undefined))?.status === 401;
  await proxy.whileRunning(nginx.until(isServing, 60_000, 100));

  const jars = Array.from({ length: users }, () => new CookieJar());
  const expect = async (when: string, expected: number): Promise<void> => {
    const admitted = (await Promise.all(jars.map((jar) => visit(jar, origin)))).filter(Boolean).length;
    print(`${when}: ${admitted} of ${users} users get their page`);
    assert.equal(admitted, expected, proxy.output.slice(-2_000));
  };
  /** Each user keeps browsing until their tokens have expired, which the provider no longer renews. */
  const endSessions = (): Promise<unknown> =>
    Promise.all(
      jars.map(async (jar) => {
        const { user } = JSON.parse((await jar.fetch(`${origin}/oauth2/userinfo`)).body);
        ended.add(user);
        const isSentToLogin = async () => (await jar.fetch(origin, { statuses: [200, 302] })).status === 302;
        await proxy.until(isSentToLogin, 20_000, 250);
        assert.ok(refused.has(user), `the session ended for another reason: ${proxy.output.slice(-2_000)}`);
      }),
    );

  assert.doesNotMatch(readFromClone('docs/using/frameworks/oauth2-proxy.md'), /holdfast policy set/);
  await expect('at the first login', users);
  await endSessions();
  await expect('after their sessions at the provider have ended', users);

  const [, pattern = ''] = /^holdfast policy remove '(.+)'\n$/.exec(recipe(blocks.removal, 'proxy')) ?? assert.fail();
  await store.cluster.run('policy', 'set', pattern);
  await endSessions();
  await expect('the same under the policy that the page warns of', 0);
  await store.cluster.run('policy', 'remove', pattern);
  await expect('after its removal', users);
}
