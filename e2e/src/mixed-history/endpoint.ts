/** A client of one node's listener, with the requests that all protocols support. */
import type { Output } from '../../../packages/linearizability/src/index.ts';

export type KeyRequest =
  | { readonly type: 'store' | 'create'; readonly key: string; readonly value: string }
  /** With a field: the number in it. */
  | { readonly type: 'read'; readonly key: string; readonly field?: string }
  /** `increment` answers the sum as its value. */
  | { readonly type: 'delete' | 'take' | 'increment'; readonly key: string };

export interface Endpoint {
  /** The node that is asked. */
  readonly node: string;
  /** Where clients of this kind can count: in a text, or in the field `visits`. */
  readonly countsIn: 'text' | 'field';
  /** @throws {Unanswered} */
  execute(request: KeyRequest): Promise<Output>;
  close(): Promise<void>;
}

/** The request got no result: it was certainly not applied (`fail`), or its outcome is unknown (`info`). */
export class Unanswered extends Error {
  override readonly name = 'Unanswered';
  readonly status: 'fail' | 'info';
  constructor(status: 'fail' | 'info') {
    super(status);
    this.status = status;
  }
}

export const countedField = 'visits';
export const token = 'the-token-of-this-test-cluster';
export const timeoutMs = 8_000;
