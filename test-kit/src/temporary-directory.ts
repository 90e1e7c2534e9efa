import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * The path of a directory that is empty before each test of the calling suite, or only before the first.
 * @param close releases what uses the directory, before it is removed
 */
export function useTemporaryDirectory(scope: 'test' | 'suite' = 'test', close?: () => unknown): string {
  const path = join(tmpdir(), `holdfast-test-${randomUUID().slice(0, 8)}`);
  (scope === 'test' ? beforeEach : before)(() => mkdir(path, { mode: 0o700 }));
  (scope === 'test' ? afterEach : after)(async () => {
    await close?.();
    await rm(path, { recursive: true, force: true });
  });
  return path;
}

/** A new directory, which is removed with its disposal. */
export async function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'holdfast-test-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}
