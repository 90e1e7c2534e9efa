/** Reads options from the environment, such as `--token-file` from HOLDFAST_TOKEN_FILE. Flags take precedence. */
import { isDeepStrictEqual } from 'node:util';
import { isRequestError, RequestError } from '@holdfast/protocol';
import { type Command, InvalidArgumentError, type Option } from 'commander';
import type { Io } from './io.ts';
import { usageError } from './parse.ts';
import { unknownVariables } from './unknown-variables.ts';

/** The container image sets these variables by default, so a flag that overrides one causes no warning. */
const imageDefaults = ['HOLDFAST_DATA=/var/lib/holdfast', 'HOLDFAST_LISTEN=[::]:7400', 'HOLDFAST_HTTP=[::]:8400'];

/**
 * Wraps a command's action to read omitted options from environment variables. Errors name the variable, not the flag.
 * @param run also gets a description of each variable that is unknown or overridden
 */
export function withVariables<Options extends object>(
  io: Io,
  run: (options: Options, ignored: readonly string[]) => Promise<void>,
): (options: Options, command: Command) => Promise<void> {
  return async (_, command) => {
    const taken: Option[] = [];
    try {
      // Boolean flags come first, so that --json already applies to errors in the other variables.
      const options = command.options.filter(({ hidden }) => !hidden).sort((left, right) => words(left) - words(right));
      const ignored = unknownVariables(io.env, options.map(variableOf));
      for (const option of options) {
        const text = io.env[variableOf(option)];
        // Treat an empty variable as unset, because Compose files and manifests pass omitted settings that way.
        if (!text) continue;
        if (command.getOptionValueSource(option.attributeName()) === 'cli') {
          if (contradicts(option, text, command.getOptionValue(option.attributeName()))) {
            ignored.push(`${variableOf(option)} is ignored, because ${option.long} on the command line overrides it`);
          }
          continue;
        }
        taken.push(option);
        command.setOptionValueWithSource(option.attributeName(), parsed(option, text), 'env');
      }
      await run(command.opts<Options>(), ignored);
    } catch (error) {
      throw namingVariables(error, taken);
    }
  };
}

function contradicts(option: Option, text: string, flagValue: unknown): boolean {
  if (imageDefaults.includes(`${variableOf(option)}=${text}`)) return false;
  try {
    return !isDeepStrictEqual(parsed(option, text), flagValue);
  } catch {
    return true;
  }
}

function words({ required, optional }: Option): number {
  return required || optional ? 1 : 0;
}

export function variableOf(option: Option): string {
  return `HOLDFAST_${option.name().toUpperCase().replaceAll('-', '_')}`;
}

function parsed(option: Option, text: string): unknown {
  if (words(option) === 0) return switchOf(option, text.trim());
  try {
    return option.parseArg === undefined ? text : option.parseArg(text, undefined);
  } catch (error) {
    // Retry without surrounding spaces, which environment files often leave. Trimming first would alter valid paths.
    if (text !== text.trim()) return parsed(option, text.trim());
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw usageError(`${variableOf(option)} ${text} is not valid`, error.message);
  }
}

/** Parses a boolean variable. `false` yields undefined, like an omitted flag. */
function switchOf(option: Option, text: string): boolean | undefined {
  if (text === 'true' || text === '1') return !option.negate;
  if (text === 'false' || text === '0') return undefined;
  throw usageError(`${variableOf(option)} ${text} is not valid`, 'use true or false');
}

/** Rewrites a validation error to name the environment variables that the user set, instead of their flags. */
function namingVariables(error: unknown, taken: readonly Option[]): unknown {
  if (!isRequestError(error) || error.failure.code !== 'VALIDATION') return error;
  const rename = (text: string) =>
    taken.reduce((done, option) => done.replaceAll(flagPattern(option), variableOf(option)), text);
  const { problem, hint } = error.failure;
  return new RequestError({ ...error.failure, problem: rename(problem), hint: rename(hint) }, { cause: error });
}

/** Matches a whole flag, so that `--backup` does not match within `--backup-dir`. */
function flagPattern({ long }: Option): RegExp {
  return new RegExp(`(?<![\\w-])${long}(?![\\w-])`, 'g');
}
