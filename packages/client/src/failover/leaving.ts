/**
 * Decides which pending requests are resent when a client leaves a node. The others finish on the old connection, which then
 * closes. A healthy node keeps its requests, because resending a write doubles the work. Also, if the resent write is
 * refused, its outcome is unknown, since the first attempt may still be applied.
 *
 * | Reason    | The node                                             | Resent requests                                 |
 * | --------- | ---------------------------------------------------- | ----------------------------------------------- |
 * | voluntary | works, but is distant, not leader, or sheds clients  | reads and writes, once they are overdue         |
 * | refusing  | reports that it is not ready or has no quorum        | the same, and the next step of a backup         |
 * | slow      | lags or reports itself as slow                       | reads and writes                                |
 * | outrun    | answers no probe while another node does             | everything, except a backup that is not stalled |
 * | failed    | is silent, or was deposed without having noticed it  | everything                                      |
 */
import { transferMs } from '@holdfast/protocol';
import type { Connection } from '../connections/connection.ts';
import type { Identity } from '../identity/identity.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { isMovable, lagMs, passesQuorum } from './liveness.ts';

export type LeaveReason = 'voluntary' | 'refusing' | 'slow' | 'outrun' | 'failed';

export function withdraw(connection: Connection, reason: LeaveReason, identity: Identity): void {
  if (reason === 'refusing') connection.backups = 0;
  const isSlow = reason === 'slow' || (reason === 'voluntary' && connection.advice === 'slow');
  const movable = ({ operation }: OpenRequest): boolean => isMovable(operation);
  if (reason === 'outrun' && connection.backups > 0 && [...connection.requests].some(movable))
    connection.drain(movable);
  else if (reason === 'outrun' || reason === 'failed') connection.abandon('the client has left this node');
  else connection.drain((request) => isSlow && canFollow(request, identity));
}

/**
 * Takes overdue requests off a draining connection, to resend them. Health probes would miss this case: a throttled
 * node can answer every probe, yet forward writes so late that they expire before they reach the leader.
 */
export function withdrawOverdue(left: Connection, main: Connection | undefined, nowMs: number): void {
  if (left.hasEnded || main === undefined || main.leader === null || nowMs < left.liveness.stalledUntilMs) return;
  const sentByMs = nowMs - left.timeScale * lagMs.value - transferMs(left.inFlightBytes);
  left.drain((request) => request.sentAtMs <= sentByMs && canFollow(request, main.identity));
}

/**
 * Whether to resend a request on another connection: only linearizable reads of keys, and writes whose client ID is
 * still current.
 */
function canFollow(request: OpenRequest, identity: Identity): boolean {
  return passesQuorum(request) && (request.identity ?? identity) === identity;
}
