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
import { hostname } from 'node:os';
import { type Family, routableFamilies } from './families.ts';
import { type SearchPlan, searchPlan, wordsOf } from './resolv-conf.ts';
import { clearTimeout, monotonicMs, setTimeout } from './timers.ts';

/** The timeout per name server on the first attempt (`searchQuickly`), so that a dead server or lost packet costs little. */
const QUICK_TIMEOUT_MS = 1_000;
/**
 * After a conclusive A or AAAA response, how long to wait for the other. Some name servers never answer one of the two
 * types.
 */
const OTHER_FAMILY_MS = 100;
/**
 * If the DNS search fails in less than this time, `getaddrinfo` is tried too. It is skipped after a slower failure,
 * because it would wait just as long for the same name servers.
 */
const PROMPT_RESPONSE_MS = 1_000;

interface Query {
  readonly name: string;
  readonly server: string;
  readonly timeoutMs: number;
}

/** The system facilities that a lookup uses. */
export interface NameSources {
  /** The text of a configuration file, or undefined if the file cannot be read. */
  readonly read: (path: '/etc/hosts' | '/etc/resolv.conf') => string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly hostname: () => string;
  readonly families: () => readonly Family[];
  /** Sends one DNS query. On failure, the error's `code` is one of the error codes of `node:dns`. */
  readonly query: (query: Query, family: Family, signal: AbortSignal) => Promise<readonly string[]>;
  /** `getaddrinfo`, which also knows sources such as mDNS. */
  readonly system: (name: string) => Promise<readonly string[]>;
}

