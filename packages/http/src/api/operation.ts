/** What the API offers. One definition answers requests and describes them, so that neither is without the other. */

import type { RequestOptions } from '@holdfast/client';
import type { Requester } from '@holdfast/frontend';
import type { Answer } from '../exchange/answer.ts';
import type { Asked, Method } from '../exchange/route.ts';
import type { SchemaName } from '../openapi/components.ts';
import type { Content } from './content.ts';
import type { Parameters, Values } from './parameter.ts';

export interface Operation<P extends Parameters = Parameters, B = unknown> {
  /** Its name in clients that are generated. */
  readonly name: string;
  readonly method: Method;
  readonly path: string;
  /** One sentence without its dot. */
  readonly summary: string;
  readonly query?: P;
  readonly body?: Content<B>;
  /** One write: sent again under its request id, it is applied once. Default false. */
  readonly isRepeatable?: boolean;
  /** What it answers, by media type. */
  readonly answers: Readonly<Record<string, SchemaName | 'Bytes'>>;
  readonly run: (call: Call<P, B>) => Promise<Answer>;
}

/** One request, read and checked. */
export interface Call<P extends Parameters, B> {
  readonly requester: Requester;
  /** Of the session that the path names; empty where it names none. */
  readonly id: string;
  readonly query: Values<P>;
  readonly body: B;
  /** For the requester: the time limit, and the id of a write that is repeated. */
  readonly options: RequestOptions;
  readonly asked: Asked;
}

/** Checks the types of a definition, which a list of them cannot tell. */
export function operation<P extends Parameters, B>(definition: Operation<P, B>): Operation {
  return definition as unknown as Operation;
}
