import type { IncomingHttpHeaders } from 'node:http';
import type { Requester } from '@holdfast/frontend';
import type { Answer } from './answer.ts';

/** `anyone` who reaches the port; `members`: who has the cluster's token, or runs on the same machine. */
type Access = 'anyone' | 'members';
export type Method = 'GET' | 'PUT' | 'POST' | 'PATCH' | 'DELETE';

/** One thing that can be asked. */
export interface Route {
  readonly method: Method;
  /** Such as `/v1/sessions/{id}`: a name in braces stands for one part of the path. */
  readonly path: string;
  readonly access: Access;
  /** As an operation object of OpenAPI, with a summary. What is below `/v1/` must have one. */
  readonly description?: Description;
  /** What it throws becomes an answer too. */
  readonly answer: (asked: Asked) => Answer | Promise<Answer>;
}

export interface Description {
  /** The name of the operation in clients that are generated. */
  readonly operationId: string;
  readonly summary: string;
  /** Also `parameters`, `requestBody` and `responses`, as OpenAPI has them. */
  readonly [member: string]: unknown;
}

/** What somebody asked. */
export interface Asked {
  /** Submits requests with the caller's rights. Not available on routes for `anyone`. */
  readonly requester: Requester;
  /** The parts of the path that the route names, decoded. */
  readonly parts: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  /** Aborts when whoever asked has gone. */
  readonly signal: AbortSignal;
  /** @throws {RequestError} TOO_LARGE, as soon as that is known */
  readonly body: (sizeBytesMax: number) => Promise<Uint8Array>;
}
