/** What operators ask about who leads and who is in. Only the leader does it; others answer NOT_READY. Asked twice, it does no harm. */
import { answer, integer, integerOrNull, request, text } from '../../bytes/parts.ts';
import { query } from '../definition.ts';
import { memberListAnswer } from './members.ts';

/** Lets that voter lead; null: the one that can soonest. */
export interface StepDownQuery {
  readonly type: 'step-down';
  readonly to: number | null;
}
/** For good: its id never comes back. */
export interface RemoveMemberQuery {
  readonly type: 'remove-member';
  readonly nodeId: number;
}
/** Makes the learner `newId` a voter in the place of `oldId`. */
export interface ReplaceMemberQuery {
  readonly type: 'replace-member';
  readonly oldId: number;
  readonly newId: number;
}
/** Makes a voter of a learner that has caught up, and of which nobody knows whether it stands in for another one. */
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
  answer: answer<{ readonly leader: string }>({ leader: text }),
  isLinearizable: () => false,
});

const memberChange = { access: 'admin', keys: 'none', answer: memberListAnswer, isLinearizable: () => false } as const;

/** Answers the members that are left. */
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
