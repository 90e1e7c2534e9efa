/** Better Auth tells its storage nothing about a call's request, but shares that between its own copies in a global variable. */

/** The part of Better Auth's hook context that `confirmSignOut` uses. */
export interface HookContext {
  readonly path: string;
  readonly context: {
    readonly secret: string;
    readonly authCookies: { readonly sessionToken: { readonly name: string } };
  };
  getSignedCookie(name: string, secret: string): Promise<string | false | null | undefined>;
}

interface AuthRequest extends HookContext {
  readonly context: HookContext['context'] & { readonly session?: { readonly session: { token: string } } | null };
  /** Builds the reply. */
  json(...body: unknown[]): unknown;
}

interface Shared {
  readonly context?: { readonly endpointContextAsyncStorage?: { getStore(): AuthRequest | undefined } };
}

const shared = Symbol.for('better-auth:global');

function requests() {
  return (globalThis as { [shared]?: Shared })[shared]?.context?.endpointContextAsyncStorage;
}

/** False for a release of Better Auth that lacks the variable, such as 1.3. */
export function sharesRequests(): boolean {
  return requests() !== undefined;
}

/** Returns undefined outside Better Auth's endpoints. */
export function currentRequest(): AuthRequest | undefined {
  return requests()?.getStore();
}
