import { request, text } from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { checkId, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { metadataAnswer } from '../shared/session-body.ts';
import { part } from '../txn-part.ts';

/** Gives a live session another id; the old one is gone. Its data, times and labels stay, saves based on it are dropped. */
export interface RegenerateCommand {
  readonly type: 'regenerate';
  readonly id: string;
  /** CONFLICT when there is a live session of that id. */
  readonly newId: string;
}

export const regenerate = part({
  type: 'regenerate',
  code: 6,
  access: 'write',
  keys: 'named',
  since: 1,
  grows: false,
  idsOf: ({ id, newId }: RegenerateCommand) => [id, newId],
  request: request<RegenerateCommand>('regenerate', { id: text, newId: text }),
  check({ id, newId }) {
    checkId(id);
    // The session may have a user.
    checkText(newId, 'the session id', limits.userSessionIdBytesMax);
    if (id === newId) throw invalid('the new id is the same as the old id', 'use a different id');
  },
  // Of the session under its new id.
  answer: metadataAnswer,
  shape: { id: 'text', newId: 'text' },
  commandOf: (write: RegenerateCommand) => write,
});
