import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/**
 * Checks that a node that is connected to a peer refuses a duplicate running on a copy of that peer's disk. Without
 * that connection, the node cannot tell a duplicate from an address change. Preventing that case is the operator's job,
 * so this hook then refuses the duplicate in the node's place.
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
