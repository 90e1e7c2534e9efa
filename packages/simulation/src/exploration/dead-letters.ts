import { isLeader, type LocalState, type LocalStep, termOf } from './local-state.ts';
import type { NetworkMessage } from './network-message.ts';

/**
 * Whether a message can never have an effect, so that the search may drop it. Delivering it now must change nothing. It
 * must also be one of these kinds, which stay without effect even if the receiver crashes:
 * - a message from an older term;
 * - a vote, because any later campaign has a higher term;
 * - an acknowledgement to a node that no longer leads that term.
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
