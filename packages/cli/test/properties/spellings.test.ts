/** Each option that names a file gives the same result in every ordinary spelling of it, or names the cause. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { connect, createServer } from 'node:tls';
import { RequestError } from '@holdfast/protocol';
import type { Option } from 'commander';
import { command } from '../../../../e2e/src/cluster-process.ts';
import { Program } from '../../../../e2e/src/program.ts';
import { TestCa } from '../../../../test-kit/src/own-certificate.ts';
import { FakeIo } from '../fake-io.ts';
import { commands, connectedIo, useSamples } from './commands.ts';

type Kind = 'PEM' | 'token' | 'keys' | 'JSON';
/** Without `cause`, the spelling must work. PEM must always work. */
type Spelling = readonly [name: string, respell: (text: string) => string | Buffer, cause?: RegExp];

interface Outcome {
  readonly works: boolean;
  readonly stderr: string;
}

const spellings: readonly Spelling[] = [
  ['a byte order mark and CRLF', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['indentation and empty lines', (text) => text.replace(/.+/g, '\n  $& \t')],
  ['no last line ends', (text) => text.trimEnd().replaceAll('-\n-', '--')],
  ['spaces for line ends', (text) => text.replaceAll('\n', ' ')],
  ['a comment above', (text) => `# production\n${text}`, /comment/],
  ['a comment behind', (text) => `${text.trimEnd()} # production\n`, /comment/],
  ['quotes', (text) => JSON.stringify(text.trimEnd()), /quotes|object/],
  ['a zero-width space', (text) => `\u200b${text}`, /invisible|U\+200B/],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le'), /UTF-16/],
  ['UTF-16 without a mark', (text) => Buffer.from(text, 'utf16le'), /UTF-16/],
];

function kindOf({ long = '', description }: Option): Kind | undefined {
  if (description.includes('PEM')) return 'PEM';
  if (/token-file|from-file/.test(long)) return 'token';
  if (long === '--encryption-key-file') return 'keys';
  return description.includes('JSON') ? 'JSON' : undefined;
}

describe('files that a person writes', () => {
  const { at, lineOf } = useSamples();
  // A handshake needs the second certificate of each file.
  const root = new TestCa('root');
  const intermediate = new TestCa('intermediate', root);
  const own = intermediate.issue('localhost');
  const peer = { ...root.issue('localhost'), ca: root.cert };
  const secret = 'ab'.repeat(32);

  function contentOf(kind: Kind, flag: string): string {
    if (kind === 'token') return flag === '--token-file' ? `${secret}\n` : `hft.web.${secret}\n`;
    if (kind !== 'PEM') return readFileSync(at(kind === 'keys' ? 'keys' : 'txn'), 'utf8');
    if (flag.endsWith('-ca')) return new TestCa('other').cert + root.cert;
    return flag.endsWith('-key') ? own.key : own.cert + intermediate.cert;
  }

  /** Refuses the command at its first connection, and compares the secret that it has brought. */
  async function presentsSecret(line: readonly string[]): Promise<Outcome> {
    const io = new FakeIo();
    io.respond =
      io.overview =
      io.watchEvents =
      io.node =
        () => {
          throw new RequestError({
            code: 'NOT_AUTHORISED',
            problem: 'the token is not valid',
            hint: 'check the token',
          });
        };
    const { stderr } = await io.run(line);
    const token = io.started[0]?.token ?? io.connections[0]?.token?.()[0] ?? [];
    return { works: Buffer.from(token).toString() === secret, stderr };
  }

  async function serves(line: readonly string[]): Promise<Outcome> {
    await using server = new Program([process.execPath, command, ...line, '--json']);
    const [ready] = await server.printed(/^\{"event":"ready".*/m).catch(() => []);
    let works = ready !== undefined;
    for (const [listener, request, reply] of [
      ['redis', 'QUIT\r\n', /^\+OK/],
      ['http', 'GET /v1/sessions HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n', /^HTTP\S+ 200/],
    ] as const) {
      if (ready === undefined || !line.includes(`--${listener}-cert`)) continue;
      const port = Number(JSON.parse(ready)[listener].split(':').at(-1));
      const socket = connect({ ...peer, host: '127.0.0.1', port, servername: 'localhost' });
      socket.write(request);
      if (!reply.test(await readText(socket).catch(String))) works = false;
    }
    return { works, stderr: server.stderr };
  }

  async function reachesRedis(name: string, line: readonly string[]): Promise<Outcome> {
    let works = false;
    const server = createServer({ ...peer, requestCert: true }, (socket) => {
      socket
        .on('error', () => {})
        .once('data', () => {
          works = true;
          socket.end('-WRONGPASS invalid password\r\n');
        });
    });
    await once(server.listen(0, 'localhost'), 'listening');
    const url = `rediss://:password@localhost:${(server.address() as AddressInfo).port}`;
    const { stderr } = await connectedIo().run([name, url, ...line.slice(line.indexOf('--node'))]);
    server.close();
    return { works, stderr };
  }

  async function outcomeOf(name: string, kind: Kind, line: readonly string[]): Promise<Outcome> {
    if (line.includes('--token-file')) return presentsSecret(name === 'export' ? [...line, '--json'] : line);
    if (name === 'start' || name === 'proxy') return serves(line);
    if (kind === 'PEM') return reachesRedis(name, line);
    const { exitCode, stderr } = await connectedIo().run(line);
    // The sample directory has the newest version, which `downgrade` refuses once it has decrypted the data.
    const hasDecrypted = name === 'downgrade' && stderr.includes('has switched to state machine version');
    return { works: exitCode === 0 || hasDecrypted, stderr };
  }

  for (const [name, kind, prefix] of [
    ['store', 'JSON', '@'],
    ['save', 'JSON', '@'],
    ['patch', 'JSON', '@'],
    ['key add', 'keys', ''],
  ] as const) {
    it(`${name} ${prefix}FILE`, async () => {
      for (const [spelling, respell, cause] of spellings) {
        writeFileSync(at('argument'), respell(contentOf(kind, '')), { mode: 0o600 });
        const line = (await lineOf(name)).with(2, prefix + at('argument'));
        const { works, stderr } = await outcomeOf(name, kind, line);
        assert.ok(works || cause?.test(stderr), `${spelling}: ${stderr}`);
      }
    });
  }

  for (const [name, { options }] of commands) {
    const fileOptions = options.filter(({ flags, hidden }) => flags.includes('<file>') && !hidden);
    for (const kind of new Set(fileOptions.map(kindOf))) {
      const all = fileOptions.filter((option) => kindOf(option) === kind).map(({ long = '' }) => long);
      // The TLS options work only together.
      for (const flags of kind === 'PEM' ? [all] : all.map((flag) => [flag])) {
        it(`${name} ${flags.join(' ')}`, async () => {
          assert.ok(kind, 'add this kind of file to the test');
          const failures: string[] = [];
          for (const [spelling, respell, cause] of spellings) {
            for (const flag of flags) writeFileSync(at(flag), respell(contentOf(kind, flag)), { mode: 0o600 });
            const line = await lineOf(name, Object.fromEntries(flags.map((flag) => [flag, at(flag)])));
            const { works, stderr } = await outcomeOf(name, kind, line);
            if (!works && (kind === 'PEM' || !cause?.test(stderr))) failures.push(`${spelling}: ${stderr}`);
          }
          assert.equal(failures.join('\n'), '');
        });
      }
    }
  }
});
