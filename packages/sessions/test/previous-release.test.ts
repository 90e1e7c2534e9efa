/** Nodes of two releases apply one log during an upgrade and after a rollback, so they must compute the same bytes. */

import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import {
  type Command,
  decodeBatch,
  decodeCommandBody,
  encodeCommandBody,
  encodeStreamRow,
  operationCodes,
  saveCommand,
  sinceVersion,
  verifierOf,
  versionNeededBy,
} from '@holdfast/protocol';
import { skip } from '../../../test-kit/src/skip.ts';
import { proxyWrites } from '../../protocol/src/operations/proxy/writes.ts';
import { systemWrites, writes } from '../../protocol/src/operations/table.ts';
import { deferral, type LogEntry, PREVIOUS_VERSION, SessionMachine } from '../src/index.ts';
import { edit, effects } from './collection-harness.ts';
import {
  each,
  LogMaker,
  openAtVersion,
  scopedWrite,
  store,
  takeSnapshot,
  options as withoutHistory,
} from './harness.ts';
import { hasHistory, loadPreviousRelease, previousCommit, type Release } from './previous-release.ts';
import { backUp } from './restore-harness.ts';
import { TinyEngine } from './tiny-engine.ts';
import { variedLog } from './varied-log.ts';

/** The history must change no reply, hash or snapshot. */
const options = { ...withoutHistory, history: { retentionMs: 86_400_000, sizeBytesMax: 65_536 } };
const SNAPSHOT_INTERVAL = 80;
const lowLimits = {
  'sessions.commandWorkBytes': 300_000,
  'sessions.entryWorkBytes': 50_000,
  'sessions.eventDataBytes': 80_000,
  'sessions.endedBytes': 40_000,
  'sessions.clientTableBytes': 8_192,
  'sessions.fieldRevisions': 2,
  'sessions.restoreCopyBytes': 65_536,
};
const logs = [
  { title: 'at its newest version', versions: [PREVIOUS_VERSION], limits: {} },
  {
    title: 'with version switches and low limits',
    versions: [3, 4, 5, 6, 7, 8, 9, PREVIOUS_VERSION],
    limits: lowLimits,
  },
];
const neverLogged: readonly string[] = ['execute', ...proxyWrites.map(({ type }) => type)];
const loggedWrites = [...writes, ...systemWrites].filter(
  ({ type, since }) => since <= PREVIOUS_VERSION && !neverLogged.includes(type),
);
const failures = 'NOT_FOUND CONFLICT USER_LIMIT VALIDATION CLIENT_EXPIRED QUOTA_EXCEEDED'.split(' ');

