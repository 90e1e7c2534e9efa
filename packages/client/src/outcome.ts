/** What a request that ends without an answer may have done. */
import type { Failure, FailureCode } from '@holdfast/protocol';
import { formatRequestId, type Identity } from './identity.ts';
import type { OpenRequest } from './open-request.ts';

/** How it stands with the way to the cluster. */
export interface Way {
  /** Of the client's writes; a request that was sent has its own. */
  readonly identity: Identity;
  /** There is a connection. */
  readonly isConnected: boolean;
  readonly addresses: readonly string[];
  readonly lastFailure: Failure | undefined;
}

/** Whether a request that ends now may still be carried out, or has been. */
export function mayHappen(request: OpenRequest): boolean {
  return request.isWrite && (wasSentBefore(request) || request.connection !== undefined);
}

/** Whether an attempt before the present one may have been carried out. */
function wasSentBefore({ inDoubt, isRepeat }: OpenRequest): boolean {
  return inDoubt || isRepeat;
}

/** With these a node refuses a request before it looks whether it was carried out already. */
const atTheDoor: readonly FailureCode[] = [
  'NO_SPACE',
  'NOT_AUTHORISED',
  'NOT_SUPPORTED',
  'UPGRADE_REQUIRED',
  'WRONG_CLUSTER',
  'CORRUPT',
];

/** Whether a refusal is the last word on a request: what an earlier attempt came to may still be found out. */
export function isSettledBy({ code }: Failure, request: OpenRequest): boolean {
  // A caller that repeats a request id without the right to it must learn that at once.
  if (code === 'FORBIDDEN') return !request.inDoubt;
  return !wasSentBefore(request) || !atTheDoor.includes(code);
}

export function outcomeUnknown({ identity, sequence }: OpenRequest, way: Way): Failure {
  const { clientId, bornMs } = identity ?? way.identity;
  return { code: 'OUTCOME_UNKNOWN', requestId: formatRequestId({ clientId, bornMs, sequence }) };
}

export function unreachable({ addresses }: Way, problem: string): Failure {
  return { code: 'UNREACHABLE', addresses, problem };
}

export function outcomeAtDeadline(request: OpenRequest, way: Way): Failure {
  const failure = request.lastFailure ?? way.lastFailure;
  if (!request.isWrite) return failure ?? { code: 'TIMEOUT', timeoutMs: request.timeoutMs };
  if (mayHappen(request)) return outcomeUnknown(request, way);
  if (failure !== undefined) return failure;
  if (!way.isConnected) return unreachable(way, 'the connection attempt timed out');
  const problem = "the request timed out in the client's queue before it was sent";
  return { code: 'OVERLOADED', problem };
}
