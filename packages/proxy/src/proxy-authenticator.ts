import { isOnLoopback } from '@holdfast/client/internal';
import type { AuditLog, Authentication, Caller, Credential, Grant } from '@holdfast/frontend';
import { describe, type Failure, failureOf, RequestError, type Verifier } from '@holdfast/protocol';
import { ReplyError } from '@holdfast/redis/proxy';
import type { ProxyContext, ProxySettings } from './context.ts';
import { needsNoPassword, type Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';

const wrongPassword: Failure = { code: 'NOT_AUTHORISED', problem: 'the user or the password is wrong', hint: '' };
/** A placeholder that marks a grant as based on a password. It matches no password, since only nodes verify them. */
const verifiedByNodes: Verifier = { storedKey: new Uint8Array(0), serverKey: new Uint8Array(0) };

/**
 * Gives each caller the rights that the nodes grant its password. A caller on this host without a password uses
 * `localToken`. If no local token is configured, that caller gets the rights that nodes give anonymous local programs.
 * Like a node, the proxy grants those rights only to callers that connect over loopback.
 */
export class ProxyAuthenticator implements Authentication {
  readonly clock: Authentication['clock'];
  /** All callers come through a Unix socket. They are local, but not on loopback. */
  isOnUnixSocket = false;
  readonly #context: ProxyContext;
  readonly #settings: ProxySettings;
  readonly #upstreams: Upstreams;
  readonly #audit: AuditLog;
  /** Whether a configured node has a loopback address. Such a node may trust the proxy without a token. */
  readonly #hasLocalNode: boolean;

  constructor(context: ProxyContext, settings: ProxySettings, upstreams: Upstreams, audit: AuditLog) {
    this.clock = context.clock;
    this.#context = context;
    this.#settings = settings;
    this.#upstreams = upstreams;
    this.#audit = audit;
    this.#hasLocalNode = settings.nodes.some(isOnLoopback);
  }

  readonly anonymousCheck = {
    appliesTo: ({ isLocal }: Caller): boolean => {
      const { localToken } = this.#settings;
      return localToken === undefined ? isLocal && this.#hasLocalNode : isLocal || this.isOnUnixSocket;
    },
    run: async (): Promise<void> => {
      const secret = this.#settings.localToken?.();
      if (this.#upstreams.confirmed(secret) !== undefined) return;
      try {
        await this.#upstreams.confirm(secret);
      } catch (error) {
        const failure = failureOf(error);
        if (failure.code !== 'NOT_AUTHORISED') throw unchecked(failure);
        if (secret !== undefined) this.#audit.refusal(null, 'the local token', describe(failure));
      }
    },
  };

  anonymous(caller: Caller): Grant | undefined {
    if (!this.anonymousCheck.appliesTo(caller)) return undefined;
    const upstream = this.#upstreams.confirmed(this.#settings.localToken?.());
    return upstream && this.#grant(upstream, caller, undefined);
  }

  /**
   * @throws {RequestError} NOT_AUTHORISED
   * @throws {ReplyError} LOADING, which clients retry, if the nodes cannot be asked
   */
  authenticate(caller: Caller, [credential]: readonly Credential[]): Grant | Promise<Grant> {
    const tokenName = credential?.tokenName ?? null;
    const refuse = (failure: Failure): never => {
      if (failure.code !== 'NOT_AUTHORISED') throw unchecked(failure);
      this.#context.counters.refusedPasswords += 1;
      this.#audit.refusal(tokenName, caller.address, describe(failure));
      throw new RequestError(failure);
    };
    const password = credential?.password;
    if (password === undefined || password.length === 0) return refuse(wrongPassword);
    const confirmed = this.#upstreams.confirmed(password);
    if (confirmed !== undefined) return this.#grant(confirmed, caller, verifiedByNodes);
    return this.#upstreams.confirm(password).then(
      (upstream) => this.#grant(upstream, caller, verifiedByNodes),
      (error) => {
        const failure = failureOf(error);
        // Nodes without a root secret check no passwords, and reply to a local caller's AUTH that no password is
        // needed. To give the same reply, return a grant without a verifier. That grant gives no access to data.
        if (failure !== needsNoPassword || !caller.isLocal) return refuse(failure);
        return { principal: { name: '', role: 'monitor', scope: undefined, address: '' }, verifier: undefined };
      },
    );
  }

  watch({ principal }: Grant, end: (reason: Failure) => void): () => void {
    const connections = this.#upstreams.of(principal)?.connections;
    connections?.add(end);
    return () => void connections?.delete(end);
  }

  #grant(upstream: Upstream, { address }: Caller, verifier: Verifier | undefined): Grant {
    return { principal: this.#upstreams.principalOf(upstream, address), verifier };
  }
}

function unchecked(failure: Failure): ReplyError {
  return new ReplyError(`LOADING the proxy cannot authenticate this connection now: ${describe(failure)}`);
}
