import { join } from 'node:path';
import { makeSessionsIgnorable } from '@holdfast/session-store';

const names = ['destroy', 'save', 'regenerate', 'reload'];

/**
 * Patches @fastify/session's session class before the first request, so that calling a method in `names` without
 * `await` causes no unhandled rejection. The class is not exported, so it is loaded from its file. If that fails, as in
 * a bundle, the first save patches the class with `prepareClassOf`.
 */
export function prepareSessionClass(): void {
  try {
    // Get `createRequire` at run time. If it were imported, webpack would warn that it cannot analyze the call.
    const load = process.getBuiltinModule('node:module').createRequire(join(import.meta.dirname, 'index.js'));
    const { prototype } = load('@fastify/session/lib/session.js') as { readonly prototype: object };
    makeSessionsIgnorable(prototype, names);
  } catch {}
}

export function prepareClassOf(session: object): void {
  makeSessionsIgnorable(Object.getPrototypeOf(session), names);
}
