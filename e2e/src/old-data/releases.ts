/** Every release, built from the history of this clone. */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@holdfast/client';
import { builtRelease } from '../built-release.ts';
import { commandIn } from '../cluster-process.ts';
import { runProgram } from '../program.ts';

export const TIMEOUT_MS = 60_000;

/** Each release's commit and newest state machine version. `0.1.0-early` is the earlier of two builds. */
export const releases: Readonly<Record<string, readonly [commit: string, machineVersion: number]>> = {
  '0.1.0-early': ['c9547773009dbde01b4034377707de581fccd97d', 1],
  '0.1.0': ['9cd7978002d3f1d106c3eda45f4f52251ce0d0c8', 2],
  '0.2.0': ['37070e1240a081f94787007b963a29ac10348fcc', 3],
  '0.3.0': ['2f23cf2d7156b98a4f305e7bb05f3b883859ea7a', 4],
  '0.4.0': ['7cd00dff46b3452b88f54f44a5a8cd402df4fc0e', 5],
  '0.5.0': ['63050e09b056dad9568497aa70135783f8406d43', 6],
  '0.6.0': ['1de1e80cd41b62e361a457009274a4700d548646', 6],
  '0.7.0': ['a4f3f40b6d8397bb2101992bb6028b6127487a77', 7],
  '0.8.0': ['cee881d931a7f1cfeb8530129e1df9670e81aab0', 8],
  '0.9.0': ['25542c6183908b2679912192c15bed0e0520852a', 9],
  '0.10.0': ['bd2473566ee14833cde18d8daf113c29f1eefd9c', 9],
  '0.11.0': ['4c36e0817c34866c897a55469197a939733c4707', 10],
};

export interface Release {
  readonly commit: string;
  readonly machineVersion: number;
  readonly command: string;
  /** Only its own client can talk to its nodes. */
  readonly Client: typeof Client;
  /** The earlier build of 0.1.0 has neither an HTTP nor a Redis listener. */
  readonly hasListeners: boolean;
  /** Runs one of its commands, which must succeed. @returns its output */
  run(...args: string[]): Promise<string>;
}

export async function buildRelease(name: string): Promise<Release> {
  const [commit, machineVersion] =
    releases[name] ?? assert.fail(`the releases are ${Object.keys(releases).join(', ')}`);
  const directory = await builtRelease(commit);
  const command = commandIn(directory);
  const library = await import(pathToFileURL(join(directory, 'packages/client/dist/index.js')).href);
  const run = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runProgram([process.execPath, command, ...args]);
    assert.equal(code, 0, `holdfast ${args.join(' ')} of ${name}: ${stderr}`);
    return stdout;
  };
  return { commit, machineVersion, command, Client: library.Client, hasListeners: machineVersion > 1, run };
}

/** One line for each session with the tag `t`, as the given release's client reads it. */
export async function contentsOf(address: string, library: { readonly Client: typeof Client }): Promise<string[]> {
  await using client = new library.Client({ nodes: [address], timeoutMs: TIMEOUT_MS });
  const sessions: string[] = [];
  for await (const { id, data, metadata } of client.loadAll({ tag: 't' })) {
    assert.ok(data instanceof Uint8Array);
    sessions.push([id, hash('sha256', data), metadata.createdAt, metadata.expiresAt, metadata.user].join(' '));
  }
  return sessions.sort();
}

/** Stores `count` sessions with the tag `t`, and deletes a few of them. */
export async function writeSessions(
  address: string,
  library: { readonly Client: typeof Client },
  from: number,
  count: number,
): Promise<void> {
  await using client = new library.Client({ nodes: [address], timeoutMs: TIMEOUT_MS });
  const writes = Array.from({ length: count }, async (_, i) => {
    const id = `session:${from + i}`;
    await client.store(id, randomBytes(i % 2 ? 100 : 12_000), { ttlMs: 3_600_000, user: `u${i % 100}`, tags: ['t'] });
    if (i % 50 === 1) await client.delete(id);
  });
  await Promise.all(writes);
}
