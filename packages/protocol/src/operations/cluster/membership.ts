/**
 * Leadership and membership changes. Only the leader makes them; others return NOT_READY. Those that name a node are
 * idempotent.
 */
import { integer, integerOrNull, request, response, text } from '../../bytes/parts.ts';
import { query } from '../definition.ts';
import { memberListCodec } from './members.ts';

/** Transfers leadership to the voter `to`, or if that is null, to one that the leader chooses. */
export interface StepDownQuery {
  readonly type: 'step-down';
  readonly to: number | null;
}
/** Removes a member permanently. Its ID is never reused. */
export interface RemoveMemberQuery {
  readonly type: 'remove-member';
  readonly nodeId: number;
}
/** Replaces the voter `oldId` with the learner `newId`. */
export interface ReplaceMemberQuery {
  readonly type: 'replace-member';
  readonly oldId: number;
  readonly newId: number;
}
/**
 * Promotes a caught-up learner to voter. Promotion is normally automatic, but not if a voter with the same name is
 * down, because the operator may want to replace that voter instead.
 */
export interface PromoteMemberQuery {
  readonly type: 'promote-member';
  readonly nodeId: number;
}
export type MembersQuery = StepDownQuery | RemoveMemberQuery | ReplaceMemberQuery | PromoteMemberQuery;

export const stepDown = query({
  type: 'step-down',
  code: 80,
  access: 'admin',
  keys: 'none',
  request: request<StepDownQuery>('step-down', { to: integerOrNull }),
  /** Name of the node that leads now. */
  answer: response<{ readonly leader: string }>({ leader: text }),
  isLinearizable: () => false,
});

const memberChange = { access: 'admin', keys: 'none', answer: memberListCodec, isLinearizable: () => false } as const;

/** Returns the remaining members. */
export const removeMember = query({
  type: 'remove-member',
  code: 81,
  ...memberChange,
  request: request<RemoveMemberQuery>('remove-member', { nodeId: integer }),
});

export const replaceMember = query({
  type: 'replace-member',
  code: 82,
  ...memberChange,
  request: request<ReplaceMemberQuery>('replace-member', { oldId: integer, newId: integer }),
});

export const promoteMember = query({
  type: 'promote-member',
  code: 83,
  ...memberChange,
  request: request<PromoteMemberQuery>('promote-member', { nodeId: integer }),
});
