/**
 * Gives a definite outcome to a write that is in doubt, and that a node has refused behind other large writes. A retry would
 * join the same queue with even less time, and end with OUTCOME_UNKNOWN. So the remaining attempts carry a fence under the
 * write's request ID, which is small and skips that queue. The cluster answers with the write's result if an earlier
 * attempt was applied. Otherwise it records the fence, after which no attempt can be applied and the refusal is true.
 */
import { encodeCommandBody, type Failure, fenceCommand, operationCodes, reasonOf } from '@holdfast/protocol';
import type { Environment } from '../runtime/environment.ts';
import type { OpenRequest } from './open-request.ts';

/** Starts to cancel a write if this failure calls for it. A retry by request ID is exempt, as others may retry that ID too. */
export function cancelIfRefused(write: OpenRequest, failure: Failure, environment: Environment): void {
  const [sessionId] = write.ids;
  if (!write.inDoubt || write.isRepeat || sessionId === undefined || reasonOf(failure) !== 'large-write') return;
  const fence = fenceCommand(sessionId, Buffer.from(environment.randomBytes(16)).toString('hex'));
  write.cancellation = { refusal: failure, operationCode: operationCodes[fence.type], body: encodeCommandBody(fence) };
}

/** The refusal to report, if this failure shows that the write's cancellation has taken effect. */
export function refusalIfCancelled({ cancellation }: OpenRequest, failure: Failure): Failure | undefined {
  return cancellation !== undefined && reasonOf(failure) === 'fenced' ? cancellation.refusal : undefined;
}
