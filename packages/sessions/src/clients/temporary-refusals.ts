import type { FailureCode } from '@holdfast/protocol';
import type { Reply } from '../types.ts';

/**
 * From state machine version 4, these failures are not cached for retries. Replicas must agree on the list, so it is
 * separate from the clients' retry rules, and changing it needs a new version.
 */
const temporaryCodes: readonly FailureCode[] = [
  'UNREACHABLE',
  'NO_QUORUM',
  'NOT_READY',
  'OVERLOADED',
  'TIMEOUT',
  'OUTCOME_UNKNOWN',
];

export function isTemporaryRefusal(reply: Reply | undefined): boolean {
  return reply?.ok === false && temporaryCodes.includes(reply.failure.code);
}
