/** Compares Holdfast's lookups with those of the C library. Each case has name servers and a resolv.conf of its own. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { runProgram } from '../program.ts';
import { print } from '../stress-tests/output.ts';
import type { Isolated } from './isolation.ts';
import { NameServer, type Response } from './name-server.ts';
import { run } from './site.ts';

interface Server {
  /** By full name, or `*` for all others. By default, a name does not exist. */
  readonly zone: Readonly<Record<string, Response>>;
  readonly delayMs?: number;
}

interface Case {
  /** Nothing listens at the address of a server that is `down`. */
  readonly servers: readonly (Server | 'down')[];
  readonly name?: string;
  readonly config?: string;
  /** The lookup finds nothing, and fails with this code. Otherwise it finds the `right` address. */
  readonly error?: 'ENOTFOUND' | 'EAI_AGAIN';
}

const SEARCH = 'search a.test b.test';
const IMPATIENT = `${SEARCH}\noptions timeout:3 attempts:1`;
const START_INTERVAL_MS = 200;
const right = [Uint8Array.of(10, 77, 0, 1)];
const otherHost = [Uint8Array.of(10, 77, 0, 2)];
const healthy: Server = { zone: { 'n.a.test': right, 'n.b.test': otherHost } };
const silent: Server = { zone: { '*': 'silent' } };
const inFirstDomain = (response: Response, second = otherHost): Server => ({
  zone: { 'n.a.test': response, 'n.b.test': second },
});

/** The slowest come first. */
const cases: Readonly<Record<string, Case>> = {
  'the only server is silent': { servers: [silent], config: IMPATIENT, error: 'EAI_AGAIN' },
  'the only server takes 4 s': { servers: [{ ...healthy, delayMs: 4_000 }] },
  'the first server is silent': { servers: [silent, healthy] },
  'a slow server has the name, and the next denies it': { servers: [{ ...healthy, delayMs: 2_500 }, { zone: {} }] },
  'the first domain times out': { servers: [inFirstDomain('silent')], config: IMPATIENT, error: 'EAI_AGAIN' },
  'the first domain times out, and the plain name exists': {
    servers: [{ zone: { ...inFirstDomain('silent').zone, n: right } }],
    config: IMPATIENT,
  },
  'the plain name times out': {
    servers: [{ zone: { 'n.x': 'silent', 'n.x.b.test': right } }],
    name: 'n.x',
    config: IMPATIENT,
  },
  'one server fails the first domain, and the other is silent': {
    servers: [inFirstDomain('SERVFAIL', right), silent],
    config: IMPATIENT,
  },
  "the host's own domain is the default": { servers: [{ ...healthy, delayMs: 1_200 }], config: '' },
  'the first server fails after 400 ms': { servers: [{ zone: { '*': 'SERVFAIL' }, delayMs: 400 }, healthy] },
  'the first server refuses after 400 ms': { servers: [{ zone: { '*': 'REFUSED' }, delayMs: 400 }, healthy] },
  'the first server fails the first domain': { servers: [inFirstDomain('SERVFAIL'), healthy] },
  'only the third server works': { servers: [inFirstDomain('REFUSED'), inFirstDomain('NOTIMP'), healthy] },
  'the first server is down': { servers: ['down', healthy] },
  'all servers are down': { servers: ['down', 'down'], error: 'EAI_AGAIN' },
  'all servers fail': { servers: [{ zone: { '*': 'SERVFAIL' } }, { zone: { '*': 'REFUSED' } }], error: 'EAI_AGAIN' },
  'every server fails the first domain': { servers: [inFirstDomain('SERVFAIL', right)] },
  'every server refuses the first domain': { servers: [inFirstDomain('REFUSED')], error: 'EAI_AGAIN' },
  'the first domain has the name without an address': { servers: [inFirstDomain([], right)] },
  'the root is the first domain': {
    servers: [{ zone: { n: right, 'n.b.test': otherHost } }],
    config: 'search . b.test',
  },
  'the name does not exist': { servers: [{ zone: {} }], error: 'ENOTFOUND' },
};

export async function proveLookups(sandbox: Isolated): Promise<void> {
  await run(['ip', 'link', 'set', 'lo', 'up']);
  const comparisons = Object.entries(cases).map(async ([title, each], index) => {
    await sleep(index * START_INTERVAL_MS);
    const { own, system } = await lookUpBothWays(sandbox, each, index);
    print(`${title}: ${own}; getent: ${system || 'nothing'}`);
    const address = each.error ? '' : right[0]?.join('.');
    return system === address && own === (each.error ?? address) ? [] : [title];
  });
  assert.deepEqual((await Promise.all(comparisons)).flat(), []);
}

async function lookUpBothWays(
  { clone, directory }: Isolated,
  { servers, name = 'n', config = SEARCH }: Case,
  index: number,
): Promise<{ own: string; system: string }> {
  const addressOf = (position: number): string => `127.53.${index}.${position + 1}`;
  const running: NameServer[] = [];
  for (const [position, server] of servers.entries()) {
    if (server === 'down') continue;
    const { zone, delayMs } = server;
    running.push(await new NameServer((full) => zone[full] ?? zone['*'], delayMs).start(addressOf(position)));
  }
  const file = join(directory, `resolv-${index}.conf`);
  await writeFile(file, `${servers.map((_, position) => `nameserver ${addressOf(position)}\n`).join('')}${config}\n`);
  const setUp = 'mount --bind "$0" /etc/resolv.conf && hostname host.a.test && exec "$@"';
  const onHost = ['unshare', '--mount', '--uts', 'sh', '-c', setUp, file];
  const program = `
    const { lookUp } = await import('${pathToFileURL(`${clone}/packages/transport/dist/dns-lookup.js`)}');
    process.stdout.write(await lookUp('${name}', new AbortController().signal).then(String, ({ code }) => code));`;
  const [own, { stdout }] = await Promise.all([
    run([...onHost, process.execPath, '--input-type=module'], program),
    runProgram([...onHost, 'getent', 'ahosts', name]),
  ]);
  for (const server of running) server[Symbol.dispose]();
  return { own, system: [...new Set(stdout.match(/^\S+/gm))].join() };
}
