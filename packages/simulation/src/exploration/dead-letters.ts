import { isLeader, type LocalState, type LocalStep, termOf } from './local-state.ts';
import type { NetworkMessage } from './network-message.ts';

/**
 * Whether a message can never have an effect, so that states with and without it are equivalent. That holds if it has
 * no effect now and stays obsolete even after its receiver crashes: a vote counts only in a campaign, every campaign
 * raises the term, and an acknowledgement counts only while the receiver leads its term.
 * @param step computes the effect of delivering the message now
 */
export function isDead(receiver: LocalState, { message }: NetworkMessage, step: () => LocalStep): boolean {
  const { type, term } = message;
  if (term === 0 || receiver.disk.durableTerm < term) return false;
  const isOver = receiver.disk.durableTerm > term;
  const isLateVote = type === 'MsgVoteResp';
  const isLateResponse = type === 'MsgAppResp' && !(isLeader(receiver) && termOf(receiver) === term);
  if (!isOver && !isLateVote && !isLateResponse) return false;
  const { after, sent } = step();
  return after === receiver && sent.length === 0;
}
