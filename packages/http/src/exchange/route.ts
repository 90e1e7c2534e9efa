import type { IncomingHttpHeaders } from 'node:http';
import type { Requester } from '@holdfast/frontend';
import type { HttpResponse } from './http-response.ts';

/**
 * A route for `anyone` needs no authentication. A route for `members` needs a token, though a node may exempt loopback
 * callers.
 */
type Access = 'anyone' | 'members';
export type Method = 'GET' | 'PUT' | 'POST' | 'PATCH' | 'DELETE';

export interface Route {
  readonly method: Method;
  /** A pattern such as `/v1/sessions/{id}`, in which a name in braces matches one path segment. */
  readonly path: string;
  readonly access: Access;
  /** The OpenAPI operation object. Required for routes under `/v1/`. */
  readonly description?: Description;
  /** Replaces the error response while the node cannot verify the caller's token. It must reveal nothing of the cluster. */
  readonly unverifiedResponse?: HttpResponse;
  /** A browser first asks for this route without a token, and then prompts for one. That is not audited as a refusal. */
  readonly promptsForLogin?: boolean;
  /** Handles the request. A thrown error becomes an error response. */
  readonly handle: (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;
}

export interface Description {
  /** The operation's name in generated clients. */
  readonly operationId: string;
  readonly summary: string;
  /** Other OpenAPI fields, such as `parameters`, `requestBody` and `responses`. */
  readonly [member: string]: unknown;
}

export interface HttpRequest {
  /** Submits operations to the cluster with the caller's rights. Not available on routes for `anyone`. */
  readonly requester: Requester;
  /** The decoded path parameters. */
  readonly parts: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  /** Aborts when the response ends or the client disconnects. */
  readonly signal: AbortSignal;
  /** Reads the body. @throws {RequestError} TOO_LARGE or OVERLOADED, as soon as a limit is exceeded */
  readonly body: (sizeBytesMax: number) => Promise<Uint8Array>;
}
