/** The settings that users are given. The runner changes only their addresses and tokens. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** For each route, what listens on 127.0.0.1:6379, and the label of the workarounds that the application uses. */
export const routes = {
  proxy: { front: 'proxy' },
  /** The proxy in cluster mode, with the libraries' cluster clients. */
  cluster: { front: 'cluster' },
  haproxy: { front: 'haproxy', label: 'HAProxy' },
  sentinel: { front: 'haproxy', label: 'Sentinel' },
  /** HAProxy without workarounds. The runner reports this route for comparison, and does not judge it. */
  defaults: { front: 'haproxy' },
} as const;
export type Route = keyof typeof routes;

export const isProxied = (route: Route): boolean => routes[route].front !== 'haproxy';

/** Placeholders such as `n1` and `TOKEN`, with their values. */
export type Replacements = Readonly<Record<string, string>>;

interface Block {
  readonly name: string;
  readonly code: string;
  /** The last bold text before the block that begins a line, such as `HAProxy and Sentinel.` */
  readonly label: string;
}

export const readFromClone = (path: string): string =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

export function replaced(text: string, replacements: Replacements): string {
  return Object.entries(replacements).reduce((result, [from, to]) => result.replaceAll(from, to), text);
}

/** Points a recipe at the proxy on another loopback address, also if it relies on its library's default host. */
export function movedTo(host: string): Replacements {
  return {
    '127.0.0.1': host,
    'createClient({ ': `createClient({ socket: { host: '${host}' }, `,
    'new Redis({ ': `new Redis({ host: '${host}', `,
    'spring.data.redis.password': `spring.data.redis.host=${host}\nspring.data.redis.password`,
  };
}

/** A tested block has its name after the language in its opening line. */
function blocksOf(path: string): Block[] {
  const page = readFromClone(path);
  return [...page.matchAll(/^```\w+ (\S+)\n(.*?)^```/gms)].map(({ 1: name = '', 2: code = '', index }) => {
    const labels = page.slice(0, index).match(/^\*\*.*?\*\*/gm);
    return { name, code, label: labels?.at(-1) ?? '' };
  });
}

const frameworks = 'docs/using/frameworks';
export const frameworkPages = readdirSync(new URL(`../../../${frameworks}`, import.meta.url)).map(
  (file) => `${frameworks}/${file}`,
);
const packagePages = frameworkPages
  .map((page) => page.replace(frameworks, 'docs/reference/packages'))
  .filter((page) => existsSync(new URL(`../../../${page}`, import.meta.url)));
const plain = [...frameworkPages, ...packagePages].flatMap(blocksOf);
const workarounds = blocksOf('docs/reference/redis-routes.md');
const clusterMode = blocksOf('docs/reference/cluster-clients.md');

export const blockNames: ReadonlySet<string> = new Set(
  [...plain, ...workarounds, ...clusterMode].map(({ name }) => name),
);

/** The code blocks with these names, joined. The route's own blocks replace the plain blocks of the same name. */
export function recipe(names: readonly string[], route: Route): string {
  const { label }: { readonly front: string; readonly label?: string } = routes[route];
  const own = route === 'cluster' ? clusterMode : workarounds.filter((block) => label && block.label.includes(label));
  const blocks = names.flatMap((name) => {
    const isNamed = (block: Block): boolean => block.name === name;
    assert.ok(blockNames.has(name), `no page has a block named ${name}`);
    const replacing = own.filter(isNamed);
    return replacing.length > 0 ? replacing : plain.filter(isNamed);
  });
  return blocks.map(({ code }) => code).join('\n');
}
