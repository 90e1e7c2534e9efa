import { noteDateHeader } from './node-clock.ts';
import { isVerified, login } from './rights.ts';

/** The JSON body of an error response. */
export interface ErrorDocument {
  readonly error?: {
    readonly code: string;
    readonly message: string;
    readonly hint?: string | null;
    /** The role of a token that was refused. */
    readonly role?: string;
  };
}

export class ApiError extends Error {
  readonly code: string;
  /** The suggested next step; may be empty. */
  readonly hint: string;
  /** Whether the token has the role `monitor`, which may not see sessions. */
  readonly needsReadRole: boolean;
  /** Whether a valid token was refused, because of its role or its scope. */
  readonly isOfToken: boolean;

  constructor({ code, message, hint, role }: NonNullable<ErrorDocument['error']>) {
    super(message);
    this.code = code;
    this.hint = hint ?? '';
    this.needsReadRole = code === 'FORBIDDEN' && role === 'monitor';
    this.isOfToken = code === 'FORBIDDEN' && role !== undefined;
  }
}

/**
 * Sends a request to the node that served this page. Paths are relative, to work under a proxy's path prefix.
 * The query travels in a header, because reverse proxies log URLs, and a filter or cursor can contain a session ID.
 * @throws {ApiError}
 */
export async function callApi(path: string, options: Pick<RequestInit, 'method' | 'signal'> = {}): Promise<Response> {
  const [route = '', query] = path.split('?', 2);
  const url = query ? `${route}?queryInHeader` : route;
  const headers = { 'holdfast-tool': 'dashboard', ...(query && { 'holdfast-query': query }) };
  // Without `no-store`, the browser's cache would queue concurrent requests for the same URL.
  const response = await fetch(url, { ...options, headers, cache: 'no-store' }).catch(() => {
    options.signal?.throwIfAborted();
    throw new ApiError({ code: 'UNREACHABLE', message: 'this node is not responding' });
  });
  noteDateHeader(response.headers.get('date'));
  if (response.ok) return response;
  if (response.status === 401) {
    login.abort();
    throw new ApiError({ code: 'NOT_AUTHORISED', message: 'your token is no longer valid' });
  }
  const { error } = (await response.json().catch(() => ({}))) as ErrorDocument;
  // The node can verify the token now, so it will serve the page for that role.
  if (error?.role === 'helpdesk' && !isVerified) location.reload();
  throw new ApiError(
    error ?? { code: 'INTERNAL', message: `unexpected response: HTTP ${response.status} ${response.statusText}` },
  );
}

export function apiErrorOf(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError({ code: 'INTERNAL', message: error instanceof Error ? error.message : String(error) });
}

/** After these errors, a write may have been applied although its response is missing. */
const unknownOutcomes = ['OUTCOME_UNKNOWN', 'TIMEOUT', 'UNREACHABLE', 'INTERNAL'];

/** Describes a failed write, such as `ann is not logged out: …`. */
export function notDone(who: string, done: string, error: unknown): string {
  const { code, message } = apiErrorOf(error);
  if (unknownOutcomes.includes(code)) return `${who} may or may not be ${done}: ${message}. Try again.`;
  return `${who} is not ${done}: ${message}`;
}
