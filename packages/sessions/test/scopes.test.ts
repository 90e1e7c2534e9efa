// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  encodeCommandBody,
  limits,
  operationCodes,
  type ScopedCommand,
  verifierOf,
} from '@holdfast/protocol';
import fc from 'fast-check';
import { audit, type Driven, openAtVersion, openMachine, store } from './harness.ts';

const conf = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const bootstrap = { index: 1, term: 1, conf };

const open = (): Promise<Driven> => openAtVersion(3, { bootstrap });

function scoped(prefix: string, command: Command, ids: string[] = []): ScopedCommand {
  const type = command.type === 'delete-by-user' ? 'scoped-delete' : 'scoped-write';
  const users = [{ user: 'u', ids, isComplete: true }];
  return { type, prefix, db: 0, users, operationCode: operationCodes[command.type], body: encodeCommandBody(command) };
}

const login = (id: string, whenFull: 'reject' | 'drop-oldest', sessions = 1) =>
  store(id, { user: 'u', userLimit: { sessions, whenFull } });
const logout: Command = { type: 'delete-by-user', user: 'u' };

const name = fc.constantFrom('a', 'b');
const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc
      .tuple(name, fc.nat(4), fc.constantFrom('reject', 'drop-oldest'))
      .map(([prefix, n, whenFull]) => scoped(prefix, login(prefix + n, whenFull, 2))),
  },
  name.map((prefix) => scoped(prefix, logout)),
  fc.record({ type: fc.constant('revoke-token'), name }),
  fc.tuple(name, fc.constantFrom(null, 3)).map(
    ([prefix, validMs]): Command => ({
      type: 'create-token',
      name: prefix,
      role: 'app',
      prefix,
      db: null,
      validMs,
      ...verifierOf(Buffer.from(prefix)),
    }),
  ),
);

describe('scoped commands and tokens', () => {
  it('give the same replies and state after a snapshot or a restart, duplicates included', async () => {
    const commands = fc.array(command, { minLength: 5, maxLength: 15 });
    const property = fc.asyncProperty(commands, commands, async (before, after) => {
      const requests = [...before, ...after].map((each, i) => ({
        command: each,
        identity: { clientId: new Uint8Array(16), createdMs: 1, sequence: i + 1, lowestUnanswered: 1 },
      }));
      const [node, restarted] = [await open(), await open()];
      const first = requests.slice(0, before.length).map((request, i) => {
        restarted.apply(2 + i, request);
        return node.apply(2 + i, request);
      });
      await restarted.machine.flush();
      const copies = [await audit(node.machine), await openMachine(restarted.engine, { bootstrap })];
      for (const [i, request] of requests.entries()) {
        const entry = node.log.add(2 + before.length + i, [request]);
        const applied = node.machine.apply(entry);
        if (i < before.length) assert.deepEqual(applied.replies, [first[i]]);
        for (const copy of copies) assert.deepEqual(copy.apply(entry), applied);
      }
      for (const copy of copies) {
        assert.deepEqual(copy.shardHashes(), node.machine.shardHashes());
        assert.deepEqual(copy.tokens.list(), node.machine.tokens.list());
      }
    });
    await fc.assert(property, { numRuns: 15 });
  });

  it("keep a user limit when another scope has filled the user's index", async () => {
    const node = await open();
    node.applyAll(
      2,
      Array.from({ length: limits.sessionsPerUserMax }, (_, i) => store(`b${i}`, { user: 'u' })),
    );
    node.done(3, scoped('a', login('a1', 'reject')));
    assert.equal(node.failed(4, scoped('a', login('a2', 'reject'), ['a1'])).code, 'USER_LIMIT');
    node.done(5, scoped('a', login('a2', 'drop-oldest'), ['a1']));
    assert.deepEqual(node.done(6, scoped('a', logout, ['a1', 'a2'])), { deleted: 1, left: 0 });
    assert.equal(node.machine.stats().totalSessions, limits.sessionsPerUserMax);
  });
});
