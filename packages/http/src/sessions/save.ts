import { type ConflictPolicy, type FieldChanges, invalid, type UserLimit } from '@holdfast/protocol';
import { fields } from '../api/content.ts';
import { operation } from '../api/operation.ts';
import { json } from '../exchange/http-response.ts';
import { metadataResponse } from './session-response.ts';

interface Save extends FieldChanges {
  readonly baseRevision: number;
  readonly conflict?: string;
  readonly ttlMs?: number;
  readonly lifetimeMs?: number;
  readonly user?: string;
  readonly tags?: readonly string[];
  readonly userLimit?: UserLimit;
}

const policies: readonly ConflictPolicy[] = ['merge', 'last-write', 'reject'];

export const save = operation({
  name: 'saveSession',
  method: 'POST',
  path: '/v1/sessions/{id}/save',
  summary: 'Saves the changes made since the session was read; writes nothing if it has expired or been deleted',
  body: fields<Save>({
    baseRevision: 'number',
    'set?': 'object',
    'unset?': 'texts',
    'conflict?': 'text',
    'ttlMs?': 'number',
    'lifetimeMs?': 'number',
    'user?': 'text',
    'tags?': 'texts',
    'userLimit?': 'user limit',
  }),
  isRepeatable: true,
  responses: { 'application/json': 'Saved' },
  async run({ requester, id, body, options }) {
    const { baseRevision, set, unset, conflict = 'merge', user, tags, userLimit, ...ends } = body;
    const labels = { ...(user !== undefined && { user }), ...(tags && { tags }), ...(userLimit && { userLimit }) };
    const { metadata, conflicts } = await requester.save(
      id,
      baseRevision,
      { ...(set && { set }), ...(unset && { unset }) },
      {
        ...ends,
        ...(Object.keys(labels).length > 0 && { labels }),
        conflict: policyOf(conflict),
        ...options,
      },
    );
    if (metadata === null) return json({ id, saved: false, conflicts, metadata });
    return metadataResponse(requester, id, metadata, { saved: true, conflicts });
  },
});

function policyOf(given: string): ConflictPolicy {
  const policy = policies.find((one) => one === given);
  if (policy !== undefined) return policy;
  throw invalid('unknown conflict policy', `specify one of: ${policies.join(', ')}`);
}
