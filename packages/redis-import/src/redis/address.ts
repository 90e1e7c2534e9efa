/** Reads the URLs of redis-py, ioredis, node-redis, Predis, Lettuce, Symfony and Celery. No error repeats a password. */
import { invalid } from '@holdfast/protocol';

export interface RedisAddress {
  readonly host: string;
  readonly port: number;
  /** A Unix socket path, which replaces the host and port. */
  readonly path?: string;
  /** For a discovered node of a Redis Cluster, the host in the URL. The node's certificate may name that host instead. */
  readonly clusterHost?: string;
  readonly isEncrypted: boolean;
  /** If `password` is undefined, this may be the password: redis-cli and Lettuce read `redis://PASSWORD@HOST`. */
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** Undefined: all databases. */
  readonly database: number | undefined;
}

type Setting = 'user' | 'password' | 'database' | 'TLS';

const DEFAULT_PORT = 6_379;
const EXAMPLE =
  'write it as redis://HOST:PORT, redis://:PASSWORD@HOST:PORT/DATABASE, rediss://… or unix:///PATH?db=DATABASE';
const plainScheme = /^(redis|valkey|tcp):$/;
const tlsScheme = /^((redis|valkey)(s|\+ssl|\+tls)|tls):$/;
/** The part of a socket's URL before its path. */
const socketPrefix = /^(?:unix|(?:redis|valkey)(?:\+unix|[+-]socket)):(?:\/\/([^/]*@)?)?(?=\/[^/?])/i;

const parameters: Readonly<Record<Setting, readonly string[]>> = {
  user: ['username', 'user', 'auth[user]'],
  password: ['password', 'auth', 'auth[pass]'],
  database: ['db', 'database', 'dbindex', 'virtual_host'],
  TLS: ['ssl', 'tls'],
};

/** What to do about other parameters that clients read. */
const parameterHints: readonly [name: RegExp, hint: string][] = [
  [/^(ssl|tls|verify)/i, 'remove it, and pass certificates with --redis-ca, --redis-cert and --redis-key'],
  [/prefix|namespace/i, 'remove it, and select keys with --prefix'],
  [/sentinel/i, 'use the URL of the primary'],
  [
    /time_?out|retr[iy]|interval|pool|connect|persistent|cluster|family|protocol|client_?name|decode|encoding/i,
    "remove it; it only configures the application's client",
  ],
];

/** @throws {RequestError} VALIDATION */
export function parseRedisUrl(text: string): RedisAddress {
  // With an unencoded /, ? or # in the password, the rest of the password is read as other parts of the URL.
  const refusal = (problem: string, hint = EXAMPLE): Error =>
    /:\/\/.*[/?#].*@/.test(text)
      ? invalid(
          'the password in the Redis URL is not percent-encoded',
          'write / as %2F, ? as %3F, # as %23 and @ as %40',
        )
      : invalid(problem, hint);
  if (/^[\w+-]*sentinel:/i.test(text)) throw invalid('a Sentinel holds no keys', 'use the URL of the primary');
  const isSocket = socketPrefix.test(text);
  const url = URL.parse(text.replace(socketPrefix, 'redis://$1localhost'));
  const isTlsScheme = tlsScheme.test(url?.protocol ?? '');
  if (url === null || !(isTlsScheme || plainScheme.test(url.protocol)) || !/^[^,]+$/.test(url.hostname))
    throw refusal('invalid Redis URL');
  if (text.includes('#')) throw refusal('the Redis URL contains a #', 'write # as %23, or remove what follows it');

  const given: Record<Setting, string> = {
    user: decode(url.username),
    password: decode(url.password),
    database: isSocket ? '' : url.pathname.replace(/^\/|\/$/g, ''),
    TLS: isTlsScheme ? 'true' : '',
  };
  let followsPassword = false;
  for (const [name, value] of url.searchParams) {
    const setting = (Object.keys(parameters) as Setting[]).find((each) => parameters[each].includes(name));
    if (setting === undefined) {
      const hint = parameterHints.find(([pattern]) => pattern.test(name))?.[1];
      // After an unencoded &, the rest of a password looks like the name of a parameter.
      throw hint === undefined && followsPassword
        ? refusal('the parameter after the password in the Redis URL is not supported', 'remove it, or write & as %26')
        : refusal(`the parameter ${name} of the Redis URL is not supported`, hint ?? `remove it, or ${EXAMPLE}`);
    }
    const meaning = setting === 'TLS' ? String(!/^(false|0|no|off)$/i.test(value)) : value;
    if (meaning !== '' && given[setting] !== '' && given[setting] !== meaning)
      throw refusal(`the parameter ${name} contradicts the rest of the Redis URL`, `give the ${setting} setting once`);
    given[setting] ||= meaning;
    followsPassword ||= setting === 'password';
  }
  if (!/^\d{0,5}$/.test(given.database)) throw refusal('the database in the Redis URL must be a number');
  if (isSocket && given.TLS === 'true') throw refusal('a Unix socket has no TLS', 'remove the parameter ssl or tls');
  return {
    host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
    port: url.port === '' ? DEFAULT_PORT : Number(url.port),
    ...(isSocket && { path: decode(url.pathname) }),
    isEncrypted: given.TLS === 'true',
    user: given.user || undefined,
    password: given.password || undefined,
    database: given.database === '' ? undefined : Number(given.database),
  };
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw invalid('a % in the Redis URL is not followed by two hexadecimal digits', 'write % itself as %25');
  }
}
