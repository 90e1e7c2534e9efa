/** Says what went wrong and what to do next: two lines on stderr, or one JSON document. */
import { describe, type Failure, hintFor, isRequestError, isRetryable, problemOf, reasonOf } from '@holdfast/protocol';
import { type Command, CommanderError } from 'commander';
import { asTyped } from './command-name.ts';
import { commandLike, commandTable } from './command-table.ts';
import { exitCodeByFailure, exitCodes } from './exit-codes.ts';
import { printable } from './format.ts';
import type { Io } from './io.ts';
import { endWithJsonError } from './json-stderr.ts';
import type { NodeFailed } from './local-process.ts';

interface Report {
  readonly code: string;
  readonly message: string;
  readonly hint: string;
  readonly retryable: boolean;
  readonly exitCode: number;
  readonly reason?: string | undefined;
  /** Set for OUTCOME_UNKNOWN. */
  readonly requestId?: string;
  /** The commands among which the hint asks to choose. */
  readonly commands?: readonly string[];
}

interface Invocation {
  readonly json: boolean;
  readonly command: string | undefined;
  /** Whether the command takes positional arguments, such as IDs. */
  readonly takesWords: boolean;
  readonly takesRequestId?: boolean;
}

/** Whether a parsed command can be repeated with `--request-id`. A deletion by filter cannot. */
export function takesRequestId(command: Command): boolean {
  if (command.name() === 'delete') return command.args.length > 0;
  return command.options.some(({ long }) => long === '--request-id');
}

/** @returns the exit code */
export function reportError(io: Io, error: unknown, invocation: Invocation): number {
  const { exitCode, ...report } = reportOf(error, invocation);
  report.message = withoutRedisPassword(report.message);
  if (invocation.json) {
    endWithJsonError(io, report);
  } else {
    const hint = report.hint === '' ? '' : `  hint: ${printable(asTyped(report.hint, io.env))}\n`;
    const commands = (report.commands ?? []).map((command) => `    ${printable(asTyped(command, io.env))}\n`);
    io.stderr.write(`error: ${printable(report.message)}\n${hint}${commands.join('')}`);
  }
  return exitCode;
}

