// Tier: short
import assert from 'node:assert/strict';
import {
  affectedUsers,
  type ClientCommand,
  definitionOfWrite,
  idsOf,
  isProxyRequest,
  MACHINE_VERSION_MAX,
  usersOf,
} from '@holdfast/protocol';
import { writes } from '../../protocol/src/operations/table.ts';
import { Random } from '../../simulation/src/world/random.ts';
import type { SessionRecord } from '../src/types.ts';
import { BoundaryCommands, isAccepted } from './boundary-commands.ts';
import { openAtVersion } from './harness.ts';

type Session = Pick<SessionRecord, 'revision' | 'user'> | undefined;

const sessionWrites: readonly string[] = writes
  .filter((write) => ['named', 'user'].includes(write.keys) && !isProxyRequest(write))
  .map(({ type }) => type);

/** The property of the command's definition that fails to declare this change of a session, if any. */
function omissionOf(command: ClientCommand, id: string, before: Session, after: Session): string | undefined {
  const { createdIdsOf, deletedIdsOf, isDeletion, isHarmlessLate } = definitionOfWrite(command);
  if (after === undefined) {
    const isByUser = affectedUsers(command).some((user) => user === before?.user);
    return isByUser || deletedIdsOf(command).includes(id) ? undefined : 'deletedIdsOf or usersOf';
  }
  if (isDeletion) return 'isDeletion';
  if (!idsOf(command).includes(id)) return 'idsOf';
  if (before === undefined && !createdIdsOf(command).includes(id)) return 'createdIdsOf';
  if (before === undefined && isHarmlessLate) return 'isHarmlessLate';
  // A session that has moved from another ID brings its user along.
  const isAssigned = after.user !== null && after.user !== before?.user && deletedIdsOf(command).length === 0;
  return isAssigned && !usersOf(command).some(({ user }) => user === after.user) ? 'usersOf' : undefined;
}

describe("a write's definition", () => {
  it('declares every session that the write creates, deletes or assigns to a user', async () => {
    const node = await openAtVersion(MACHINE_VERSION_MAX);
    const commands = new BoundaryCommands(new Random(1, 'definitions'), node.machine);
    const sessions = (): Session[] =>
      commands.ids
        .map((id) => node.machine.get(id))
        .map((record) => record && { revision: record.revision, user: record.user });
    const unseen = new Set(sessionWrites);
    for (let count = 0; count < 3_000; count++) {
      const command = commands.next() as ClientCommand;
      if (!sessionWrites.includes(command.type) || !isAccepted(command)) continue;
      const before = sessions();
      // Time stands still, so that no session expires.
      node.apply(1, command);
      const after = sessions();
      for (const [at, id] of commands.ids.entries()) {
        if (before[at]?.revision === after[at]?.revision) continue;
        unseen.delete(command.type);
        const omission = omissionOf(command, id, before[at], after[at]);
        assert.equal(omission, undefined, `correct ${omission} in the definition of ${command.type}`);
      }
    }
    assert.equal(unseen.size, 0, `add to boundary-commands.ts: ${[...unseen].join(', ')}`);
  });
});
