/** `proxy`: runs a Redis proxy until it is asked to stop. */
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { logLevels, splitHostPort } from '@holdfast/base';
import { problemOf, tokenNameOf } from '@holdfast/protocol';
import type { ProxyConfig } from '@holdfast/proxy';
import { type Command, Option } from 'commander';
import { DEFAULT_PORT, newCommand } from '../command.ts';
import { exitAfter } from '../exit-codes.ts';
import type { Io, LogLevel, StopReason } from '../io.ts';
import { nodeLogger } from '../node-log.ts';
import { withVariables } from '../option-variables.ts';
import {
  addressList,
  definedOf,
  durationOption,
  listenAddress,
  nodesOption,
  pathOption,
  sizeOption,
  usageError,
} from '../parse.ts';
import { clientCaOption, idleTimeoutOption, plaintextOption } from '../redis-listener-options.ts';
import { type SettingsFile, watchSettingsFile } from '../settings-file.ts';
import { readSecrets } from '../token-file.ts';
import { isProxyInImage } from '../unknown-variables.ts';
import { limitYoungGeneration, tuneV8 } from '../v8-tuning.ts';

const DEFAULT_NODE = `127.0.0.1:${DEFAULT_PORT}`;
const DEFAULT_REDIS = '127.0.0.1:6379';
const TOKEN_CHECK_MS = 2_000;
const TIMER_MS_MAX = 2 ** 31 - 1;
const TOKEN_HINT = 'create a token with: holdfast token create NAME --role app';
const LOOPBACK_HINT =
  'the proxy listens only on the loopback interface of its container or pod; for a published port or other containers, specify --redis [::]:6379, with TLS or --redis-plaintext';

interface ProxyOptions {
  readonly node?: readonly string[];
  readonly spread?: boolean;
  readonly redis?: string;
  readonly redisCert?: string;
  readonly redisKey?: string;
  readonly redisPlaintext?: true;
  readonly redisClientCa?: string;
  readonly redisIdleTimeout?: number;
  readonly redisCluster?: boolean;
  readonly redisClusterAdvertise?: string;
  readonly socketMode?: number;
  readonly localTokenFile?: string;
  readonly http?: string;
  readonly maxMemory?: number;
  readonly shutdownDelay?: number;
  readonly logLevel: LogLevel;
  readonly json?: true;
}

