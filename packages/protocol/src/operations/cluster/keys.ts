import {
  answer,
  boolean,
  choice,
  integer,
  members,
  nestedOrNull,
  request,
  text,
  textOrNull,
  texts,
} from '../../bytes/parts.ts';
import { query } from '../definition.ts';

/** Of the asked node alone. `rotate` begins to seal all that it stores with the newest key of its key file. */
export interface KeysQuery {
  readonly type: 'keys';
  readonly rotate: boolean;
}
/** The encryption keys of one node. */
export interface KeyReport {
  /** Name of the node. */
  readonly node: string;
  /** Null when the node does not encrypt. Else ids of keys: the newest of the key file, and those that files are sealed with. */
  readonly keys: { readonly newest: string; readonly inUse: readonly string[] } | null;
  readonly rotation: KeyRotationState | null;
}
/** A rotation that runs, or the last one since the node's start. */
export interface KeyRotationState {
  readonly phase: 'log' | 'state' | 'checkpoint' | 'done' | 'failed';
  /** Records of the state looked at so far. */
  readonly records: number;
  /** Why it failed. */
  readonly problem: string | null;
}

export const keys = query({
  type: 'keys',
  code: 79,
  access: ({ rotate }: KeysQuery) => (rotate ? 'admin' : 'monitor'),
  keys: 'none',
  request: request<KeysQuery>('keys', { rotate: boolean }),
  answer: answer<KeyReport>({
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
  isAlwaysAnswered: true,
});
