/**
 * Looks up one host name, as the C library does: in the hosts file, then in DNS with the search domains.
 *
 * `getaddrinfo` is avoided where it could wait for a name server. Node.js runs only two such calls at a time, on the
 * threads that also serve the disk. They cannot be cancelled, and a process cannot exit until they return. The DNS
 * client of Node.js runs on the event loop instead, and has none of these problems.
 */
import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { type Family, routableFamilies } from './families.ts';
import { clearTimeout, monotonicMs, setTimeout } from './timers.ts';

/** The timeout doubles with each try, so a silent name server is given up after about seven seconds. */
const resolverOptions = { timeout: 1_000, tries: 3 };
/** Some name servers never answer queries for one address family. The other family's answer waits this long. */
const otherFamilyMs = 100;
/** If DNS took longer to find nothing, `getaddrinfo` would wait as long again, so it is not called. */
const promptAnswerMs = 1_000;

/** What a lookup uses of its machine. */
export interface NameSources {
  /** The text of a configuration file, or undefined if the file cannot be read. */
  readonly read: (path: '/etc/hosts' | '/etc/resolv.conf') => string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly families: () => readonly Family[];
  /** Sends one DNS query. It fails with a `code` of `node:dns`. */
  readonly query: (name: string, family: Family, signal: AbortSignal) => Promise<readonly string[]>;
  /** `getaddrinfo`, which also knows sources such as mDNS. */
  readonly system: (name: string) => Promise<readonly string[]>;
}

const systemSources: NameSources = {
  read(path) {
    try {
      // On other systems, these files do not describe how names are resolved. An asynchronous read would queue behind the disk.
      return process.platform === 'linux' ? readFileSync(path, 'latin1') : undefined;
    } catch {
      return undefined;
    }
  },
  env: process.env,
  families: routableFamilies,
  query(name, family, signal) {
    // A new resolver reads the current list of name servers, and can be cancelled without affecting other queries.
    const resolver = new dns.promises.Resolver(resolverOptions);
    const cancel = (): void => resolver.cancel();
    signal.addEventListener('abort', cancel);
    const answer = family === 4 ? resolver.resolve4(name) : resolver.resolve6(name);
    return answer.finally(() => signal.removeEventListener('abort', cancel));
  },
  system: (name) =>
    new Promise((resolve, reject) => {
      dns.lookup(name, { all: true }, (error, found) =>
        error ? reject(error) : resolve(found.map(({ address }) => address)),
      );
    }),
};

/**
 * @returns at least one IP address
 * @throws an error with the code `ENOTFOUND` if the name does not exist, or `EAI_AGAIN` if that is not known
 */
export async function lookUp(name: string, signal: AbortSignal, sources = systemSources): Promise<readonly string[]> {
  const config = sources.read('/etc/resolv.conf');
  // The C library takes short forms such as `127.1` for addresses.
  if (config === undefined || /^[\d.]+$/.test(name)) return sources.system(name);
  const families = sources.families();
  const listed = inHostsFile(name, sources.read('/etc/hosts') ?? '');
  if (listed.length > 0) return preferring(families, listed);
  if (/^localhost\.?$/i.test(name)) return ['127.0.0.1', '::1'];

  const startedAtMs = monotonicMs();
  let code: 'ENOTFOUND' | 'EAI_AGAIN' = 'ENOTFOUND';
  let hasTimedOut = false;
  for (const candidate of candidatesOf(name, config, sources.env)) {
    // A later search domain might hold another host of the same name.
    if (hasTimedOut && candidate !== name) continue;
    signal.throwIfAborted();
    const { addresses, errors } = await queryBoth(candidate, families, signal, sources);
    if (addresses.length > 0) return preferring(families, addresses);
    if (errors.some((error) => error !== dns.NOTFOUND && error !== dns.NODATA)) code = 'EAI_AGAIN';
    hasTimedOut ||= errors.includes(dns.TIMEOUT);
  }
  signal.throwIfAborted();
  const isPrompt = !hasTimedOut && monotonicMs() - startedAtMs < promptAnswerMs;
  const others = isPrompt ? await sources.system(name).catch(() => []) : [];
  if (others.length > 0) return preferring(families, others);
  throw Object.assign(new Error(`cannot resolve ${name}: ${code}`), { code });
}

function inHostsFile(name: string, text: string): readonly string[] {
  const wanted = name.toLowerCase();
  return text
    .toLowerCase()
    .split('\n')
    .filter((line) => line.includes(wanted))
    .flatMap((line) => {
      const [address = '', ...names] = wordsOf(line.replace(/#.*/, ''));
      return isIP(address) !== 0 && names.includes(wanted) ? [address] : [];
    });
}

/** The full names to query, in the order that resolv.conf(5) specifies. */
function candidatesOf(name: string, config: string, env: NameSources['env']): readonly string[] {
  if (name.endsWith('.')) return [name];
  const valuesOf = (keyword: RegExp): string[] => [...config.matchAll(keyword)].map(([, value = '']) => value);
  const domains = wordsOf(env.LOCALDOMAIN ?? valuesOf(/^(?:search|domain)[ \t]+([^#;\n]*)/gm).at(-1) ?? '');
  const options = [...valuesOf(/^options[ \t]+(.*)/gm), env.RES_OPTIONS ?? ''].join(' ');
  const ndots = Number([...options.matchAll(/\bndots:(\d+)/g)].at(-1)?.[1] ?? 1);
  const searched = domains.filter((domain) => domain !== '.').map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...searched] : [...searched, name];
}

interface Answers {
  readonly addresses: string[];
  readonly errors: unknown[];
}

async function queryBoth(
  name: string,
  usable: readonly Family[],
  signal: AbortSignal,
  { query }: NameSources,
): Promise<Answers> {
  const answers: Answers = { addresses: [], errors: [] };
  const enough = new AbortController();
  const stop = (): void => enough.abort();
  let timer: NodeJS.Timeout | undefined;
  signal.addEventListener('abort', stop);
  const queries = ([4, 6] as const).map(async (family) => {
    let found: readonly string[] = [];
    try {
      found = await query(name, family, enough.signal);
    } catch (error) {
      if (!enough.signal.aborted) answers.errors.push(Object(error).code);
    }
    answers.addresses.push(...found);
    // On a machine with one family, any answer for that family decides, even that the name does not exist.
    const isEnough = usable.length === 1 ? usable.includes(family) : found.length > 0;
    if (isEnough) timer ??= setTimeout(stop, otherFamilyMs);
  });
  await Promise.all(queries);
  clearTimeout(timer);
  signal.removeEventListener('abort', stop);
  return answers;
}

/** Drops the addresses that this machine has no route to, unless none would be left. IPv4 comes first. */
function preferring(families: readonly Family[], addresses: readonly string[]): readonly string[] {
  const all = [...new Set(addresses)].sort((left, right) => isIP(left) - isIP(right));
  const usable = all.filter((address) => /^(127\.|::1$)/.test(address) || families.includes(isIP(address) as Family));
  return usable.length > 0 ? usable : all;
}

function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}
