/** Turns credentials into a principal for every listener, and tells the listener when they stop being valid. */
import {
  type Failure,
  isSameAuthCode,
  isTokenExpired,
  RequestError,
  type TokenRecord,
  timeouts,
  type Verifier,
  verifierOf,
  type WriteSender,
} from '@holdfast/protocol';
import type { Credential } from './credential.ts';
import { localPrincipal, type Principal, rootPrincipal } from './principal.ts';
import { type TokenSource, TokenView } from './token-view.ts';

const RECHECK_MS = 200;

/** Who must present a token: only callers on other hosts, or everyone. */
export type AuthMode = 'remote' | 'always';

export interface Caller {
  /** Set for a browser that asks its user for a token only after a refusal, which is therefore not reported. */
  readonly promptsForLogin?: boolean;
  readonly address: string;
  /** The caller connected over loopback, and shows no sign of being a proxy. */
  readonly isLocal: boolean;
  /**
   * Without a quorum, admit this caller for stale reads only. Set it only if all the caller's requests pass through
   * `authorize`, which enforces that restriction.
   */
  readonly acceptsUnconfirmed?: boolean;
}

/** A successful authentication. */
export interface Grant {
  readonly principal: Principal;
  /** The keys against which the credential was verified; undefined for a trusted local caller. */
  readonly verifier: Verifier | undefined;
}

/** How a listener authenticates its callers. A proxy's implementation delegates the decision to the nodes. */
export interface Authentication extends Pick<Authenticator, 'clock' | 'anonymous' | 'authenticate' | 'watch'> {
  /** Lets a proxy ask the cluster whether a caller needs credentials. After `run`, `anonymous` may admit the caller. */
  readonly anonymousCheck?: {
    appliesTo(caller: Caller): boolean;
    /** Rejects if the cluster is unreachable. */
    run(caller: Caller): Promise<void>;
  };
}

export interface AuthenticatorOptions {
  readonly mode: AuthMode;
  /**
   * Without a quorum, all but monitor tokens stop working after `tokenGraceMs`. This extends that time for stale reads
   * by ID. Default 0.
   */
  readonly staleReadGraceMs?: number;
  readonly clock: { monotonicMs(): number; after(delayMs: number, run: () => void): { cancel(): void } };
  /** Reports a failed authentication. `tokenName` is the name that the caller claimed, and is unverified. */
  readonly onRefusal: (refusal: { address: string; tokenName: string | null; problem: string }) => void;
}

const HINT =
  "specify a valid token with --token-file or HOLDFAST_TOKEN_FILE, or in the client library's option `token`";
const starting: Failure = { code: 'NOT_READY', problem: 'this node is starting' };
const cutOff: Failure = {
  code: 'NO_QUORUM',
  problem:
    'this node cannot reach a quorum to verify the token; the root secret and monitor tokens work without a quorum',
};
/** Ends a connection after a secret rotation. It is retryable, so a client that has the new secret loses no request. */
const rotated: Failure = { code: 'NOT_READY', problem: 'the root secret has changed; authenticate again' };
const quorumRestored: Failure = { code: 'NOT_READY', problem: 'this node has a quorum again; authenticate again' };

export class Authenticator {
  readonly mode: AuthMode;
  readonly clock: AuthenticatorOptions['clock'];
  readonly #options: AuthenticatorOptions;
  readonly #staleReadGraceMs: number;
  #rootSecrets: readonly Uint8Array[] = [];
  #rootVerifiers: readonly Verifier[] = [];
  #tokens: TokenView | undefined;
  readonly #watched = new Set<{ readonly grant: Grant; readonly end: (reason: Failure) => void }>();
  #timer: { cancel(): void } | undefined;

  constructor(options: AuthenticatorOptions) {
    this.mode = options.mode;
    this.clock = options.clock;
    this.#options = options;
    this.#staleReadGraceMs = options.staleReadGraceMs ?? 0;
  }

  /** The current root secret and, during a rotation, the next. If empty, only local callers are served. */
  get rootSecrets(): readonly Uint8Array[] {
    return this.#rootSecrets;
  }

