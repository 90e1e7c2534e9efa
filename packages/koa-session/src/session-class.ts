import { join } from 'node:path';
import { makeSessionsIgnorable } from '@holdfast/session-store';

const names = ['save', 'regenerate', 'commit'];
const unused = () => Promise.reject(new Error('this placeholder store must not be called'));

interface KoaSession {
  createSession(options: object, app: object): unknown;
}

/**
 * Prepares the class of sessions before the first request, which may be the one that leaves a promise alone.
 * koa-session does not export it, and has one for `import` and one for `require`. Where koa-session is not found, as in
 * a bundle, `prepareClassOf` does it at the first save.
 */
export async function prepareSessionClasses(): Promise<void> {
  const ways = [
    () => {
      // With an imported `createRequire`, webpack warns that it cannot follow the call.
      const load = process.getBuiltinModule('node:module').createRequire(join(import.meta.dirname, 'index.js'));
      return load('koa-session') as KoaSession;
    },
    () => import('koa-session'),
  ];
  for (const load of ways) {
    try {
      prepareClassOf(anySessionOf(await load()));
    } catch {}
  }
}

export function prepareClassOf(session: object): void {
  makeSessionsIgnorable(Object.getPrototypeOf(session), names);
}

/** A session of an application that is never served. */
function anySessionOf({ createSession }: KoaSession): object {
  const app = { use: unused, context: {} };
  createSession({ store: { get: unused, set: unused, destroy: unused } }, app);
  return (Object.create(app.context) as { readonly session: object }).session;
}
