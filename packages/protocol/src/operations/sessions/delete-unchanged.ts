import { answer, each, integer, members, request, text } from '../../bytes/parts.ts';
import { checkCount, checkHowMany, checkId } from '../../limits/check-values.ts';
import { write } from '../definition.ts';

/** Removes those of the sessions that are as they were seen: for deletions by a list that was read before. */
export interface DeleteUnchangedCommand {
  readonly type: 'delete-unchanged';
  readonly sessions: readonly { readonly id: string; readonly revision: number }[];
}
export interface DeletedUnchanged {
  readonly deleted: number;
  /** Live sessions that were not as seen, and stayed. */
  readonly changed: number;
  /** As of `delete`. */
  readonly left: number;
}

export const deleteUnchanged = write({
  type: 'delete-unchanged',
  code: 10,
  access: 'write',
  keys: 'named',
  since: 1,
  grows: false,
  idsOf: ({ sessions }: DeleteUnchangedCommand) => sessions.map(({ id }) => id),
  request: request<DeleteUnchangedCommand>('delete-unchanged', {
    sessions: each(members({ id: text, revision: integer })),
  }),
  check({ sessions }) {
    checkHowMany(sessions.length, 'the delete command', 'session');
    for (const { id, revision } of sessions) {
      checkId(id);
      checkCount(revision, 'the revision to compare with');
    }
  },
  answer: answer<DeletedUnchanged>({ deleted: integer, changed: integer, left: integer }),
});
