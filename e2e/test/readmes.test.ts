/** Runs the examples of package READMEs and the CLI reference on three nodes. examples.test.ts covers the tutorials. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { connectClient } from '../../packages/cli/src/connect.ts';
import type { ConnectOptions, SessionClient } from '../../packages/cli/src/io.ts';
import { FakeIo, type Result } from '../../packages/cli/test/fake-io.ts';
import { LocalCluster } from '../../test-kit/src/local-cluster.ts';
import { runReadme } from '../../test-kit/src/readme-example.ts';
import { packageFolder } from '../src/package-folder.ts';

/** Races the logins of the application that `serve` reaches, and ends the process as a service manager does. */
const racing = (serve: string): string => `
  const { raceLogins } = await import('${new URL('../src/store-races.ts', import.meta.url)}');
  await raceLogins(${serve}, NODES);
  process.kill(process.pid, 'SIGTERM');
`;
const racingOnServer = `
  import { once } from 'node:events';
  if (!server.listening) await once(server, 'listening');
  ${racing("(path, init) => fetch('http://127.0.0.1:' + server.address().port + path, init)")}
`;
const final = /logouts are final/;
/** Cases of any test runner, run one after another. */
const testRunner = `
  const cases = [];
  const describe = (name, body) => body();
  const it = (name, run) => cases.push(run);
`;

interface Page {
  /** Directory of the package. */
  readonly name: string;
  readonly before?: string;
  readonly after: string;
  readonly says: RegExp;
}

const pages: readonly Page[] = [
  { name: 'express-session', after: racingOnServer, says: final },
  { name: 'fastify-session', after: `const { server } = app;${racingOnServer}`, says: final },
  { name: 'koa-session', after: racingOnServer, says: final },
  { name: 'hono-session', after: racing('async (path, init) => app.request(path, init)'), says: final },
  {
    name: 'react-router',
    // It has no shutdown hook, and must exit by itself.
    after: `process.on('SIGTERM', () => {});${racing(
      "(path, init) => (path === '/' ? loader : action)({ request: new Request('http://localhost?' + path.slice(1), init) })",
    )}`,
    says: final,
  },
  { name: 'session-store', after: '', says: /\[ 'book' \]\n1 undefined/ },
  { name: 'keyv', after: '', says: /^hello$/m },
  { name: 'unstorage', after: '', says: /\{ user: 'ada' \}/ },
  {
    name: 'better-auth',
    after: `
      const { secondaryStorage: storage } = auth.options;
      await storage.set('k', 'v', 60);
      console.log('taken', await storage.getAndDelete('k'), await storage.getAndDelete('k'));
      await client.close();
    `,
    says: /taken v null/,
  },
  {
    name: 'store-conformance',
    before: testRunner,
    after: 'for (const run of cases) await run(); console.log(cases.length > 15);',
    says: /true/,
  },
  { name: 'client', after: '', says: /\{ user: 'ada', cart: \[ 1, 2 \] \}\n/ },
];

const shellPages = ['docs/using/client.md', 'docs/reference/command-line.md'];

/** Commands of a page that work with sessions, and the exit code that the comment behind them tells. Others make nodes. */
function sessionCommands(page: string): { readonly line: string; readonly exitCode: number }[] {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  const blocks = [...text.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block);
  const lines = blocks.join('').replaceAll(/,\n +/g, ',').split('\n');
  return lines
    .filter((line) => line.includes('holdfast ') && !/holdfast (completion|dev|start)\b/.test(line))
    .flatMap((line) => {
      const exitCode = Number(/# exit (\d+):/.exec(line)?.[1] ?? 0);
      return line
        .replace(/ +# .*/, '')
        .split(' && ')
        .map((one) => ({ line: one, exitCode }));
    });
}

/** As much of a shell as the pages need: quotes, `echo TEXT |`, and one variable that keeps a column. */
class Shell {
  readonly #connect: (options: ConnectOptions) => SessionClient;
  #revision = '';

  constructor(connect: (options: ConnectOptions) => SessionClient) {
    this.#connect = connect;
  }

  async run(line: string): Promise<Result> {
    const io = new FakeIo();
    io.connect = async (options) => this.#connect(options);
    const [, piped, command = '', keeps] =
      /^(?:echo '(.*)' \| |revision=\$\()?holdfast (.*?)( \| cut -f2\))?$/.exec(line) ?? [];
    io.stdinText = piped;
    const words = [...command.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, word = '']) => quoted ?? word);
    const result = await io.run(words.map((word) => (word === '$revision' ? this.#revision : word)));
    if (keeps !== undefined) this.#revision = result.stdout.split('\t')[1] ?? '';
    return result;
  }
}

describe('the manual and the READMEs of the stores', () => {
  let cluster: LocalCluster;
  before(async () => {
    cluster = await LocalCluster.start();
  });
  after(() => cluster[Symbol.asyncDispose]());

  for (const { name, before = '', after, says } of pages) {
    it(`${name} has code that runs, in a process that ends by itself`, async () => {
      const directory = fileURLToPath(new URL(`../../${packageFolder(name)}`, import.meta.url));
      const adapt = (program: string) => {
        const here = program
          .replace('3000', '0')
          .replaceAll(/nodes: \[.*?\]/g, `nodes: ${JSON.stringify(cluster.addresses)}, timeoutMs: 30_000`)
          // A busy machine takes its time.
          .replaceAll('{ client', '{ client, timeoutMs: 30_000');
        return `${before}${here}${after.replace('NODES', `'${cluster.addresses}'`)}`;
      };
      const { code, stdout, stderr } = await runReadme(directory, adapt);
      assert.equal(code, 0, stderr);
      assert.match(stdout, says, stdout + stderr);
    });
  }

  for (const page of shellPages) {
    it(`${page} has commands that work as they are copied, one after the other`, async () => {
      const commands = sessionCommands(page);
      assert.ok(commands.length > 1);
      // The examples above leave logins without a user, which `delete --user` would report.
      await using fresh = await LocalCluster.start();
      const { addresses } = fresh;
      const shell = new Shell((options) =>
        // The third node where its address stands there, else the first.
        connectClient({ ...options, nodes: addresses.slice(options.nodes[0]?.endsWith(':7402') ? 2 : 0).slice(0, 1) }),
      );
      for (const { line, exitCode } of commands) {
        const { stdout, stderr, ...result } = await shell.run(line);
        assert.equal(result.exitCode, exitCode, `${line}\n${stdout}${stderr}`);
        assert.doesNotMatch(stdout, /dropped/);
      }
    });
  }
});