export function proxyCommand(io: Io): Command {
  return newCommand(io, 'proxy')
    .description(
      'Runs a Redis proxy until Ctrl-C. Run it beside the application, and point the Redis URL at it: connections then ' +
        "survive the failure of any node. It stores nothing, and each client's password is its token.",
    )
    .option(
      '--node <addr,...>',
      `nodes to connect to, as HOST:PORT; the others are discovered (default ${DEFAULT_NODE})`,
      nodesOption,
    )
    .option('--no-spread', 'try the nodes in the given order (default: pick one of the nearest at random)')
    .option(
      '--redis <address>',
      `listen address for Redis clients: HOST:PORT, or the path of a Unix socket (default ${DEFAULT_REDIS})`,
      (value) => (/^\.{0,2}\//.test(value) ? resolve(value.trimEnd()) : listenAddress('--redis')(value)),
    )
    .option('--redis-cert <file>', 'TLS certificate chain for the Redis listener (PEM)', pathOption('--redis-cert'))
    .option('--redis-key <file>', 'private key of that certificate (PEM)', pathOption('--redis-key'))
    .addOption(plaintextOption())
    .addOption(clientCaOption())
    .addOption(idleTimeoutOption())
    .option('--redis-cluster', 'answer as a Redis Cluster of one shard, for clients in cluster mode')
    .option(
      '--redis-cluster-advertise <host:port>',
      'address announced to those clients (default: the local address of their connection)',
      advertisedAddress,
    )
    .option('--socket-mode <mode>', 'permissions of the Unix socket, in octal (default 660)', socketMode)
    .option(
      '--local-token-file <file>',
      'file containing the token for clients on this host that send no password; reloaded when it changes',
      pathOption('--local-token-file'),
    )
    .option('--http <host:port>', 'listen address for probes and metrics (default: disabled)', listenAddress('--http'))
    .option(
      '--max-memory <size>',
      'memory limit of the proxy; 0 disables it (default 512MiB)',
      sizeOption('--max-memory'),
    )
    .option(
      '--shutdown-delay <duration>',
      'keep serving for this long after SIGTERM, for an application that stops at the same time (default 0s)',
      durationOption('--shutdown-delay', 0),
    )
    .addOption(
      new Option('--log-level <level>', 'minimum level of messages logged to stderr')
        .choices(logLevels)
        .default('warn'),
    )
    .option('--json', 'print events and logs as JSON lines')
    .addHelpText(
      'after',
      '\n' +
        'Every option can also be set by an environment variable, such as HOLDFAST_NODE for\n' +
        '--node. Flags take precedence. The proxy never reads HOLDFAST_TOKEN_FILE.\n' +
        'With systemd socket activation, it uses the inherited listener.',
    )
    .action(withVariables(io, (options: ProxyOptions, ignored, file) => runProxy(io, options, ignored, file)));
}

async function runProxy(
  io: Io,
  options: ProxyOptions,
  ignoredVariables: readonly string[],
  settingsFile: SettingsFile | undefined,
): Promise<void> {
  const stopRequested = new Promise<StopReason>((resolve) => io.onStop(resolve));
  const nodes = addressList('--node', options.node?.join() ?? DEFAULT_NODE);
  const log = nodeLogger(io, options.logLevel, options.json === true);
  for (const problem of ignoredVariables) log('warn', problem);
  const { redis: listen = DEFAULT_REDIS, redisCert: certificateFile, redisKey: keyFile, localTokenFile } = options;
  const { redisClientCa: clientCaFile, redisIdleTimeout: idleTimeoutMs, redisPlaintext: plaintext } = options;
  const fd = inheritedDescriptor(io.env);
  if (options.socketMode !== undefined && fd !== undefined)
    throw usageError(
      '--socket-mode does not apply to an inherited listener',
      'omit it, and set SocketMode= in the socket unit',
    );
  if (options.socketMode !== undefined && !listen.startsWith('/'))
    throw usageError('--socket-mode applies only to a Unix socket', 'omit it, or specify --redis PATH');
  if (options.redisClusterAdvertise !== undefined && options.redisCluster !== true)
    throw usageError('--redis-cluster-advertise applies only in cluster mode', 'omit it, or add --redis-cluster');
  const localToken = localTokenFile === undefined ? undefined : await followLocalToken(localTokenFile, log);
  const fileProblems = settingsFile && watchSettingsFile(settingsFile);
  const { startProxy } = await import('@holdfast/proxy');
  tuneV8();
  limitYoungGeneration();
  const proxy = await startProxy({
    nodes,
    spread: options.spread,
    clusterMode: options.redisCluster === true ? { advertise: options.redisClusterAdvertise } : undefined,
    log,
    ...localToken,
    ignoredSettings: () => [...ignoredVariables, ...(fileProblems?.() ?? [])],
    redis: { listen, ...definedOf({ certificateFile, keyFile, clientCaFile, idleTimeoutMs, plaintext }) },
    inherited: fd === undefined ? undefined : { fd, expected: options.redis },
    socketMode: options.socketMode,
    http: options.http,
    memoryBytesMax: options.maxMemory,
  });
  const { redis, http } = proxy;
  if (options.redis === undefined && fd === undefined && isProxyInImage(io.env)) {
    // The default suits a sidecar, so this is no warning. It is shown at the default level all the same.
    const level = options.logLevel === 'warn' ? 'info' : options.logLevel;
    nodeLogger(io, level, options.json === true)('info', LOOPBACK_HINT);
  }
  if (options.json === true) io.stdout.write(`${JSON.stringify({ event: 'ready', redis, http, nodes })}\n`);
  else io.stdout.write(`ready proxy ${redis} nodes ${nodes.join(',')}${http === undefined ? '' : ` http ${http}`}\n`);
  const reason = await stopRequested;
  if (reason === 'SIGTERM' && options.shutdownDelay) {
    log('info', 'the proxy stops after its shutdown delay', { delayMs: options.shutdownDelay });
    await sleep(Math.min(options.shutdownDelay, TIMER_MS_MAX));
  }
  await proxy.stop();
  exitAfter(reason);
}

/** Returns the listener passed by socket activation (sd_listen_fds(3)), if `LISTEN_PID` names this process. */
function inheritedDescriptor(env: Io['env']): number | undefined {
  const { LISTEN_PID: pid, LISTEN_FDS: count = '0' } = env;
  // A container engine names the image's init process, which passes its descriptors on.
  const isOwn = pid === String(process.pid) || (pid === String(process.ppid) && isProxyInImage(env));
  if (!isOwn || count === '0') return undefined;
  if (count === '1') return 3;
  throw usageError(
    `the proxy takes one listener, but LISTEN_FDS is ${count}`,
    'keep one ListenStream= in the socket unit',
  );
}

function advertisedAddress(value: string): string {
  const { host, port } = splitHostPort(listenAddress('--redis-cluster-advertise')(value));
  if (port !== 0 && !/^[0.:]+$/.test(host)) return value;
  throw usageError(
    `--redis-cluster-advertise ${value} is not an address to which clients can connect`,
    'specify the host and port that the clients are configured with',
  );
}

function socketMode(value: string): number {
  if (/^0?[0-7]{3}$/.test(value)) return Number.parseInt(value, 8);
  throw usageError(`--socket-mode ${value} is not valid`, 'use three octal digits, such as 660');
}

/** Reloads the token file periodically, and keeps the last valid token if a reload fails. */
async function followLocalToken(
  path: string,
  log: ProxyConfig['log'],
): Promise<Pick<ProxyConfig, 'localToken' | 'localTokenProblem'>> {
  let token = await readLocalToken(path, (warning) => log('warn', warning));
  let reported: string | undefined;
  const reload = async (): Promise<void> => {
    try {
      token = await readLocalToken(path, () => {});
      reported = undefined;
    } catch (error) {
      if (problemOf(error) !== reported) log('warn', `keeping the previous local token: ${problemOf(error)}`);
      reported = problemOf(error);
    }
    setTimeout(reload, TOKEN_CHECK_MS).unref();
  };
  setTimeout(reload, TOKEN_CHECK_MS).unref();
  return { localToken: () => token, localTokenProblem: () => reported };
}

async function readLocalToken(path: string, warn: (warning: string) => void): Promise<Uint8Array> {
  const [token] = await readSecrets(path, warn, TOKEN_HINT);
  if (tokenNameOf(token) !== null) return token;
  throw usageError(`${path} contains no token; a root secret would give every local program all rights`, TOKEN_HINT);
}
