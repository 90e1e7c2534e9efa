/** What a start waits for: an entry of this node that is committed, and applied here. */
import { RequestError } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import type { MemberIdentity } from '../member/identity.ts';
import { othersOfName, takenName } from '../membership/admission.ts';

type Committing = Pick<Replica, 'commands' | 'machine' | 'raft'>;

/**
 * Whether log time passed here, by an entry of this node, within the time. The cluster knows its name and address then.
 * @throws {RequestError} VALIDATION when another member has its name
 */
export async function commitFirst(replica: Committing, identity: MemberIdentity, timeoutMs: number): Promise<boolean> {
  try {
    await introduce(replica, identity, timeoutMs);
    await replica.commands.passTime(timeoutMs);
    return true;
  } catch (error) {
    // A wrong name stays wrong.
    if (error instanceof RequestError && error.code !== 'VALIDATION') return false;
    throw error;
  }
}

/** The founder gives itself its id, the first; a node that has moved tells its new address. */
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
