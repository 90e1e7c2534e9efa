import {
  type Authentication,
  type Caller,
  type Credential,
  type Grant,
  invalidCredential,
  type Principal,
  passwordCredential,
} from '@holdfast/frontend';
import { isRequestError } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';

export const DEFAULT_USER = 'default';
/** ioredis fails all queued commands when AUTH fails, so AUTH waits for a node that is starting. */
const START_WAIT_MS = 8_000;
const RETRY_MS = 100;

/** The authentication state of one connection to the Redis or Sentinel listener. */
export class Login {
  readonly #authenticator: Authentication;
  readonly #caller: Caller;
  readonly #onRevoked: () => void;
  readonly #onWait: (() => void) | undefined;
  #grant: Grant | undefined;
  #unwatch: (() => void) | undefined;
  /** Once set, the connection never falls back to the rights that loopback clients have without a password. */
  #hasPresentedToken = false;
  #isClosed = false;

  /**
   * @param onRevoked must close the connection, as Redis does when a user is deleted
   * @param onWait called when a token must be confirmed with the cluster
   */
  constructor(authenticator: Authentication, caller: Caller, onRevoked: () => void, onWait?: () => void) {
    this.#authenticator = authenticator;
    this.#caller = caller;
    this.#onRevoked = onRevoked;
    this.#onWait = onWait;
    this.reset();
  }

  /** Undefined: not authenticated. */
  get principal(): Principal | undefined {
    return this.#grant?.principal;
  }

  /** True in a proxy that must still ask the cluster what this client may do without a password. */
  get isUndecided(): boolean {
    if (this.#grant !== undefined || this.#hasPresentedToken) return false;
    return this.#authenticator.anonymousCheck?.appliesTo(this.#caller) === true;
  }

  /**
   * Asks the cluster what the client may do without a password. Call while `isUndecided`. Rejects if the cluster is
   * unavailable.
   */
  async decide(): Promise<void> {
    await this.#authenticator.anonymousCheck?.run(this.#caller);
    if (!this.#isClosed) this.reset();
  }

  get hasPassword(): boolean {
    return this.#grant?.verifier !== undefined;
  }

  /**
   * As in Redis, a failure keeps an earlier authentication.
   * @param user ignored for a token, which holds its own name, so that an application can change the password alone.
   *   The root secret needs `default` or `root`.
   * @param waitMs how long to retry while the node is not ready
   * @throws {ReplyError} for a wrong password
   * @throws {RequestError} when the node cannot verify a token now
   */
  async authenticate(user: string, password: Uint8Array, waitMs = START_WAIT_MS): Promise<void> {
    const credential = passwordCredential(password);
    this.#hasPresentedToken ||= credential.tokenName !== null;
    if (!this.hasPassword) this.reset();
    const fitsUser = credential.tokenName !== null || user === DEFAULT_USER || user === 'root';
    const grant = await this.#verify(fitsUser ? credential : invalidCredential, waitMs);
    if (grant.verifier === undefined) throw user === DEFAULT_USER ? noPassword() : wrongPassword();
    if (!this.#isClosed) this.#use(grant);
  }

  reset(): void {
    this.#use(this.#hasPresentedToken ? undefined : this.#authenticator.anonymous(this.#caller));
  }

  close(): void {
    this.#isClosed = true;
    this.#unwatch?.();
  }

  async #verify(credential: Credential, waitMs: number): Promise<Grant> {
    for (let leftMs = waitMs; ; leftMs -= RETRY_MS) {
      try {
        const grant = this.#authenticator.authenticate(this.#caller, [credential]);
        if (grant instanceof Promise) this.#onWait?.();
        return await grant;
      } catch (error) {
        const code = isRequestError(error) ? error.code : undefined;
        if (code === 'NOT_AUTHORISED') throw wrongPassword();
        if (code !== 'NOT_READY' || leftMs <= 0 || this.#isClosed) throw error;
      }
      await new Promise<void>((resolve) => this.#authenticator.clock.after(RETRY_MS, resolve));
    }
  }

  #use(grant: Grant | undefined): void {
    this.#unwatch?.();
    this.#grant = grant;
    this.#unwatch = grant && this.#authenticator.watch(grant, this.#onRevoked);
  }
}

function wrongPassword(): ReplyError {
  return new ReplyError('WRONGPASS invalid username-password pair or user is disabled.');
}

function noPassword(): ReplyError {
  return new ReplyError(
    'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
  );
}
