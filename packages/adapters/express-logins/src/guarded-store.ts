/** Checks a login where its session is loaded, which covers sockets and `reload()`, and ends it where its session is destroyed. */

import type { CheckKind } from './core/records.ts';
import type { Guard } from './guard.ts';
import type { SessionStore } from './options.ts';
import type { Data } from './session-state.ts';

type Done<T> = (error: unknown, result?: T) => void;

const guardsByStore = new WeakMap<SessionStore, Guard[]>();

/** Several guards can share a store, whose methods are replaced once. */
export function guardStore(store: SessionStore, guard: Guard): void {
  let guards = guardsByStore.get(store);
  if (guards === undefined) {
    guards = [];
    guardsByStore.set(store, guards);
    wrapMethods(store, guards);
  }
  guards.push(guard);
}

/** How a request checks its own session. */
export function checkKindOf(store: SessionStore): CheckKind {
  return fixedTtlOf(store) === undefined ? 'use' : 'use, keeping the expiry';
}

/** With connect-redis's `disableTouch`, only a save moves a session's expiry. @returns that store's default TTL in seconds, if it has one */
export function fixedTtlOf(store: SessionStore): number | undefined {
  const { disableTouch, disableTTL, ttl = 0 } = store as unknown as Record<string, unknown>;
  return disableTouch && !disableTTL && typeof ttl === 'number' ? ttl : undefined;
}

/**
 * Whether express-session is loading the session of a request's cookie. Other readers, such as an administrator's page, must not count
 * as the device's use. The store is told nothing but the callback, whose string constants survive minifiers. If a version is not
 * recognized, its sessions are still checked, and a page costs a second command.
 */
function isForCookie(done: Done<never> | undefined): boolean {
  // An application's own callback may test for ENOENT too, but lacks the format of express-session's debug message.
  const source = String(done);
  return source.includes('ENOENT') && source.includes('error %j');
}

/**
 * With `unset: 'destroy'`, express-session destroys a session that it has failed to load, unless the request has lost its session ID.
 * Only `createSession` gets the request, so a failure travels there in the session's place.
 */
class FailedLoad {
  readonly error: unknown;

  constructor(error: unknown) {
    this.error = error;
  }
}

/** ENOENT is how some stores say that there is no such session. */
function asFailedLoad(error: unknown): FailedLoad {
  if ((error as { code?: string }).code === 'ENOENT') throw error;
  return new FailedLoad(error);
}

function wrapMethods(store: SessionStore, guards: readonly Guard[]): void {
  const { get, set, destroy, regenerate, createSession } = store;
  const read = (id: string) => promised<Data | null>((done) => get.call(store, id, done as never));
  const remove = (id: string) => promised<void>((done) => destroy.call(store, id, done));
  const kind = checkKindOf(store);
  let isRegenerating = false;

  async function load(id: string, isUse: boolean): Promise<Data | null | undefined> {
    const data = await read(id);
    if (!data) return data;
    for (const guard of guards) {
      if (guards.some((other) => other.hasRecordedInsteadOf(guard, data))) continue;
      if (await guard.admits(id, data, isUse ? kind : 'look')) continue;
      // Another reader may have the session of an application without the package, or of a login that is not recorded yet.
      if (!isUse) return null;
      await Promise.all(guards.map((other) => other !== guard && other.endLogins(id, data)));
      await remove(id);
      return null;
    }
    return data;
  }

  async function end(id: string): Promise<void> {
    const data = await read(id).catch(() => undefined);
    await remove(id);
    if (data) await Promise.all(guards.map((guard) => guard.endLogins(id, data)));
  }

  store.get = (id, done) =>
    reported<unknown>(isForCookie(done) ? load(id, true).catch(asFailedLoad) : load(id, false), done as Done<unknown>);
  store.createSession = (req, data) => {
    if (data instanceof FailedLoad) {
      Object.assign(req, { sessionID: undefined });
      throw data.error;
    }
    const session = createSession.call(store, req, data);
    for (const { checked } of guards) {
      const state = checked.get(data);
      if (state !== undefined && checked.delete(data)) checked.set(session, state);
    }
    return session;
  };
  store.destroy = (id, done) => {
    // A change of the ID destroys the old session, but ends no login.
    if (isRegenerating) return destroy.call(store, id, done);
    return reported(end(id), done);
  };
  store.regenerate = (req, done) => {
    isRegenerating = true;
    try {
      return regenerate.call(store, req, (error) => {
        isRegenerating = false;
        return done(error);
      });
    } finally {
      isRegenerating = false;
    }
  };
  if (kind === 'use') return;
  store.set = (id, data, done) => {
    const saving = promised<void>((saved) => set.call(store, id, data, saved));
    return reported(Promise.all([saving, ...guards.map((guard) => guard.extendLogins(data as Data))]).then(noop), done);
  };
}

function noop(): void {}

/** `promisify` would warn at each call of a store that also returns a promise. */
function promised<T>(act: (done: Done<T>) => void): Promise<T | undefined> {
  return new Promise((resolve, reject) => act((error, result) => (error ? reject(error) : resolve(result))));
}

/** A store's callers pass a callback, await its result as connect-redis allows, or ignore it. */
function reported<T>(work: Promise<T>, done: Done<T> | undefined): Promise<unknown> {
  if (done !== undefined) return work.then((result) => done(null, result), done);
  work.catch(noop);
  return work;
}
