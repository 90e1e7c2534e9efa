/** Startup waits until an entry that this node proposed is committed and applied locally. */
import { RequestError } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import type { MemberIdentity } from '../member/identity.ts';
import { othersOfName, takenName } from '../membership/member-admission.ts';

type Committing = Pick<Replica, 'commands' | 'machine' | 'raft'>;

/**
 * Registers this node's name and address, and commits an entry. Returns whether that succeeded in time.
 * @throws {RequestError} VALIDATION if this node was renamed to another member's name
 */
export async function commitFirst(replica: Committing, identity: MemberIdentity, timeoutMs: number): Promise<boolean> {
  try {
    await introduce(replica, identity, timeoutMs);
    await replica.commands.passTime(timeoutMs);
    return true;
  } catch (error) {
    // Retrying cannot fix a name conflict.
    if (error instanceof RequestError && error.code !== 'VALIDATION') return false;
    throw error;
  }
}

/** Creates this node's member record if it bootstraps alone, or updates the record if its name or address changed. */
async function introduce(
  { commands, machine, raft }: Committing,
  { nodeId, peerId, nonce, name, address }: MemberIdentity,
  timeoutMs: number,
): Promise<void> {
  const known = machine.member(nodeId);
  if (known === undefined) {
    if (!raft.isLeader)
      throw new RequestError({ code: 'NOT_READY', problem: 'the initial snapshot has not arrived yet' });
    await commands.run({ type: 'allocate-member', peerId, nonce, name, address }, { timeoutMs });
  } else if (known.name !== name || known.address !== address) {
    const [namesake] = known.name === name ? [] : othersOfName(machine, name, peerId);
    if (namesake !== undefined) throw takenName(namesake);
    await commands.run({ type: 'update-member', nodeId, name, address }, { timeoutMs });
  }
}