describe('the state machine of the previous release', function () {
  // A replay computes for most of a minute at a low priority.
  this.timeout(900_000);
  let release: Release;

  before(async function () {
    if (!hasHistory()) skip(this, `needs a Git clone with commit ${previousCommit}: run git fetch --unshallow`);
    release = await loadPreviousRelease();
  });

  /** @returns the operation codes that succeeded at the newest version, and the failure codes */
  async function replay(log: readonly LogEntry[]): Promise<Set<unknown>> {
    let current = await SessionMachine.open(new TinyEngine(), options);
    let previous = await release.SessionMachine.open(new TinyEngine(), options);
    const outcomes = new Set<unknown>();
    for (const entry of log) {
      const applied = await apply(current, entry);
      assert.ok(current.version <= PREVIOUS_VERSION, 'the log must stay at versions that both releases have');
      assert.deepEqual(applied, await apply(previous, entry));
      for (const [position, reply] of applied.replies.entries()) {
        if (!reply.ok) outcomes.add(reply.failure.code);
        else if (current.version === PREVIOUS_VERSION) outcomes.add(applied.codes[position]);
      }
      if (entry.index % SNAPSHOT_INTERVAL !== 0 && entry !== log.at(-1)) continue;
      const [ours, theirs] = [(await takeSnapshot(current)).chunks, (await takeSnapshot(previous)).chunks];
      assert.ok(Buffer.concat(ours).equals(Buffer.concat(theirs)), `the snapshots differ at index ${entry.index}`);
      if (entry.index % (3 * SNAPSHOT_INTERVAL) !== 0) continue;
      current = await SessionMachine.install(new TinyEngine(), each(theirs), options);
      previous = await release.SessionMachine.install(new TinyEngine(), each(ours), options);
    }
    return outcomes;
  }

  it('continues the history of ended sessions, which has no gap after the next upgrade', async () => {
    const [engine, log] = [new TinyEngine(), new LogMaker()];
    for (const [at, Machine] of [SessionMachine, release.SessionMachine, SessionMachine].entries()) {
      const machine = await Machine.open(engine, options);
      machine.apply(log.add(100 * (at + 1), [store('s', { user: 'ann' }), { type: 'delete', ids: ['s'] }]));
      await machine.flush();
      await machine.close();
    }
    const { history } = await SessionMachine.open(engine, options);
    const { items, sinceMs } = await history.read({ filter: { user: 'ann' }, before: null, endedAtMin: 0, limit: 9 });
    assert.deepEqual(
      items.map(({ endedAt }) => endedAt),
      [300, 200, 100],
    );
    assert.ok(sinceMs !== null && sinceMs <= 100, `the history is complete only since ${sinceMs}`);
  });

  it('has the same operation codes, and every write that its versions allow', () => {
    assert.equal(release.MACHINE_VERSION_MAX, PREVIOUS_VERSION);
    const ours = Object.entries(operationCodes);
    for (const [type, code] of Object.entries(release.operationCodes)) {
      const kept = ours.filter(([ownType, ownCode]) => ownType === type || ownCode === code);
      // A query, whose code is from 64 to 127, is never logged. It may be removed, but its code is not reused.
      if (kept.length > 0 || code < 64 || code > 127) assert.deepEqual(kept, [[type, code]]);
    }
    for (const { type } of loggedWrites)
      assert.ok(type in release.operationCodes, `${type} is new, so its since must be above ${PREVIOUS_VERSION}`);
  });

  it("refuses an entry that creates a helpdesk's token with the same failure, which a node does not propose", async () => {
    const rights = { name: 'alice', role: 'helpdesk', prefix: 'shop:', db: null, validMs: null } as const;
    const command: Command = { type: 'create-token', ...rights, ...verifierOf(new Uint8Array(32)) };
    const node = await openAtVersion(sinceVersion.helpdeskRole - 1);
    assert.equal(node.apply(1, command).ok, false);
    await replay(node.log.entries);
    assert.equal(versionNeededBy(operationCodes[command.type], encodeCommandBody(command)), sinceVersion.helpdeskRole);
  });

  it('refuses entries that name a stream with the same failures', async () => {
    const head = encodeStreamRow({ type: 'head', lastId: 0n, maxDeletedId: 0n, entriesAdded: 0n, nextNumber: 0 });
    const create = effects(edit('s', 'stream', null, [{ type: 'put', ...head }]));
    const source = await openAtVersion(sinceVersion.streams);
    source.done(1, create);
    const [chunk = assert.fail()] = await backUp(source);
    const upload = { type: 'restore-chunk', restoreId: 'r', number: 0, chunk } as const;
    const key = { id: 's', ifRevision: null, base: null, ttlMs: null, tags: [] };
    const load: Command = { type: 'load-members', ...key, kind: 'stream', members: [head] };
    const scoped = scopedWrite('s', load);
    const commands: readonly Command[] = [create, load, scoped, upload];
    for (const version of [3, sinceVersion.streams - 1]) {
      const node = await openAtVersion(version);
      node.done(1, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null });
      for (const command of commands) assert.equal(node.apply(1, command).ok, false);
      await replay(node.log.entries);
    }
  });

  it('refuses a per-user limit with a prefix with the same failures', async () => {
    const labels = { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest', prefix: 's' } } as const;
    const login = store('s2', labels);
    const plain: Command[] = [
      login,
      saveCommand('s1', 1, {}, { labels }),
      { type: 'txn', guards: [], thenDo: [], elseDo: [login] },
    ];
    const node = await openAtVersion(sinceVersion.limitPrefix - 1);
    node.done(1, store('s1'));
    node.done(1, { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: 0 });
    for (const command of [...plain, ...plain.map((each) => scopedWrite('s', each))])
      assert.equal(node.failed(1, command).code, 'VALIDATION');
    await replay(node.log.entries);
  });

  it('defers the same writes once a budget of the entry is spent, and records the same for a registered restore', async () => {
    const limits = { 'sessions.entryWorkBytes': 4_096 };
    const commands = await samplesOfWrites();
    assert.deepEqual(new Set(commands.map(({ type }) => type)), new Set(loggedWrites.map(({ type }) => type)));
    const run = async () => {
      const large = store('large', { data: new Uint8Array(8_192) });
      const deferred = new Set<string>();
      for (const command of commands) {
        const node = await openAtVersion(PREVIOUS_VERSION);
        node.done(1, { type: 'restore-begin', restoreId: 'open', mode: 'merge', deletedAfter: 0 });
        assert.ok(node.machine.restores.recordsMisses);
        for (const earlier of [[large], [{ type: 'delete', ids: ['large'] }], []] as const) {
          const reply = node.applyAll(2, [...earlier, command]).replies.at(-1);
          if (reply?.ok === false && reply.failure === deferral)
            deferred.add(`${command.type} after ${earlier[0]?.type}`);
        }
        await replay(node.log.entries);
      }
      const cases = ['take after store', 'delete after store', 'delete after delete', 'expire after delete'];
      assert.deepEqual(
        cases.filter((name) => deferred.has(name)),
        ['take after store', 'delete after delete'],
      );
    };
    await withThresholds(limits, () => release.withThresholds(limits, run));
  });

  for (const [seed, { title, versions, limits }] of logs.entries())
    it(`gives the same replies and snapshots for a log of every write, ${title}`, async () => {
      const run = async () => replay(await variedLog(seed, versions));
      const outcomes = await withThresholds(limits, () => release.withThresholds(limits, run));
      const missing = [
        ...loggedWrites.map(({ type }) => type).filter((type) => !outcomes.has(operationCodes[type])),
        ...failures.filter((code) => !outcomes.has(code)),
      ];
      assert.deepEqual(missing, [], `add to varied-log.ts: ${missing.join(', ')}`);
    });
});

