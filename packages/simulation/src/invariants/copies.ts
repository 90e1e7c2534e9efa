import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/**
 * Checks that a node refuses a peer on a copied disk while it is connected to the original. Without that connection, a
 * copy looks like an address change and only the operator can prevent it, so this hook refuses the copy itself.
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
