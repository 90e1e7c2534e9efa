import { environmentOf } from '@holdfast/client/store-environment';
import { invalid, limits } from '@holdfast/protocol';
import {
  checkSwitch,
  type Device,
  type Duration,
  SaveChain,
  SessionStore,
  type SessionStoreOptions,
  ttlMsOption,
  type UserName,
} from '@holdfast/session-store';
import type { Session, SessionData, SessionIdStorageStrategy, SessionStorage } from 'react-router';
import * as router from 'react-router';

export interface HoldfastSessionStorageOptions extends SessionStoreOptions {
  /** The cookie that holds the session ID, or its options, as in React Router's other storages. */
  readonly cookie?: SessionIdStorageStrategy['cookie'] | undefined;
  /** Idle time after which a session expires if its cookie has no expiry. Default one day. */
  readonly ttlMs?: Duration | undefined;
  /** Reset the idle timeout (`ttlMs`) only on commits, not on reads. Default false. */
  readonly disableTouch?: boolean | undefined;
}

/** The functions can be destructured. They reject with a `RequestError` on failure or timeout. */
export interface HoldfastSessionStorage<Data = SessionData, FlashData = Data> extends SessionStorage<Data, FlashData> {
  /**
   * Destroys a session and returns a copy of it, which gets a new ID when it is committed. Call it at login. The copy is
   * empty if the session has ended since it was read.
   */
  regenerateSession(session: Session<Data, FlashData>): Promise<Session<Data, FlashData>>;
  /** Destroys a user's sessions in this storage (see the `user` option) and returns their number. */
  destroyByUser(user: UserName): Promise<number>;
  /** Lists a user's sessions, oldest first, without counting an access. The one with `sessionId` is marked as current. */
  devices(user: UserName, sessionId?: string): Promise<Device[]>;
  /** Destroys the session with this ID from `devices`, if it is the user's, and returns whether it did. */
  destroyDevice(user: UserName, deviceId: string): Promise<boolean>;
  /** Stops the storage's background availability checks. The client stays open. */
  close(): void;
}

const ID_BYTES = 24;

/**
 * The `Set-Cookie` value that `commitSession` returns for an ended session. It clears a dummy cookie, not the session
 * cookie, which a login may have replaced while this request was running.
 */
const UNCHANGED_COOKIE = 'holdfast-ended=; Max-Age=0';

/**
 * Creates a session storage for React Router. Concurrent requests that change different fields of a session both keep
 * their changes, and a request still in flight cannot recreate a destroyed session.
 * @throws {RequestError} VALIDATION
 */
