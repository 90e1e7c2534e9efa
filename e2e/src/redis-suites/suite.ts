import { existsSync, readFileSync } from 'node:fs';
import { isThroughProxy } from '../redis-route.ts';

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
  readonly run: (folder: string, port: number) => Promise<SuiteRun>;
}

export function summaryOf({ passed, failed, leftOut, skipped }: SuiteRun): string {
  return `${passed} passed, ${failed.length} failed, ${leftOut} left out, ${skipped} skipped by the suite`;
}

/**
 * Each line of `left-out/SUITE.txt` names tests that are left out. Lines that begin with `#` say why. Through the proxy,
 * those of `left-out/proxy/SUITE.txt` are left out as well.
 */
export function leftOutOf(suite: string): string[] {
  const folders = isThroughProxy ? ['left-out', 'left-out/proxy'] : ['left-out'];
  const lists = folders.map((folder) => new URL(`${folder}/${suite}.txt`, import.meta.url)).filter(existsSync);
  const lines = lists.flatMap((list) => readFileSync(list, 'utf8').split('\n'));
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}
