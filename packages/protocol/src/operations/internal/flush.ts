import { boolean, integer, members, nestedOrNull, request, response, text, trailing } from '../../bytes/parts.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { maintenance, systemWrite } from '../definition.ts';
import type { Scope } from '../shared/scope.ts';

/** Records a Redis flush, so that a restore does not revive the flushed sessions. It deletes nothing itself. */
export interface FlushCommand {
  readonly type: 'flush';
  /** Null for all databases. */
  readonly scope: Scope | null;
  /** Set for a FLUSHDB. Since state machine version 11. */
  readonly sparesLogins?: boolean | undefined;
  /** Not encoded: the database of a FLUSHDB, which a proxy sends to its node. */
  readonly database?: number | undefined;
}

export const flush = systemWrite({
  type: 'flush',
  code: 149,
  since: sinceVersion.mergeRule,
  sinceOf: ({ sparesLogins }: Omit<FlushCommand, 'database'>) =>
    sparesLogins === undefined ? sinceVersion.mergeRule : sinceVersion.flushSparesLogins,
  changedIdsOf: () => [],
  ...maintenance,
  request: request<Omit<FlushCommand, 'database'>>('flush', {
    scope: nestedOrNull(members<Scope>({ prefix: text, db: integer })),
    sparesLogins: trailing(boolean),
  }),
  answer: response<Record<never, never>>({}),
});
