import { join } from 'node:path';
import { makeSessionsIgnorable } from '@holdfast/session-store';

const names = ['destroy', 'save', 'regenerate', 'reload'];

/**
 * Patches the session class before the first request, so that an ignored promise causes no unhandled rejection. The
 * class is not exported. If its file is missing, as in a bundle, the first save patches it with `prepareClassOf`.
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
