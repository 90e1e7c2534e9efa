import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export interface SuiteRun {
  readonly passed: number;
  readonly failed: readonly string[];
  /** Tests that our list names. */
  readonly leftOut: number;
  /** Tests that the suite leaves out by itself, as for other versions of Redis. */
  readonly skipped: number;
}

export interface Suite {
  /** The name of its repository, and of its folder. */
  readonly name: string;
  /** What must be there, in its folder. */
  readonly program: string;
  /** Where it asks, if it does not let itself be told. */
  readonly port?: number;
  /** It starts its servers itself. */
  readonly hasOwnServer?: boolean;
  readonly run: (folder: string, port: number) => Promise<SuiteRun>;
}

export function summaryOf({ passed, failed, leftOut, skipped }: SuiteRun): string {
  return `${passed} passed, ${failed.length} failed, ${leftOut} left out, ${skipped} skipped by the suite`;
}

/** Each line names tests that are left out of a suite. Lines that begin with `#` say why. */
export function listOf(suite: string): string {
  return fileURLToPath(new URL(`left-out/${suite}.txt`, import.meta.url));
}

export function leftOutOf(suite: string): string[] {
  const lines = readFileSync(listOf(suite), 'utf8').split('\n');
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}