  set rootSecrets(secrets: readonly Uint8Array[]) {
    this.#rootSecrets = secrets;
    this.#rootVerifiers = secrets.map(verifierOf);
  }

  /** @param source the replicated token table; undefined while the node's replica is not running */
  useTokens(source: TokenSource | undefined): void {
    this.#tokens = source && new TokenView(source, () => this.clock.monotonicMs());
    this.#schedule();
  }

  /** The grant for a caller without credentials; undefined if that caller must authenticate. */
  anonymous({ address, isLocal }: Caller): Grant | undefined {
    return isLocal && this.mode === 'remote' ? { principal: localPrincipal(address), verifier: undefined } : undefined;
  }

  /**
   * Checks a caller's credentials. Synchronous unless the token table must be confirmed with the leader first.
   * @param credentials during a rotation, the old and the new one. The last valid one is used, as it outlives the
   *   other.
   * @throws {RequestError} NOT_AUTHORISED; NOT_READY or NO_QUORUM when this node cannot verify a token now
   */
  authenticate(caller: Caller, credentials: readonly Credential[]): Grant | Promise<Grant> {
    const tokenName = credentials.findLast((credential) => credential.tokenName !== null)?.tokenName ?? null;
    const refuse = (problem: string, hint = HINT): never => {
      const isPrompt = caller.promptsForLogin === true && credentials.length === 0;
      if (!isPrompt) this.#options.onRefusal({ address: caller.address, tokenName, problem });
      throw new RequestError({ code: 'NOT_AUTHORISED', problem, hint });
    };
    const hasRoot = this.#rootSecrets.length > 0;
    if (!hasRoot && !caller.isLocal)
      refuse('this node accepts only local connections', 'to allow remote clients, start it with --token-file');
    // If this node has no root secret, a caller who presents one is treated as having no credentials.
    if (credentials.length === 0 || (!hasRoot && tokenName === null)) {
      return this.anonymous(caller) ?? refuse('a token is required');
    }
    const grant = this.#match(caller, credentials);
    if (grant?.principal.role === 'root') return grant;
    if (tokenName === null) return refuse('the token is not valid for this cluster');
    const tokens = this.#tokens;
    if (tokens === undefined) throw new RequestError(starting);
    if (grant !== undefined && (tokens.isRecent || worksWithoutQuorum(grant))) {
      tokens.refresh();
      return grant;
    }
    if (grant !== undefined && caller.acceptsUnconfirmed && this.#allowsStaleReads(tokens))
      return { ...grant, principal: { ...grant.principal, isUnconfirmed: true } };
    // This node may not have applied the token's creation or revocation yet, so catch up with the leader first.
    return tokens.confirm().then(
      () => this.#match(caller, credentials) ?? refuse(`the token ${tokenName} is invalid, expired or revoked`),
      (error: unknown) => {
        throw error instanceof RequestError && error.code === 'NOT_READY'
          ? error
          : new RequestError(cutOff, { cause: error });
      },
    );
  }

  /**
   * Calls `end` once when a grant stops being valid, so that its connection or stream can be closed.
   * @returns a function that stops watching
   */
  watch(grant: Grant, end: (reason: Failure) => void): () => void {
    if (grant.verifier === undefined) return () => {};
    const entry = { grant, end };
    this.#watched.add(entry);
    this.#schedule();
    return () => {
      this.#watched.delete(entry);
      this.#schedule();
    };
  }

  /**
   * Keeps a native client's writes from being proposed once its access token has ended. Closing the connection is not
   * enough, because its writes outlive it. Undefined if the grant is not that of an access token.
   */
  senderOf(grant: Grant): WriteSender | undefined {
    if (grant.principal.role === 'root') return undefined;
    // All writes of a batch ask with the same time, so they share one check.
    let checkedAtMs: number | undefined;
    let hasEnded = true;
    const validity: WriteSender['validity'] = (nowMs, _leaderSinceMs, _graceMs, waitedMs = 0) => {
      if (nowMs !== checkedAtMs) hasEnded = this.#whyEnded(grant) !== undefined;
      checkedAtMs = nowMs;
      if (hasEnded) return 'never';
      // A proposal cannot be recalled, so a write with a long timeout gets a series of shorter ones. They grow as it
      // waits, or none would outlast a slow link.
      return this.#tokens?.isRecent ? nowMs + Math.max(timeouts.requestMs, waitedMs) : 'later';
    };
    return { hasStrictTimeout: true, validity };
  }

  #match({ address }: Caller, credentials: readonly Credential[]): Grant | undefined {
    for (const credential of credentials.toReversed()) {
      const root = this.#rootVerifiers.find((verifier) => credential.matches(verifier));
      if (root !== undefined) return { principal: rootPrincipal(address), verifier: root };
      const token = credential.tokenName === null ? undefined : this.#unexpired(credential.tokenName);
      if (token !== undefined && credential.matches(token))
        return { principal: principalOf(token, address), verifier: token };
    }
    return undefined;
  }

