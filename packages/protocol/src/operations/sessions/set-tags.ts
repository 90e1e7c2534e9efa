import { integer, request, text, texts } from '../../bytes/parts.ts';
import { checkLabels } from '../../limits/check-client.ts';
import { checkCount, checkId } from '../../limits/check-values.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { write } from '../definition.ts';
import { metadataCodec } from '../shared/session-body.ts';

/** Replaces a session's tags, and changes nothing else, not even its expiry. Never creates a session. */
export interface SetTagsCommand {
  readonly type: 'set-tags';
  readonly id: string;
  readonly tags: readonly string[];
  /** The command fails with CONFLICT unless the session has this revision. */
  readonly ifRevision: number;
}

export const setTags = write({
  type: 'set-tags',
  code: 26,
  access: 'write',
  keys: 'named',
  since: sinceVersion.addressTags,
  grows: true,
  idsOf: ({ id }: SetTagsCommand) => [id],
  createdIdsOf: () => [],
  deletedIdsOf: () => [],
  usersOf: () => [],
  isHarmlessLate: true,
  budget: 'writes',
  isDeletion: false,
  rewrites: true,
  request: request<SetTagsCommand>('set-tags', { id: text, tags: texts, ifRevision: integer }),
  check({ id, tags, ifRevision }) {
    checkId(id);
    checkLabels(id, { user: null, tags, userLimit: null });
    checkCount(ifRevision, 'the revision to compare with');
  },
  answer: metadataCodec,
});