export function createHoldfastSessionStorage<Data = SessionData, FlashData = Data>(
  options: HoldfastSessionStorageOptions,
): HoldfastSessionStorage<Data, FlashData> {
  const { createCookie, createSession, isCookie } = router;
  if (createSession === undefined) {
    throw invalid('holdfast/react-router needs React Router 7 or later', 'upgrade the react-router package');
  }
  const store = new SessionStore(options);
  const { randomBytes, wallMs } = environmentOf(options);
  const { cookie: given, disableTouch = false } = options;
  checkSwitch('disableTouch', disableTouch);
  const idleMs = Math.ceil(ttlMsOption(options));
  const cookie = isCookie(given) ? given : createCookie(given?.name || '__session', given);
  const chains = new WeakMap<object, SaveChain>();
  /** For each session that its own request has destroyed, the new session that gets its later changes. */
  const successors = new WeakMap<object, Session<Data, FlashData>>();

  function chainOf(session: Session<Data, FlashData>): SaveChain {
    const known = chains.get(session);
    if (known !== undefined) return known;
    // Reject a stored session that is not from `getSession`: its changes are unknown, and a full save might undo a
    // logout.
    if (session.id !== '') {
      throw invalid(
        'the session has an ID but was not read from this storage',
        'commit the object that getSession returned, not a copy',
      );
    }
    const chain = new SaveChain(Buffer.from(randomBytes(ID_BYTES)).toString('base64url'));
    chains.set(session, chain);
    return chain;
  }

  /** Returns whether the session was live until now. */
  async function destroy(session: Session<Data, FlashData>): Promise<boolean> {
    // React Router leaves `id` empty for a new session, even after a commit.
    const id = chains.get(session)?.sessionId ?? session.id;
    return id !== '' && store.tryDestroy(id);
  }

  /** A message that is flashed after a logout must reach the next page, but none of the old data may. */
  function redirectChanges(session: Session<Data, FlashData>): void {
    const [successor, own] = [createSession<Data, FlashData>(), { ...session }];
    successors.set(session, successor);
    for (const method of ['get', 'set', 'flash', 'unset'] as const) {
      session[method] = (...words: unknown[]) => {
        Reflect.apply(successor[method], successor, words);
        return Reflect.apply(own[method], session, words);
      };
    }
  }

  return {
    async getSession(cookieHeader, parseOptions) {
      const id: unknown = await cookie.parse(cookieHeader ?? null, parseOptions);
      const deadline = store.deadline();
      const found = typeof id === 'string' && id !== '' ? await store.read(id) : undefined;
      // Return a session without an ID, so that the ID of an ended session is never reused.
      if (found === undefined) return createSession<Data, FlashData>();
      const { fields, baseline } = found;
      const session = createSession<Data, FlashData>(fields as Data, baseline.id);
      const chain = new SaveChain(baseline.id, baseline);
      chains.set(session, chain);
      // A read extends only sessions that use the idle timeout. Other sessions must expire with their cookie, which a
      // read does not renew.
      const expiresWhenIdle = cookie.expires === undefined && baseline.ttlMs === idleMs;
      if (expiresWhenIdle && !disableTouch) await store.touch(baseline.id, idleMs, chain, undefined, { deadline });
      return session;
    },

    async commitSession(given, serializeOptions) {
      const session = successors.get(given) ?? given;
      if (session !== given && !chains.has(session) && Object.keys(session.data).length === 0) return UNCHANGED_COOKIE;
      const chain = chainOf(session);
      const { maxAge, expires = cookie.expires } = serializeOptions ?? {};
      const cookieMs = typeof maxAge === 'number' ? maxAge * 1_000 : expires ? expires.getTime() - wallMs() : undefined;
      // Serialize before saving, so that invalid cookie options change nothing.
      const header = await cookie.serialize(chain.sessionId, serializeOptions);
      if (cookieMs !== undefined && cookieMs <= 0) return destroy(session).then(() => header);
      const ttlMs = cookieMs === undefined ? idleMs : fixedTtlMs(cookieMs, idleMs);
      const { baseline } = chain;
      const deadline = store.deadline();
      const saved = await store.save(chain.sessionId, session.data, ttlMs, chain, undefined, { exactTtlMs: idleMs });
      // A save without changes may be skipped (`saved === baseline`). In that case, check that the session exists.
      const isLive =
        saved !== undefined && (saved !== baseline || (await store.read(chain.sessionId, { deadline })) !== undefined);
      return isLive ? header : UNCHANGED_COOKIE;
    },

    async destroySession(session, serializeOptions) {
      await destroy(successors.get(session) ?? session);
      redirectChanges(session);
      // Set `maxAge` too, or the cookie's configured `maxAge` would override `expires`.
      return cookie.serialize('', { ...serializeOptions, maxAge: 0, expires: new Date(0) });
    },

    async regenerateSession(given) {
      const session = successors.get(given) ?? given;
      // Do not copy the data of a session that has ended, because that would undo the logout.
      const wasLive = await destroy(session);
      const hasEnded = !wasLive && (session.id !== '' || chains.has(session));
      return createSession<Data, FlashData>(hasEnded ? undefined : (session.data as Data));
    },

    destroyByUser: (user) => store.destroyByUser(user),
    devices: (user, sessionId) => store.devices(user, sessionId),
    destroyDevice: (user, deviceId) => store.destroyDevice(user, deviceId),
    close: () => store.close(),
  };
}

/**
 * The time to live of a session that expires with its cookie. The stored TTL records the kind of expiry: reads extend a
 * session only if it is exactly the idle timeout. So a fixed TTL gets another millisecond if it equals the idle
 * timeout, or is a whole number of seconds, as that of a later deployment may be. Unlike a field, this mark never
 * appears in the session's data, and stores of every release honor it.
 */
function fixedTtlMs(cookieMs: number, idleMs: number): number {
  let ttlMs = Math.ceil(Math.min(cookieMs, limits.ttlMsMax));
  while (ttlMs === idleMs || ttlMs % 1_000 === 0) ttlMs += 1;
  return ttlMs;
}