  #unexpired(name: string): TokenRecord | undefined {
    if (this.#tokens === undefined) return undefined;
    const { source } = this.#tokens;
    const token = source.find(name);
    return token === undefined || isTokenExpired(token, source.nowMs()) ? undefined : token;
  }

  #allowsStaleReads(tokens: TokenView): boolean {
    return tokens.isCutOff && tokens.ageMs < timeouts.tokenGraceMs + this.#staleReadGraceMs;
  }

  /**
   * Whether to sync the token table with the leader even without clients. The grace period for stale reads counts from
   * the last sync. If an idle node did not sync, that period could be over before an outage even begins.
   */
  get #confirmsWhileIdle(): boolean {
    return this.#staleReadGraceMs > 0 && this.#tokens !== undefined;
  }

  /** Grants are polled, since many things end them: log entries, snapshots, expiry, partitions, a changed token file. */
  #schedule(): void {
    if (this.#watched.size > 0 || this.#confirmsWhileIdle)
      this.#timer ??= this.clock.after(RECHECK_MS, () => this.#recheck());
    else {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
  }

  #recheck(): void {
    this.#timer = undefined;
    if (this.#confirmsWhileIdle) this.#tokens?.refresh();
    for (const entry of this.#watched) {
      const reason = this.#whyEnded(entry.grant);
      if (reason === undefined) continue;
      this.#watched.delete(entry);
      entry.end(reason);
    }
    this.#schedule();
  }

  #whyEnded(grant: Grant): Failure | undefined {
    const { principal, verifier } = grant;
    if (principal.role === 'root')
      return this.#rootVerifiers.some((root) => isSame(root, verifier)) ? undefined : rotated;
    if (this.#tokens === undefined) return starting;
    if (!isSame(this.#unexpired(principal.name), verifier)) {
      return { code: 'NOT_AUTHORISED', problem: `the token ${principal.name} has expired or was revoked`, hint: HINT };
    }
    this.#tokens.refresh();
    // Without a quorum, a token allows at most stale reads. A connection's rights cannot change, so close it when the
    // quorum is lost or regained. That also ends its watches and writes.
    if (principal.isUnconfirmed) {
      if (this.#tokens.isRecent) return quorumRestored;
      return this.#allowsStaleReads(this.#tokens) ? undefined : cutOff;
    }
    return this.#tokens.isCutOff && !worksWithoutQuorum(grant) ? cutOff : undefined;
  }
}

/** Monitoring tokens stay valid without a quorum: they expose no data, and are needed most during an outage. */
function worksWithoutQuorum({ principal }: Grant): boolean {
  return principal.role === 'monitor';
}

function isSame(left: Verifier | undefined, right: Verifier | undefined): boolean {
  return (
    left !== undefined && right !== undefined && (left === right || isSameAuthCode(left.storedKey, right.storedKey))
  );
}

function principalOf({ name, role, prefix, db }: TokenRecord, address: string): Principal {
  const scope = prefix === null && db === null ? undefined : { prefix: prefix ?? '', db: db ?? 0 };
  return { name, role, scope, address };
}
