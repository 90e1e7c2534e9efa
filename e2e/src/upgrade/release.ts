/** The built clone of the previous release, which the first argument names. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@holdfast/client';
import { commandIn } from '../cluster-process.ts';
import { runProgram } from '../program.ts';

export const clone = resolve(process.env.INIT_CWD ?? '.', process.argv[2] ?? '');

export const released = commandIn(clone);

if (process.argv[2] === undefined || !existsSync(released)) {
  console.error('the first argument must be the directory of a built clone of the previous release');
  process.exit(2);
}

/** Runs a command of the release, which must succeed. @returns its output */
export async function runReleased(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram([process.execPath, released, ...args]);
  assert.equal(code, 0, `holdfast ${args.join(' ')} of the release: ${stderr}`);
  return stdout;
}

export async function releasedClient(nodes: readonly string[]): Promise<Client> {
  // `WebRelease` loads the previous release's sources, and a second copy of its client would declare each threshold twice.
  const path = 'packages/client/src/index.ts';
  const library: { Client: typeof Client } = await import(pathToFileURL(resolve(clone, path)).href);
  return new library.Client({ nodes, timeoutMs: 60_000 });
}
