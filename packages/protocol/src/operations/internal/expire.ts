import { answer, each, flag, integer, request, text } from '../../bytes/parts.ts';
import { checkHowMany, checkId } from '../../limits/check-values.ts';
import { systemWrite } from '../definition.ts';

/** Sweep, by the leader: removes those of `ids` that are past their expiry at the entry's time. */
export interface ExpireCommand {
  readonly type: 'expire';
  /** The last of a cleanup: `removedSinceLastCleanup` begins anew after it. It may have no ids. */
  readonly endsCleanup?: boolean;
  readonly ids: readonly string[];
}
export interface Expired {
  readonly removed: number;
  /** All that sweeps removed since a command with `endsCleanup`, this one included. */
  readonly removedSinceLastCleanup: number;
  /** As of `delete`. */
  readonly left: number;
}

export const expire = systemWrite({
  type: 'expire',
  code: 128,
  since: 1,
  changedIdsOf: ({ ids }: ExpireCommand) => ids,
  request: request<ExpireCommand>('expire', { endsCleanup: flag, ids: each(text, 'id') }),
  check({ endsCleanup, ids }) {
    if (endsCleanup !== true || ids.length > 0) checkHowMany(ids.length, 'the expire command', 'id');
    for (const id of ids) checkId(id);
  },
  answer: answer<Expired>({ removed: integer, removedSinceLastCleanup: integer, left: integer }),
});
