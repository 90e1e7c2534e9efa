import {
  boolean,
  choice,
  integer,
  members,
  nestedOrNull,
  request,
  response,
  text,
  textOrNull,
  texts,
} from '../../bytes/parts.ts';
import { query } from '../definition.ts';

/** Reports the receiving node's keys. `rotate` starts re-encrypting its data with the newest key in its key file. */
export interface KeysQuery {
  readonly type: 'keys';
  readonly rotate: boolean;
}
/** The encryption keys of one node. */
export interface KeyReport {
  /** Name of the node. */
  readonly node: string;
  /** The IDs of the newest key in the key file, and of the keys that stored files use. Null without encryption. */
  readonly keys: { readonly newest: string; readonly inUse: readonly string[] } | null;
  readonly rotation: KeyRotationState | null;
}
/** The rotation in progress, or the last one since the node started. */
export interface KeyRotationState {
  readonly phase: 'log' | 'state' | 'checkpoint' | 'done' | 'failed';
  /** The storage engine's records examined so far. */
  readonly records: number;
  /** Why the rotation failed. */
  readonly problem: string | null;
}

export const keys = query({
  type: 'keys',
  code: 79,
  access: ({ rotate }: KeysQuery) => (rotate ? 'admin' : 'monitor'),
  keys: 'none',
  request: request<KeysQuery>('keys', { rotate: boolean }),
  answer: response<KeyReport>({
    node: text,
    keys: nestedOrNull(members({ newest: text, inUse: texts })),
    rotation: nestedOrNull(
      members<KeyRotationState>({
        phase: choice('log', 'state', 'checkpoint', 'done', 'failed'),
        records: integer,
        problem: textOrNull,
      }),
    ),
  }),
  isLinearizable: () => false,
  isAlwaysServed: true,
});
