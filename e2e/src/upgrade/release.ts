/** The built clone of a release that the first argument names. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@holdfast/client';
import { commandIn } from '../cluster-process.ts';
import { runProgram } from '../program.ts';

export const clone = resolve(process.env.INIT_CWD ?? '.', process.argv[2] ?? '');

export const released = commandIn(clone);
/** The earlier build of version 0.1.0 has neither an HTTP nor a Redis listener. */
export const hasListeners = existsSync(resolve(clone, 'packages/redis'));
/** The engine of version 0.1.0 must be converted. */
export const hasRowLayout = !['sessions', 'tables'].some((name) =>
  existsSync(resolve(clone, 'packages', name, 'src/blocks')),
);

if (process.argv[2] === undefined || !existsSync(released)) {
  console.error('the first argument must be the directory of a built clone of a release');
  process.exit(2);
}

// The earlier build of 0.1.0 states no version.
const { version = '0.1.0' } = JSON.parse(readFileSync(resolve(clone, 'package.json'), 'utf8'));
/** The release from which a rolling upgrade is supported. */
export const isPrevious = version === '0.11.0';
/** This release refuses to run beside its nodes. */
export const isRefused = version.localeCompare('0.6.0', 'en', { numeric: true }) < 0;
/** Nodes of earlier releases have other protocol IDs. */
export const hasPeerProtocol = !['0.1.0', '0.2.0'].includes(version);
export const hasProxy = version === '0.5.0' || !isRefused;

/** Runs a command of the release, which must succeed. @returns its output */
export async function runReleased(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram([process.execPath, released, ...args]);
  assert.equal(code, 0, `holdfast ${args.join(' ')} of the release: ${stderr}`);
  return stdout;
}

export async function releasedClient(nodes: readonly string[]): Promise<Client> {
  // `WebRelease` loads the previous release's sources, and a second copy of its client would declare each threshold twice.
  const path = isPrevious ? 'packages/client/src/index.ts' : 'packages/client/dist/index.js';
  const library: { Client: typeof Client } = await import(pathToFileURL(resolve(clone, path)).href);
  return new library.Client({ nodes, timeoutMs: 60_000 });
}
