/** Shared by all commands: strict parsing, and the options for connecting to a cluster. */
import {
  type Answers,
  type ClientCommand,
  checkCommand,
  checkReason,
  escapeReason,
  limits,
  type Request,
} from '@holdfast/protocol';
import { Command, Option } from 'commander';
import { ExitWith, exitCodes } from './exit-codes.ts';
import { printable } from './format.ts';
import type { Io, SessionClient } from './io.ts';
import { deferJsonWarnings } from './json-stderr.ts';
import { Output } from './output.ts';
import { packageTokenFile } from './package-secret.ts';
import { addressList, durationOption, isAddressList, pathOption, usageError } from './parse.ts';
import { readSecrets, withLikelyCause } from './token-file.ts';
import { VERSION } from './version.ts';

export const DEFAULT_PORT = 7_400;
const DEFAULT_NODE = `127.0.0.1:${DEFAULT_PORT}`;
/**
 * These commands delete something or take a member out of service. A script may override `--node` by repeating it, so
 * they use only the last one. Otherwise they could reach a node or cluster that the script meant to avoid.
 */
const destructiveCommands = [
  'delete',
  'take',
  'txn',
  'restore',
  'import',
  'export',
  'remove',
  'replace',
  'revoke',
  'drain',
];

/** Creates a subcommand. It accepts `--version` but not `-V`, because a session ID may begin with `-V`. */
export function newCommand(io: Io, name: string): Command {
  return baseCommand(io, name)
    .addOption(new Option('--version').hideHelp())
    .on('option:version', () => {
      io.stdout.write(`${VERSION}\n`);
      throw new ExitWith(exitCodes.ok);
    });
}

/** A command that throws instead of ending the process, and leaves reporting errors to the caller. */
export function baseCommand(io: Io, name: string): Command {
  return (
    new Command(name)
      .exitOverride()
      // Options belong to the command that they follow, so an ID such as -V5nanoid is not read as the program's -V.
      .enablePositionalOptions()
      .configureOutput({
        writeOut: (text) => io.stdout.write(text),
        // Silence Commander's error output. Its exception is reported instead, so that each error appears once.
        writeErr: () => undefined,
        getOutHasColors: () => false,
        getErrHasColors: () => false,
      })
      .helpOption('-h, --help', 'show this help')
  );
}

export interface ClusterOptions {
  readonly node?: string | readonly string[];
  readonly json?: true;
  readonly timeout: number;
  readonly tokenFile?: string;
  /** Set by `audited`. */
  readonly isAudited?: true;
}

/** Asks the nodes to log the command's deletions, which they could otherwise not tell from an application's. */
export function audited<Options extends ClusterOptions>(options: Options): Options {
  return { ...options, isAudited: true };
}

/** A command tries its nodes in order, so a `--node` that was meant to override another must come first. */
function lastNodesFirst(value: string, before: readonly string[] = []): string[] {
  return [value, ...before.filter(isAddressList)];
}

export function clusterCommand(io: Io, name: string): Command {
  const node = new Option(
    '--node <addr,...>',
    `nodes to connect to, as HOST:PORT (or HOLDFAST_NODE; default ${DEFAULT_NODE})`,
  );
  return newCommand(io, name)
    .addOption(destructiveCommands.includes(name) ? node : node.argParser(lastNodesFirst))
    .option('--json', 'print the result as JSON')
    .addOption(
      new Option('--timeout <duration>', 'request timeout')
        .argParser(durationOption('--timeout', 1))
        .default(5_000, '5s'),
    )
    .option(
      '--token-file <file>',
      'file containing a token or the root secret (or HOLDFAST_TOKEN_FILE)',
      pathOption('--token-file'),
    );
}

/** Returns a function that prints warnings. It is silent with `--json`, which reserves stderr for a JSON error. */
export function warningsOf(io: Io, { json }: { readonly json?: true }): (warning: string) => void {
  return (warning) => {
    if (json !== true) io.stderr.write(`warning: ${printable(warning)}\n`);
  };
}

