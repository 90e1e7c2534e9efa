import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/**
 * Checks that a node refuses a duplicate of a peer, that is, a second process running on a copy of the peer's disk.
 *
 * The node can detect a duplicate only while it is connected to the original. At other times, the duplicate looks like
 * the peer at a new address. Operators must prevent that case, so this hook then refuses the duplicate itself.
 * @param copyIncarnations the process identifiers that the copies present
 */
export function watchCopies(
  { trust, raft }: Replica,
  copyIncarnations: ReadonlySet<number>,
  onRefused: () => void,
  onViolation: (violation: Violation) => void,
): void {
  const admit = trust.admit.bind(trust);
  trust.admit = (nodeId, claim, isConnectedElsewhere) => {
    if (!copyIncarnations.has(claim.incarnation)) return admit(nodeId, claim, isConnectedElsewhere);
    if (isConnectedElsewhere !== true) return 'DUPLICATE';
    const refusal = admit(nodeId, claim, isConnectedElsewhere);
    if (refusal !== undefined) onRefused();
    else onViolation(new Violation('a copy never displaces its original', `n${raft.id} admitted a copy of n${nodeId}`));
    return refusal;
  };
}
