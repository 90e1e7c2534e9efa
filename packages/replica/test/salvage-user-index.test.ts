import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { type Command, limits, MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { Random } from '../../../test-kit/src/random.ts';
import { effects } from '../../sessions/test/collection-harness.ts';
import { type Driven, openAtVersion, sessionOf, store } from '../../sessions/test/harness.ts';
import { backUp } from '../../sessions/test/restore-harness.ts';
import { type StorageBootPorts, salvageSurvivor } from '../src/index.ts';
import { noLosses } from '../src/recovery/losses.ts';
import {
  copyOf,
  directoryOfLog,
  overwriteBlocks,
  overwriteText,
  record,
  useDirectories,
} from './stored-directories.ts';

const SEEDS = Number(process.env.HOLDFAST_SALVAGE_SEEDS ?? 3);

const idsFrom = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}${index}`);
const logins = (user: string, ids: string[]) => ids.map((id) => store(id, { user }));

/** A Redis write, which is refused if the replay has reached another revision. */
function redisWrite({ machine }: Driven, effect: Parameters<typeof effects>[0]): Command {
  const command = effects(effect);
  assert.ok(command.type === 'effects');
  return { ...command, revision: machine.revision, index: machine.appliedIndex + 1 };
}

/** The positions of the index's blocks, whose first key starts with `user`, and of the directories that follow them. */
async function indexBlocks(ports: StorageBootPorts): Promise<number[]> {
  let positions: number[] = [];
  await overwriteBlocks(ports, (blocks) => {
    positions = blocks.flatMap(({ value }, at) => (Buffer.from(value).indexOf('user') === 2 ? [at, at + 1] : []));
    return [];
  });
  assert.ok(positions.length > 0);
  return [...new Set(positions)];
}

async function salvageWithout(intact: StorageBootPorts, positions: number[], ids: string[]) {
  const ports = await copyOf(intact);
  await overwriteBlocks(ports, (blocks) => blocks.filter((_, at) => positions.includes(at)));
  const { machine, losses, close } = await salvageSurvivor(ports, record);
  const sessions = ids.flatMap((id) => sessionOf(machine, id) ?? []);
  const { revision } = machine;
  await close();
  return { sessions, revision, losses };
}

const openNode = (version = MACHINE_VERSION_MAX) => openAtVersion(version, { shards: record.shards });

describe('a salvage with damage only in the index of sessions by user', () => {
  useDirectories();

  for (let seed = 1; seed <= SEEDS; seed += 1) {
    it(`reaches the undamaged state, whichever block is lost: seed ${seed}`, async () => {
      const random = new Random(seed);
      const version = [4, MACHINE_VERSION_MAX, 3][seed % 3];
      const node = await openNode(version);
      const users = idsFrom('user-é', 30);
      // Long IDs spread the index over several blocks.
      const ids = ['a:', 'b:'].flatMap((prefix) => idsFrom(prefix.padEnd(100, 'é'), 80));
      const write = (): Command => {
        const [id, user] = [random.pick(ids), random.pick(users)];
        const prefix = id.slice(0, 2);
        const limit = { sessions: 1 + random.below(4), whenFull: random.pick(['reject', 'drop-oldest'] as const) };
        if (random.chance(0.4)) return store(id, { user });
        return random.pick<Command>([
          store(id, { user, userLimit: limit }),
          store(id, { user, userLimit: version === MACHINE_VERSION_MAX ? { ...limit, prefix } : limit }),
          random.chance(0.5) ? { type: 'delete-by-user', user } : { type: 'revoke-sessions', user, prefix },
          { type: 'regenerate', id, newId: random.pick(ids) },
          redisWrite(node, random.chance(0.5) ? store(id) : { type: 'delete', ids: [id] }),
        ]);
      };
      const run = (writes: number) => {
        for (let left = writes; left > 0; left -= 1) node.apply(1, write());
        return node.machine.appliedIndex;
      };
      const checkpoints = [run(200), run(15)];
      run(80);
      const intact = await directoryOfLog(node.log.entries, checkpoints, Math.max(...checkpoints) - 1);
      const expected = await salvageWithout(intact, [], ids);
      assert.deepEqual([expected.revision, expected.losses], [node.machine.revision, noLosses]);
      const blocks = await indexBlocks(intact);
      for (const block of blocks) assert.deepEqual(await salvageWithout(intact, [block], ids), expected);
      // Without a block and its directory, sessions may be dropped, but none may come back.
      for (const lost of [blocks.slice(-2), blocks.slice(-3), blocks]) {
        const { sessions } = await salvageWithout(intact, lost, ids);
        for (const { id, user } of sessions) assert.equal(node.machine.get(id)?.user, user);
      }
    });
  }

  /** Runs `tail` after a checkpoint, and returns the IDs that survive the loss of the index's first blocks. */
  async function survivors(node: Driven, tail: Command[], ids: string[], lostBlocks = 1): Promise<string[]> {
    node.applyAll(1, logins('user-b', ['b1', 'b2']));
    node.done(1, store('key'));
    const checkpoint = node.machine.appliedIndex;
    for (const command of tail) {
      node.apply(1, command);
      if (node.machine.restores.isMoving) await node.machine.restores.finish(() => false);
    }
    node.done(1, store('b3', { user: 'user-b', userLimit: { sessions: 2, whenFull: 'drop-oldest' } }));
    node.done(1, redisWrite(node, { type: 'delete', ids: ['key'] }));
    const intact = await directoryOfLog(node.log.entries, [checkpoint], checkpoint - 1);
    const first = (await indexBlocks(intact)).slice(0, lostBlocks);
    const { sessions } = await salvageWithout(intact, first, [...ids, 'key', 'b1', 'b2', 'b3']);
    return sessions.map(({ id }) => id);
  }

  for (const isLimited of [false, true]) {
    const title = isLimited
      ? 'logs out only the user with an untracked session after limited logins'
      : 'keeps an untracked session if no write depends on the index of its user';
    it(title, async () => {
      const node = await openNode();
      const ids = idsFrom('s', limits.sessionsPerUserMax);
      node.applyAll(1, logins('user-a', [...ids, 'untracked']));
      node.done(1, { type: 'delete', ids });
      const userLimit = isLimited ? ({ sessions: 5, whenFull: 'reject' } as const) : null;
      const kept = await survivors(node, [store('new', { user: 'user-a', userLimit })], ['untracked', 'new']);
      assert.deepEqual(kept, [...(isLimited ? [] : ['untracked', 'new']), 'b2', 'b3']);
    });
  }

  it('undoes no logout of a user with an untracked session if the directory is lost with the block', async () => {
    const node = await openNode();
    const ids = idsFrom('s', limits.sessionsPerUserMax);
    node.applyAll(1, logins('user-a', [...ids, 'untracked']));
    node.done(1, { type: 'delete', ids: ids.slice(1) });
    const tail: Command[] = [
      { type: 'delete-by-user', user: 'user-a' },
      { type: 'delete', ids: ['untracked'] },
    ];
    assert.deepEqual(await survivors(node, tail, ['s0', 'untracked'], 2), []);
  });

  for (const count of [200, 2_200]) {
    it(`undoes no deletion of ${count} untracked sessions, which is more work with the rebuilt index`, async () => {
      const node = await openNode();
      const tracked = idsFrom('s', limits.sessionsPerUserMax);
      const ids = idsFrom('u'.repeat(508), count);
      for (const login of logins('user-a', [...tracked, ...ids])) node.done(1, login);
      node.done(1, { type: 'delete', ids: tracked });
      const kept = await survivors(node, [effects({ type: 'delete', ids })], ids);
      assert.deepEqual([kept.length, kept.at(0), kept.at(1)], [2, 'b2', 'b3']);
    });
  }

  // Each write leaves enough of the work limit for the original index of `user-a`, but not for the rebuilt one.
  for (const [work, write] of Object.entries({
    'written data': store('new', { data: new Uint8Array(62_000) }),
    "another user's limit": store('new', { user: 'user-c', userLimit: { sessions: 20, whenFull: 'reject' } }),
  })) {
    it(`undoes no deletion in a transaction that spends most of its work on ${work}`, () =>
      withThresholds({ 'sessions.commandWorkBytes': 65_536 }, async () => {
        const node = await openNode();
        const tracked = idsFrom('s', limits.sessionsPerUserMax);
        const deleted = 'untracked';
        node.applyAll(1, logins('user-a', [...tracked, deleted, ...idsFrom('u'.repeat(508), 5)]));
        node.done(1, { type: 'delete', ids: tracked });
        node.applyAll(1, logins('user-c', idsFrom('c', 14)));
        const txn: Command = {
          type: 'txn',
          guards: [],
          thenDo: [write, { type: 'delete', ids: [deleted] }],
          elseDo: [],
        };
        const kept = await survivors(node, [txn], [deleted]);
        assert.deepEqual([kept, node.machine.get(deleted)], [['b2', 'b3'], undefined]);
      }));
  }

  it('keeps a small transaction of a user with untracked sessions', async () => {
    const node = await openNode();
    node.applyAll(1, logins('user-a', idsFrom('s', limits.sessionsPerUserMax + 40)));
    const thenDo = Array(8).fill(store('new', { user: 'user-a', data: new Uint8Array(8_200) }));
    const txn: Command = { type: 'txn', guards: [], thenDo, elseDo: [] };
    assert.deepEqual(await survivors(node, [txn], ['new']), ['new', 'b2', 'b3']);
  });

  it('undoes no logout if the lost order decides which session a full index stops tracking', async () => {
    const node = await openNode();
    node.done(1, store('oldest'));
    node.applyAll(1, logins('user-a', [...idsFrom('s', limits.sessionsPerUserMax - 1), 'oldest']));
    const login = store('p:1', { user: 'user-a', userLimit: { sessions: 1, whenFull: 'reject', prefix: 'p:' } });
    const kept = await survivors(node, [login, { type: 'delete-by-user', user: 'user-a' }], ['oldest']);
    assert.deepEqual([kept, node.machine.get('oldest')], [['b2', 'b3'], undefined]);
  });

  it('undoes no logout if the lost order decides where a deletion of version 3 stops', async () => {
    const node = await openNode(3);
    const large = idsFrom('s', 8);
    const data = new Uint8Array(limits.endedBytesPerCommandMax / large.length);
    for (const id of large) node.done(1, store(id));
    node.done(1, store('newest', { user: 'user-a' }));
    for (const id of large) node.done(1, store(id, { user: 'user-a', data }));
    assert.deepEqual(await survivors(node, [{ type: 'delete-by-user', user: 'user-a' }], ['newest']), ['b2', 'b3']);
  });

  for (const isCommitted of [true, false]) {
    it(`${isCommitted ? 'keeps a restore that precedes' : 'drops a restore that spans'} an uncertain write`, async () => {
      const [source, node] = [await openNode(3), await openNode(3)];
      source.applyAll(1, [store('restored'), store('revoked', { user: 'user-a' })]);
      const chunks = await backUp(source, 100_000);
      const ids = idsFrom('s', limits.sessionsPerUserMax);
      node.applyAll(1, logins('user-a', [...ids, 'untracked']));
      node.done(1, { type: 'delete', ids });
      const commit: Command = { type: 'restore-commit', restoreId: 'r', chunks: chunks.length };
      const logout: Command = { type: 'delete-by-user', user: 'user-a' };
      const tail: Command[] = [
        { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: 0 },
        ...chunks.map((chunk, number): Command => ({ type: 'restore-chunk', restoreId: 'r', number, chunk })),
        ...(isCommitted ? [commit, logout] : [logout, commit]),
      ];
      assert.deepEqual(await survivors(node, tail, ['restored', 'revoked']), isCommitted ? ['restored', 'b3'] : []);
    });
  }
});

describe("a salvage that loses a user's only session together with the index", () => {
  useDirectories();

  it('admits no login that the lost session had ruled out', async () => {
    const node = await openNode();
    node.done(1, store('lost', { user: 'user-a', data: Buffer.from('damaged') }));
    // Further entries let the log start after the login, so that a replay cannot recover it.
    for (const id of idsFrom('key', 200)) node.done(1, store(id));
    const checkpoint = node.machine.appliedIndex;
    node.apply(1, store('refused', { user: 'user-a', userLimit: { sessions: 1, whenFull: 'reject' } }));
    assert.equal(node.machine.get('refused'), undefined);
    const ports = await directoryOfLog(node.log.entries, [checkpoint], checkpoint - 1);
    await overwriteText(ports, 'damaged');
    const { sessions } = await salvageWithout(ports, (await indexBlocks(ports)).slice(0, 1), ['lost', 'refused']);
    assert.deepEqual(sessions, []);
  });
});
