/**
 * With `--json`, stderr is one JSON document on one line, and programs rely on either. Warnings that cannot wait for the
 * end of the command therefore begin that line, and an error or the result completes it.
 */
import { escapeUnicodeControls } from './format.ts';
import type { Io } from './io.ts';

const begun = new WeakSet<Io>();
const deferred = new WeakMap<Io, readonly string[]>();

export function writeJsonWarning(io: Io, warning: string): void {
  io.stderr.write(`${begun.has(io) ? ',' : '{"warnings":['}${escapeUnicodeControls(JSON.stringify(warning))}`);
  begun.add(io);
}

/** These warnings are printed only if the command ends without an error. */
export function deferJsonWarnings(io: Io, warnings: readonly string[]): void {
  deferred.set(io, [...(deferred.get(io) ?? []), ...warnings]);
}

/** After `writeJsonWarning`, call this before printing a result, because a terminal or log may merge the two streams. */
export function endJsonWarnings(io: Io): void {
  for (const warning of deferred.get(io) ?? []) writeJsonWarning(io, warning);
  deferred.delete(io);
  if (begun.delete(io)) io.stderr.write(']}\n');
}

export function endWithJsonError(io: Io, error: object): void {
  io.stderr.write(`${begun.delete(io) ? '],' : '{'}"error":${JSON.stringify(error)}}\n`);
}