/** A message can quote a Redis URL that was given in the wrong place, such as in `--node`. */
function withoutRedisPassword(message: string): string {
  return message.replace(/\b(?:redis|valkey|unix|tcp|tls)[\w+-]*:\/\S+/gi, (url) =>
    url.replace(/([?&](?:password|auth)[^=&]*=).*?(?=['"]?$)/, '$1***').replace(/\/\/.*@/, '//***@'),
  );
}

function reportOf(error: unknown, invocation: Invocation): Report {
  if (isRequestError(error))
    return {
      ...ofFailure(error.failure, invocation),
      ...('commands' in error && { commands: error.commands as string[] }),
    };
  if (error instanceof CommanderError) return ofUsage(error, invocation);
  const report = ofOther(error);
  // Commands that read a backup load it into a temporary storage engine. The engine's error hints are meant for a
  // node's own storage, so replace them.
  const isScratch = /^ENGINE_(FULL|FAILED)$/.test(report.code) && report.message.includes('holdfast-restore-');
  if (!isScratch) return report;
  const remedy = report.message.includes('file descriptors')
    ? 'raise the limit on open files'
    : 'set TMPDIR to a directory with space for all sessions of the backup';
  return { ...report, hint: `${remedy}, and repeat the command` };
}

function ofFailure(failure: Failure, invocation: Invocation): Report {
  const hint = hintOf(failure, invocation);
  return {
    code: failure.code,
    message: describe(failure),
    hint,
    retryable: isRetryable(failure),
    exitCode: exitCodeByFailure[failure.code],
    reason: reasonOf(failure),
    ...(failure.code === 'OUTCOME_UNKNOWN' ? { requestId: failure.requestId } : {}),
  };
}

function hintOf(failure: Failure, { command, takesRequestId }: Invocation): string {
  if (failure.code === 'OUTCOME_UNKNOWN') {
    if (command === 'token')
      return 'see holdfast token list; if a token was created but not printed, revoke it and create it again';
    if (command === 'restore')
      return 'a restore applies fully or not at all: check holdfast count, and repeat it only if the sessions are missing. A repeat with --include-deleted undoes the logouts since this attempt, and one with --replace discards the writes';
    if (command === 'cleanup') return 'it is safe to run cleanup again';
    if (!takesRequestId && command === 'delete') return 'run delete again; it deletes the sessions that match by then';
    if (!takesRequestId) return 'check whether the command took effect, and run it again if it did not';
    return `repeat the command with --request-id ${failure.requestId}; it will not be applied twice`;
  }
  // A starting node connects to the members in --join, so the usual hint for clients does not apply.
  if (failure.code === 'UNREACHABLE' && command === 'start') {
    return 'check that --join names a running member';
  }
  // The usual hint, to delete sessions or run `doctor`, is useless for a node that cannot start.
  if (failure.code === 'NO_SPACE' && command === 'start') return 'free disk space, then restart the node';
  if (failure.code === 'NO_QUORUM' && command === 'backup') {
    return 'start a majority of the voters; if their data is lost, stop a surviving node and back it up with --data DIR, or see holdfast recover --help';
  }
  if (failure.code === 'NO_QUORUM' && command === 'drain') {
    return 'do not stop this node yet; --wait waits for the other voters, --force accepts an outage, and holdfast drain NAME --for 0 cancels a drain';
  }
  return hintFor(failure);
}

/** Commander's messages are `error: …`, sometimes with a suggestion in brackets on a second line. */
function ofUsage(error: CommanderError, invocation: Invocation): Report {
  const [first = '', ...rest] = error.message.replace(/^error: /, '').split('\n');
  const suggestion = rest.join(' ').replace(/^\((.*)\)$/, '$1');
  return {
    code: 'VALIDATION',
    message: first,
    hint: usageHint(error.code, /'(.*)'/.exec(first)?.[1] ?? '', suggestion, invocation),
    retryable: false,
    exitCode: exitCodes.usage,
  };
}

function usageHint(code: string, word: string, suggestion: string, { command, takesWords }: Invocation): string {
  const isVerb = commandTable.some(({ name }) => name === command);
  if (code === 'commander.unknownCommand' && !isVerb) {
    const meant = commandLike(word);
    if (meant !== undefined) return `Did you mean ${meant}?`;
    return suggestion === '' ? 'see holdfast --help' : suggestion;
  }
  if (suggestion !== '') return suggestion;
  const help = `see holdfast${command === undefined ? '' : ` ${command}`} --help`;
  if (code !== 'commander.unknownOption') return help;
  if (command === undefined) return 'options follow their command: holdfast COMMAND [options]';
  if (!takesWords) return help;
  return `${help}; to pass it as an argument, put it after --: holdfast ${command} -- ${word}`;
}

/** Exit codes for storage and transport errors, which have a stable `code` but are not `RequestError`s. */
const otherExitCodes: Readonly<Record<string, number>> = {
  ADDRESS_IN_USE: exitCodes.usage,
  DIRECTORY_LOCKED: exitCodes.usage,
  DIRECTORY_UNUSABLE: exitCodes.usage,
  KEY_FILE_UNUSABLE: exitCodes.usage,
  KEY_MISSING: exitCodes.usage,
  NOT_SEALED: exitCodes.usage,
  INVALID_ADDRESS: exitCodes.usage,
  NO_SPACE: exitCodes.notReady,
  UNREACHABLE: exitCodes.unreachable,
};

function ofOther(error: unknown): Report {
  const said = problemOf(error);
  const code = property(error, 'code') ?? 'INTERNAL';
  const hint =
    code === 'ADDRESS_IN_USE' ? 'stop the process that uses the port, or choose another --listen HOST:PORT' : '';
  // Storage errors append their hint to the message. Remove it, because it is reported separately.
  const message = said.replace(`; ${property(error, 'hint')}`, '');
  return {
    code,
    message,
    hint: property(error, 'hint') ?? hint,
    retryable: false,
    exitCode: isNodeFailed(error) ? error.exitCode : exitCodeOfOther(code),
  };
}

/** Avoids `instanceof NodeFailed`, so that only `holdfast dev` loads that class's module. */
function isNodeFailed(error: unknown): error is NodeFailed {
  return error instanceof Error && error.name === 'NodeFailed' && 'exitCode' in error;
}

function exitCodeOfOther(code: string): number {
  return otherExitCodes[code] ?? (/DAMAGED|CORRUPT/.test(code) ? exitCodes.corrupt : exitCodes.unexpected);
}

function property(error: unknown, name: string): string | undefined {
  const value: unknown = error instanceof Error ? Reflect.get(error, name) : undefined;
  return typeof value === 'string' ? value : undefined;
}
