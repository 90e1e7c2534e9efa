/**
 * Version 0.2.0 rejects unknown fields, so it carries these values inside others. Current nodes use these forms only
 * on streams that were opened under a protocol's `legacyId`.
 */
import type { Failure } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';

const KEY_IN_USE = 'the peer.key of this node is in use by the member at ';
const NEXT_SECRET = new TextEncoder().encode('use-next');

export function failureWithAddress(keyInUseAt: string): Failure {
  return { code: 'NOT_READY', problem: `${KEY_IN_USE}${keyInUseAt}` };
}

export function addressInFailure(failure: Failure): string | undefined {
  const isMatch = failure.code === 'NOT_READY' && failure.problem.startsWith(KEY_IN_USE);
  return isMatch ? failure.problem.slice(KEY_IN_USE.length) : undefined;
}

/** Asks the member to use its next root secret. */
export function markChallenge(challenge: Uint8Array): void {
  challenge.set(NEXT_SECRET);
}

export function isMarked(challenge: Uint8Array): boolean {
  return NEXT_SECRET.every((byte, i) => challenge[i] === byte);
}

/** Sent to every member, because a retried join must have the same nonce whichever release it reaches. */
export function nonceWithFormerId(random: Uint8Array, formerId: NodeId): string {
  return `${Buffer.from(random).toString('hex')}-was-${formerId}`;
}

export function formerIdIn(nonce: string): NodeId | undefined {
  const match = /-was-(\d+)$/.exec(nonce);
  return match === null ? undefined : Number(match[1]);
}

/** A node that was recovered from this cluster and epoch accepts this protocol, which has no frames. */
export function recoveredProtocolId(qualifiedClusterId: string): string {
  return `/holdfast/recovered/${qualifiedClusterId}`;
}
