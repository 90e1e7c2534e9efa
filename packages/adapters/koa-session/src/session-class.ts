import { join } from 'node:path';
import { makeSessionsIgnorable } from '@holdfast/session-store';

const names = ['save', 'regenerate', 'commit'];
const unused = () => Promise.reject(new Error('this placeholder store must not be called'));

interface KoaSession {
  createSession(options: object, app: object): unknown;
}

/**
 * Patches the session classes before the first request, so that calling a method in `names` without `await` causes no
 * unhandled rejection. koa-session has one class for `import` and one for `require`, and exports neither. If the
 * package is not found, as in a bundle, the first save patches the class with `prepareClassOf`.
 */
export async function prepareSessionClasses(): Promise<void> {
  const loaders = [
    () => {
      // Get `createRequire` at run time. If it were imported, webpack would warn that it cannot analyze the call.
      const load = process.getBuiltinModule('node:module').createRequire(join(import.meta.dirname, 'index.js'));
      return load('koa-session') as KoaSession;
    },
    () => import('koa-session'),
  ];
  for (const load of loaders) {
    try {
      prepareClassOf(anySessionOf(await load()));
    } catch {}
  }
}

export function prepareClassOf(session: object): void {
  makeSessionsIgnorable(Object.getPrototypeOf(session), names);
}

/** Creates a session on a dummy application, to reach its class. */
function anySessionOf({ createSession }: KoaSession): object {
  const app = { use: unused, context: {} };
  createSession({ store: { get: unused, set: unused, destroy: unused } }, app);
  return (Object.create(app.context) as { readonly session: object }).session;
}
