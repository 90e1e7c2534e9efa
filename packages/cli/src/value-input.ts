/** Where a session's value comes from: the argument, a file, or standard input. */
import { readJson } from '@holdfast/api-json';
import { limits, RequestError, tooLarge } from '@holdfast/protocol';
import { openFile, reasonOf } from '@holdfast/storage';
import type { Io } from './io.ts';
import { usageError } from './parse.ts';

/** The input limit is above the value limit, because whitespace and escapes make JSON longer than the stored value. */
const INPUT_BYTES_MAX = 8 * limits.valueBytesMax;
const ARGUMENT_SOURCE = 'the value';

/** After this long, the user is told that the command is waiting for standard input. */
const NOTICE_AFTER_MS = 500;

export interface InputOptions {
  /** Return the bytes without parsing them as JSON. */
  readonly raw?: boolean | undefined;
  /** Suppresses notices, because --json reserves stderr for a JSON error report. */
  readonly json?: true | undefined;
}

/**
 * Reads the value of `store`, the fields of `patch` or `save`, or the document of `txn`.
 * @param argument JSON, `-` for standard input, or `@FILE`; default: standard input, if it is piped
 * @returns bytes with `raw`, and otherwise any JSON value
 * @throws {RequestError} VALIDATION for missing, unreadable or invalid input; TOO_LARGE
 */
export async function readValue(io: Io, argument: string | undefined, options: InputOptions): Promise<unknown> {
  const { bytes, source } = await readBytes(io, argument, options);
  if (options.raw) {
    if (bytes.length <= limits.valueBytesMax) return bytes;
    throw tooLarge('the session data', bytes.length, limits.valueBytesMax);
  }
  return parseJson(bytes, source, options);
}

async function readBytes(
  io: Io,
  argument: string | undefined,
  options: InputOptions,
): Promise<{ bytes: Uint8Array; source: string }> {
  if (argument?.startsWith('@')) {
    return { bytes: await readInputFile(argument.slice(1)), source: `the file ${argument.slice(1)}` };
  }
  if (argument !== undefined && argument !== '-') {
    return { bytes: new TextEncoder().encode(argument), source: ARGUMENT_SOURCE };
  }
  if (argument === undefined && io.stdin.isTTY) throw noValue();
  const notice = setTimeout(() => {
    if (options.json !== true) io.stderr.write('reading the value from standard input until end of file\n');
  }, NOTICE_AFTER_MS);
  const bytes = await io.stdin.readAll(INPUT_BYTES_MAX).finally(() => clearTimeout(notice));
  if (bytes === undefined) throw tooLarge('the session data', INPUT_BYTES_MAX + 1, limits.valueBytesMax);
  if (argument === undefined && bytes.length === 0) throw noValue();
  return { bytes, source: 'standard input' };
}

function noValue(): RequestError {
  return usageError('a value is required', 'pass it as JSON after the id, as @FILE, or through a pipe');
}

async function readInputFile(path: string): Promise<Uint8Array> {
  try {
    await using file = await openFile(path);
    const { size } = await file.stat();
    if (size > INPUT_BYTES_MAX) throw tooLarge('the session data', size, limits.valueBytesMax);
    return await file.readFile();
  } catch (error) {
    if (error instanceof RequestError) throw error;
    throw usageError(`cannot read ${path}: ${reasonOf(error)}`, 'specify a readable file');
  }
}

/** @throws {RequestError} VALIDATION, TOO_LARGE */
function parseJson(bytes: Uint8Array, source: string, { raw }: InputOptions): unknown {
  if (source === ARGUMENT_SOURCE && /^'[[{"]/.test(Buffer.from(bytes.subarray(0, 2)).toString())) {
    throw usageError(
      `${source} begins with a single quote that the shell did not remove`,
      'in this shell, write "{\\"a\\":1}", or use @FILE',
    );
  }
  const quotes = source === ARGUMENT_SOURCE ? `inside the shell's quotes: '"text"'` : `around it: "text"`;
  // `raw` is undefined for commands that have no --raw option.
  const otherwise = `a JSON string needs double quotes ${quotes}${raw === undefined ? '' : '; use --raw to store raw bytes'}`;
  return readJson(bytes, source, otherwise);
}
