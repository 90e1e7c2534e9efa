import type { NodeId } from '@holdfast/raft';
import type { MemberContext } from '../member/context.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';

/**
 * Handles `DUPLICATE`, a peer's claim that another process is connected as this node. That may be just a dead
 * connection to this node's previous process, so this node stops only if it finds the other process itself.
 */
export function duplicateCheck(
  { parts, replica, isServing }: MemberContext,
  queries: Pick<PeerQueries, 'query'>,
): (refusedBy: NodeId) => void {
  const { nodeId, peerId } = parts.identity;
  let isChecking = false;

  async function check(refusedBy: NodeId): Promise<void> {
    const query = { kind: 'confirm-member', nodeId, peerId } as const;
    const other = await queries.query(refusedBy, query).catch(() => null);
    if (other === null) return;
    const { address } = other.member;
    // If both processes already serve, only the one on the copied data directory must stop. A copy inherits the
    // addresses that the original had stored, including the original's own. So if this process has the other's address
    // stored, it takes itself for the copy.
    if (!isServing() || parts.addresses.remembered.includes(address)) await parts.copyGuard.check([address]);
  }

  return (refusedBy) => {
    if (isChecking) return;
    isChecking = true;
    check(refusedBy).then(
      () => {
        isChecking = false;
      },
      (error: Error) => replica.trust.onExpelled(error),
    );
  };
}
