import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/**
 * A node that is connected to a member must refuse a copy of it. Other nodes cannot tell a copy from a move, which the
 * operator must prevent, so this hook refuses the copy for them.
 * @param copyIncarnations the incarnation numbers that copies claim
 */
export function watchCopies(
  { trust, raft }: Replica,
  copyIncarnations: ReadonlySet<number>,
  onRefused: () => void,
  onViolation: (violation: Violation) => void,
): void {
  const admit = trust.admit.bind(trust);
  trust.admit = (nodeId, claim, isConnectedElsewhere) => {
    if (!copyIncarnations.has(claim.life)) return admit(nodeId, claim, isConnectedElsewhere);
    if (isConnectedElsewhere !== true) return 'DUPLICATE';
    const refusal = admit(nodeId, claim, isConnectedElsewhere);
    if (refusal !== undefined) onRefused();
    else onViolation(new Violation('a copy never displaces its original', `n${raft.id} admitted a copy of n${nodeId}`));
    return refusal;
  };
}