/** A few commands of each type, and logins that end a user's other sessions. */
async function samplesOfWrites(): Promise<Command[]> {
  const login = store('s', { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest' } });
  const labels = { user: 'ann', userLimit: login.userLimit ?? assert.fail() };
  const samples: Command[] = [login, scopedWrite('s', login), saveCommand('s', 1, {}, { labels }), effects(login)];
  samples.push({ type: 'txn', guards: [], thenDo: [login], elseDo: [{ ...login, user: 'bob' }] });
  const counts = new Map<number, number>();
  const machine = await SessionMachine.open(new TinyEngine(), options);
  for (const entry of await variedLog(0, [PREVIOUS_VERSION])) {
    const { replies } = await apply(machine, entry);
    for (const [position, { operationCode, body }] of decodeBatch(entry.payload).commands.entries()) {
      const count = counts.get(operationCode) ?? 0;
      if (replies[position]?.ok !== true || count === 3) continue;
      counts.set(operationCode, count + 1);
      samples.push(decodeCommandBody(operationCode, body));
    }
  }
  return samples;
}

async function apply(machine: SessionMachine, entry: LogEntry) {
  const { index, commands, replies, workBytes } = machine.apply(entry);
  // A copy has plain objects in place of each release's own classes.
  const copies = structuredClone(replies);
  await machine.restores.finish(() => false);
  const codes = commands.map(({ operationCode }) => operationCode);
  return { index, codes, replies: copies, workBytes, stateHash: machine.stateHash() };
}
