import { join } from 'node:path';
import { makeSessionsIgnorable } from '@holdfast/session-store';

const names = ['destroy', 'save', 'regenerate', 'reload'];

/**
 * Prepares the class of sessions before the first request, which may be the one that leaves a promise alone.
 * @fastify/session does not export it. Where it is not found, as in a bundle, `prepareClassOf` does it at the first save.
 */
export function prepareSessionClass(): void {
  try {
    // With an imported `createRequire`, webpack warns that it cannot follow the call.
    const load = process.getBuiltinModule('node:module').createRequire(join(import.meta.dirname, 'index.js'));
    const { prototype } = load('@fastify/session/lib/session.js') as { readonly prototype: object };
    makeSessionsIgnorable(prototype, names);
  } catch {}
}

export function prepareClassOf(session: object): void {
  makeSessionsIgnorable(Object.getPrototypeOf(session), names);
}