/** With `--json`, the warnings join the document on stderr. */
export function warnAfterResult(io: Io, { json }: ClusterOptions, warnings: readonly string[]): void {
  if (json) deferJsonWarnings(io, warnings);
  else for (const warning of warnings) warningsOf(io, {})(warning);
}

/** @param connectTo opens another client with the same credentials, which the action must close */
export type ClientAction = (
  client: SessionClient,
  output: Output,
  connectTo: (address: string, timeoutMs: number) => Promise<SessionClient>,
) => Promise<void>;

/**
 * Runs `action` with a client for the cluster that the options and the environment name. The client connects on its
 * first request. Without a token file, `packageTokenFile` may connect earlier, to check whether a node installed from
 * the Linux package requires a token.
 */
export async function withClient(io: Io, options: ClusterOptions, action: ClientAction): Promise<void> {
  const nodes = nodesOf(io, options);
  const tokenFile = options.tokenFile ?? tokenFileOf(io.env) ?? (await packageTokenFile(io, nodes, options.timeout));
  const secrets = tokenFile === undefined ? undefined : await readSecrets(tokenFile, warningsOf(io, options));
  const token = secrets && (() => secrets);
  const client = await io.connect({
    nodes,
    timeoutMs: options.timeout,
    token,
    ...(options.isAudited && { tool: 'cli' }),
  });
  const connectTo = (address: string, timeoutMs: number) => io.connect({ nodes: [address], timeoutMs, token });
  try {
    await action(client, new Output(io, options.json === true, client), connectTo);
  } catch (error) {
    // With --json, no warning has named it.
    throw options.json && tokenFile && secrets ? withLikelyCause(error, tokenFile, secrets) : error;
  } finally {
    await client.close();
  }
}

export function nodesOf({ env }: Io, { node }: ClusterOptions): readonly string[] {
  return node === undefined
    ? addressList('HOLDFAST_NODE', env.HOLDFAST_NODE || DEFAULT_NODE)
    : addressList('--node', [node].flat().join());
}

function tokenFileOf({ HOLDFAST_TOKEN_FILE: path }: Io['env']): string | undefined {
  return path ? pathOption('HOLDFAST_TOKEN_FILE')(path) : undefined;
}

export interface WriteOptions extends ClusterOptions {
  readonly requestId?: string;
  readonly reason?: string;
}

export function writeCommand(io: Io, name: string): Command {
  return clusterCommand(io, name).option(
    '--request-id <id>',
    'retry an earlier request without applying it twice',
    requestId,
  );
}

/** A write that can end sessions. */
export function deletingCommand(io: Io, name: string): Command {
  return writeCommand(io, name).option(
    '--reason <text>',
    `why, for the history and the events; at most ${limits.reasonBytesMax} bytes`,
    (value) => {
      if (value === '') throw usageError('--reason is empty', 'omit it, or check for an unset shell variable');
      checkReason(value);
      return escapeReason(value);
    },
  );
}

/** Validates a write before connecting, sends it, and prints the response. */
export function sendWrite<O extends ClientCommand['type']>(
  io: Io,
  options: WriteOptions,
  command: Extract<Request, { type: O }> & ClientCommand,
  print: (output: Output, response: Answers[O], client: SessionClient) => void,
): Promise<void> {
  checkCommand(command);
  return withClient(io, options, async (client, output) => {
    print(output, await client.execute<O>(command, writeOptions(options)), client);
  });
}

export function writeOptions({ requestId, reason }: WriteOptions): Pick<WriteOptions, 'requestId' | 'reason'> {
  return { ...(requestId !== undefined && { requestId }), ...(reason !== undefined && { reason }) };
}

function requestId(value: string): string {
  if (/^[0-9a-f]{32}(:\d{1,16}){1,2}$/.test(value)) return value;
  throw usageError(
    `--request-id ${value} is not valid`,
    'copy the request id from the error message of the earlier attempt',
  );
}
