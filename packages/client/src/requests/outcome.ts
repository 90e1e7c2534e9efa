/** Chooses the failure to report for a request that ends without a response. */
import { type Failure, notExecuted, type Operation } from '@holdfast/protocol';
import { formatRequestId, type Identity } from '../identity/identity.ts';
import type { OpenRequest } from './open-request.ts';

export interface Connectivity {
  /** The current client ID, used in request IDs. A write that was already sent keeps the client ID it was sent with. */
  readonly identity: Identity;
  readonly isConnected: boolean;
  readonly addresses: readonly string[];
  readonly lastFailure: Failure | undefined;
}

/** Unlike writes, these have no request ID, so their unknown outcome is reported as TIMEOUT. */
const membershipChanges: readonly Operation[] = ['remove-member', 'replace-member', 'promote-member'];

export function changesState({ isWrite, operation }: OpenRequest): boolean {
  return isWrite || membershipChanges.includes(operation) || operation === 'redis-publish-batch';
}

/** Whether a request that ends now may have been applied, or may be applied later. */
export function mayHappen(request: OpenRequest): boolean {
  return request.inDoubt || request.isRepeat || (request.connection !== undefined && changesState(request));
}

/** Returns `failure`, or an unknown outcome if an attempt of the request may have been applied. */
export function unlessUnknown(failure: Failure, request: OpenRequest, connectivity: Connectivity): Failure {
  return mayHappen(request) ? outcomeUnknown(request, connectivity) : failure;
}

export function outcomeUnknown(
  { isWrite, timeoutMs, identity, sequence }: OpenRequest,
  connectivity: Connectivity,
): Failure {
  if (!isWrite) return { code: 'TIMEOUT', timeoutMs };
  const { clientId, createdMs } = identity ?? connectivity.identity;
  return { code: 'OUTCOME_UNKNOWN', requestId: formatRequestId({ clientId, createdMs, sequence }) };
}

export function unreachable({ addresses }: Connectivity, problem: string): Failure {
  return { code: 'UNREACHABLE', addresses, problem };
}

/** The failure of a deletion that was not sent, because its fence failed in this way. */
export function failureBehindFence(failure: Failure): Failure {
  if (failure.code !== 'OUTCOME_UNKNOWN') return failure;
  const problem = "the cluster did not confirm that this client's earlier writes have ended, so this one was not sent";
  return { code: 'NO_QUORUM', problem };
}

export function outcomeAtDeadline(request: OpenRequest, connectivity: Connectivity): Failure {
  if (mayHappen(request)) return outcomeUnknown(request, connectivity);
  if (request.fence !== undefined) return failureBehindFence(outcomeAtDeadline(request.fence, connectivity));
  const failure = request.lastFailure ?? connectivity.lastFailure;
  if (failure !== undefined) return failure;
  if (!request.isWrite) return { code: 'TIMEOUT', timeoutMs: request.timeoutMs };
  if (!connectivity.isConnected) return unreachable(connectivity, 'the connection attempt timed out');
  return notExecuted("the request timed out in the client's queue before it was sent");
}