const systemSources: NameSources = {
  read(path) {
    try {
      // Only on Linux do these files determine name resolution. Read synchronously, because an asynchronous read could
      // wait behind disk I/O in the thread pool.
      return process.platform === 'linux' ? readFileSync(path, 'latin1') : undefined;
    } catch {
      return undefined;
    }
  },
  env: process.env,
  hostname,
  families: routableFamilies,
  query({ name, server, timeoutMs }, family, signal) {
    // Each query has its own resolver, so that it can be cancelled alone. The resolver gets a single server, because it
    // would not try the next one after a SERVFAIL.
    const resolver = new dns.promises.Resolver({ timeout: timeoutMs, tries: 1 });
    // `setServers` would drop the `%interface` of a link-local address, so keep the system's server list in that case.
    if (!server.includes('%')) resolver.setServers([server]);
    const cancel = (): void => resolver.cancel();
    signal.addEventListener('abort', cancel);
    const response = family === 4 ? resolver.resolve4(name) : resolver.resolve6(name);
    return response.finally(() => signal.removeEventListener('abort', cancel));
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
 * @throws an error with the code `ENOTFOUND` if the name does not exist, or `EAI_AGAIN` if no name server gave a
 *   definite answer
 */
export async function lookUp(name: string, signal: AbortSignal, sources = systemSources): Promise<readonly string[]> {
  const config = sources.read('/etc/resolv.conf');
  // Use `getaddrinfo` if there is no resolv.conf, or for numeric forms such as `127.1`, which it parses as addresses.
  if (config === undefined || /^[\d.]+$/.test(name)) return sources.system(name);
  const families = sources.families();
  const listed = inHostsFile(name, sources.read('/etc/hosts') ?? '');
  if (listed.length > 0) return preferring(families, listed);
  if (/^localhost\.?$/i.test(name)) return ['127.0.0.1', '::1'];

  const startedAtMs = monotonicMs();
  const plan = searchPlan(name, config, sources.env, sources.hostname());
  const send: Send = (query) => queryBoth(query, families, signal, sources);
  const outcome = (await searchQuickly(plan, send)) ?? (await search(name, plan, send));
  if (typeof outcome !== 'string') return preferring(families, outcome);
  const isPrompt = outcome !== 'timeout' && monotonicMs() - startedAtMs < PROMPT_RESPONSE_MS;
  const others = isPrompt ? await sources.system(name).catch(() => []) : [];
  if (others.length > 0) return preferring(families, others);
  const code = outcome === 'absent' ? 'ENOTFOUND' : 'EAI_AGAIN';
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

/** Why a query returned no address. `absent` means that the name has none; the others are server or network failures. */
type Miss = 'absent' | 'failed' | 'refused' | 'timeout' | 'unreachable';
type Outcome = readonly string[] | Miss;
type Send = (query: Query) => Promise<Outcome>;

/** Classifies DNS error codes. Any code not listed, such as SERVFAIL, counts as `failed`. */
const missByCode: Readonly<Record<string, Miss>> = {
  [dns.NOTFOUND]: 'absent',
  [dns.NODATA]: 'absent',
  [dns.REFUSED]: 'refused',
  [dns.NOTIMP]: 'refused',
  [dns.TIMEOUT]: 'timeout',
  [dns.CANCELLED]: 'timeout',
  [dns.CONNREFUSED]: 'unreachable',
};

/** Searches once with a short timeout. @returns undefined if a longer timeout or a retry might still find the name */
async function searchQuickly({ candidates, servers }: SearchPlan, send: Send): Promise<Outcome | undefined> {
  let hasTimedOut = false;
  for (const name of candidates) {
    const outcome = await queryInTurn(servers, async (server) => {
      const response = await send({ name, server, timeoutMs: QUICK_TIMEOUT_MS });
      hasTimedOut ||= response === 'timeout';
      return response;
    });
    if (outcome !== 'absent') return typeof outcome === 'string' ? undefined : outcome;
  }
  return hasTimedOut ? undefined : 'absent';
}

/** Tries each candidate name as glibc does, with the timeout and number of attempts from resolv.conf. */
async function search(plainName: string, plan: SearchPlan, send: Send): Promise<Outcome> {
  const { candidates, servers, attempts, timeoutMs } = plan;
  const turns = Array.from({ length: attempts }, () => servers).flat();
  let miss: Miss = 'absent';
  let skipsDomains = false;
  for (const name of candidates) {
    if (skipsDomains && name !== plainName) continue;
    const outcome = await queryInTurn(turns, (server) => send({ name, server, timeoutMs }));
    if (typeof outcome !== 'string') return outcome;
    if (outcome === 'absent') continue;
    miss = outcome;
    // If the servers time out, refuse or are unreachable for one search domain, skip the later ones. The name may exist
    // in this domain, and belong to a different host in a later one.
    skipsDomains ||= name !== plainName && outcome !== 'failed';
  }
  return miss;
}

/** Tries each server until one knows whether the name exists. Otherwise returns the last responding server's error. */
async function queryInTurn(servers: readonly string[], query: (server: string) => Promise<Outcome>): Promise<Outcome> {
  let miss: Miss = 'unreachable';
  for (const server of servers) {
    const outcome = await query(server);
    if (typeof outcome !== 'string' || outcome === 'absent') return outcome;
    if (miss === 'unreachable' || outcome === 'failed' || outcome === 'refused') miss = outcome;
  }
  return miss;
}

async function queryBoth(
  query: Query,
  usable: readonly Family[],
  signal: AbortSignal,
  sources: NameSources,
): Promise<Outcome> {
  signal.throwIfAborted();
  const addresses: string[] = [];
  const misses: Miss[] = [];
  const enough = new AbortController();
  const stop = (): void => enough.abort();
  // Use a separate timer, because the resolver's own timeout fires up to a second late.
  const timers = [setTimeout(stop, query.timeoutMs)];
  signal.addEventListener('abort', stop);
  // If this machine has only IPv4 or only IPv6, any answer for that family is conclusive, even a negative one. Errors
  // for the other family are ignored.
  const onlyFamily = usable.length === 1 ? usable[0] : undefined;
  const queries = ([4, 6] as const).map(async (family) => {
    try {
      addresses.push(...(await sources.query(query, family, enough.signal)));
    } catch (error) {
      if (family === (onlyFamily ?? family)) misses.push(missByCode[Object(error).code] ?? 'failed');
    }
    if (onlyFamily ? family === onlyFamily : addresses.length > 0) timers.push(setTimeout(stop, OTHER_FAMILY_MS));
  });
  await Promise.all(queries);
  for (const timer of timers) clearTimeout(timer);
  signal.removeEventListener('abort', stop);
  signal.throwIfAborted();
  const failure = misses.find((miss) => miss !== 'absent');
  if (addresses.length > 0 && !(onlyFamily && failure)) return addresses;
  if (failure === undefined) return 'absent';
  // If one of the A and AAAA queries found nothing and the other failed, return `failed`, so that `search` tries the
  // next domain. A server that mishandles one query type must not end the search.
  return misses.includes('absent') ? 'failed' : failure;
}

/** Keeps only loopback addresses and those in `families`, unless none would be left. IPv4 comes first. */
function preferring(families: readonly Family[], addresses: readonly string[]): readonly string[] {
  const all = [...new Set(addresses)].sort((left, right) => isIP(left) - isIP(right));
  const usable = all.filter((address) => /^(127\.|::1$)/.test(address) || families.includes(isIP(address) as Family));
  return usable.length > 0 ? usable : all;
}
