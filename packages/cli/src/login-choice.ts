/** The choice that `restore` and `recover` require if their source may hold logins that have been ended since. */
import { Option } from 'commander';
import type { Io } from './io.ts';
import type { Output } from './output.ts';

export function endLoginsOption(description: string): Option {
  return new Option('--end-logins', description).conflicts('keepLogins');
}

/** @returns undefined without a terminal, or for any other reply */
export async function askAboutLogins(
  io: Io,
  output: Output,
  problem: string,
  signal?: AbortSignal,
): Promise<'end' | 'keep' | undefined> {
  if (output.json || !io.stdin.isTTY) return undefined;
  io.stderr.write(`${problem.charAt(0).toUpperCase()}${problem.slice(1)}.\n`);
  io.stderr.write('Type "end" to make those users log in again, or "keep" to accept undone logouts: ');
  const reply = (await io.stdin.readLine(signal)).trim();
  signal?.throwIfAborted();
  return reply === 'end' || reply === 'keep' ? reply : undefined;
}

export function printSessionLikeKeys(output: Output, count: number): void {
  if (count === 0) return;
  output.hint(
    `kept keys that look like sessions, but have no user or policy: ${count}. Unless a login package checks them, ` +
      'their users stay logged in; end them with holdfast delete --prefix',
  );
}
