/** An API operation. One definition drives both the handler and the OpenAPI document, so they cannot diverge. */

import type { RequestOptions } from '@holdfast/client';
import type { Requester } from '@holdfast/frontend';
import type { HttpResponse } from '../exchange/http-response.ts';
import type { HttpRequest, Method } from '../exchange/route.ts';
import type { SchemaName } from '../openapi/components.ts';
import type { Content } from './content.ts';
import type { Parameters, Values } from './parameter.ts';

export interface Operation<P extends Parameters = Parameters, B = unknown> {
  /** The operation's name in generated clients. */
  readonly name: string;
  readonly method: Method;
  readonly path: string;
  /** One sentence, without the final period. */
  readonly summary: string;
  readonly query?: P;
  readonly body?: Content<B>;
  /** Whether the operation accepts a request ID, so that a retried write is applied only once. Default false. */
  readonly isRepeatable?: boolean;
  /** Whether the operation accepts a reason for the history and the events. Default false. */
  readonly takesReason?: boolean;
  /** Whether a token with the role `helpdesk` may call the operation, although it writes. Default false. */
  readonly isForHelpdesk?: boolean;
  /** The response schema for each media type. */
  readonly responses: Readonly<Record<string, SchemaName | 'Bytes'>>;
  readonly run: (call: Call<P, B>) => Promise<HttpResponse>;
}

/** A parsed and validated request. */
export interface Call<P extends Parameters, B> {
  readonly requester: Requester;
  /** The session ID, given in the path or as `?id=`. Empty if `path` has no `{id}`. */
  readonly id: string;
  readonly query: Values<P>;
  readonly body: B;
  /** Options to pass to `requester`: the timeout, the reason, and the request ID of a retried write. */
  readonly options: RequestOptions;
  readonly request: HttpRequest;
}

/** Type-checks one definition, and erases its type parameters so that it fits in a list of operations. */
export function operation<P extends Parameters, B>(definition: Operation<P, B>): Operation {
  return definition as unknown as Operation;
}
