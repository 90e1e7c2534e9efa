/** A reproducible log with every command. It is written against a live machine, so that commands find what they name. */
import assert from 'node:assert/strict';
import {
  basicKinds,
  type Command,
  encodeBatch,
  encodeCommandBody,
  encodeStreamRow,
  encodeValue,
  type MemberChange,
  operationCodes,
  type RequestIdentity,
  sinceVersion,
  versionNeededBy,
} from '@holdfast/protocol';
import fc from 'fast-check';
import { systemWrites, writes } from '../../protocol/src/operations/table.ts';
import { Random } from '../../simulation/src/world/random.ts';
import { type LogEntry, PREVIOUS_VERSION, type Reply } from '../src/index.ts';
import { BoundaryCommands, isAccepted } from './boundary-commands.ts';
import { additions, edit, effects, nameIn } from './collection-harness.ts';
import { allDueIds, Driven, store } from './harness.ts';
import { entry, names } from './random-log.ts';
import { backUp } from './restore-harness.ts';

const DAY_MS = 86_400_000;
const none = new Uint8Array(0);

/** Begins at the first of `versions`, and switches to each of the others. */
export async function variedLog(seed: number, versions: readonly number[]): Promise<readonly LogEntry[]> {
  const node = await Driven.open();
  const writer = new LogWriter(node, new Random(seed, 'varied log'));
  for (const version of versions) {
    writer.switchTo(version);
    const isLast = version === versions.at(-1);
    writer.sessions(isLast ? 100 : 15);
    writer.boundaries(isLast ? 150 : 10);
    writer.redis();
    if (version >= sinceVersion.streams) writer.stream();
    await writer.quotas();
    if (version >= sinceVersion.tombstoneCutoff) writer.cutoff();
    if (version >= sinceVersion.policies) writer.policy();
    await writer.restore('merge');
    await writer.restore('replace');
    writer.malformed();
    await writer.passTime();
  }
  return node.log.entries;
}

/** The previous release would stop at a newer command. */
function isReleased(command: Command): boolean {
  return versionNeededBy(operationCodes[command.type], encodeCommandBody(command)) <= PREVIOUS_VERSION;
}

class LogWriter {
  readonly #node: Driven;
  readonly #random: Random;
  #timeMs = 20_000 * DAY_MS;
  #createdMs = this.#timeMs;
  #generation = 0;
  #sequence = 0;

  constructor(node: Driven, random: Random) {
    this.#node = node;
    this.#random = random;
  }

  switchTo(version: number): void {
    this.#run({ type: 'allocate-member', peerId: 'p', nonce: 'n', name: 'n1', address: 'a' });
    this.#run({ type: 'set-version', version });
    this.#run({ type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: version });
    this.#run({ type: 'set-version', version });
    const name = `joiner-${version}`;
    this.#run({ type: 'allocate-member', peerId: name, nonce: name, name, address: name });
    this.#run({ type: 'update-member', nodeId: 2, name: 'n2', address: name, machineVersion: version });
  }

  sessions(entries: number): void {
    for (const { stepMs, commands } of fc.sample(entry, { seed: this.#random.below(1e9), numRuns: entries })) {
      this.#timeMs += Math.min(stepMs, 1_000);
      this.#run(...commands.map(({ command }) => command));
    }
  }

  boundaries(entries: number): void {
    const commands = new BoundaryCommands(this.#random, this.#node.machine);
    for (let count = 0; count < entries; count++)
      this.#run(
        ...Array.from({ length: this.#random.pick([1, 1, 6]) }, () => commands.next())
          .filter(isAccepted)
          .filter(isReleased),
      );
    this.#run({ type: 'restore-drop', restoreId: 'r' });
    // The random commands rarely name a live session.
    this.#run(store('lasting', { ttlMs: DAY_MS }), { type: 'persist', id: 'lasting' });
  }

  redis(): void {
    const { machine, log } = this.#node;
    for (const kind of basicKinds) {
      this.#run(effects(edit(kind, kind, null, additions(kind, 60), { ttlMs: DAY_MS })));
      const removal: MemberChange =
        kind === 'list' ? { type: 'remove', from: 3, to: 40 } : { type: 'delete', name: nameIn(kind, 'm7') };
      this.#run(effects(edit(kind, kind, kind, [removal, ...additions(kind, 5)])));
      this.#run(effects(edit(`renamed-${kind}`, kind, kind, []), { type: 'delete', ids: [kind] }));
      const id = `renamed-${kind}`;
      this.#run({ type: 'increment', id, field: 'a', by: 1, create: false, ttlMs: null });
      this.#run(this.#random.chance(0.3) ? { type: 'take', id } : { type: 'refresh', id, ttlMs: DAY_MS });
    }
    const operations = [store('key'), { type: 'delete', ids: ['renamed-set'] }] as const;
    const causes = [{ id: 'renamed-set', cause: 'flush' }] as const;
    const computed = { type: 'effects', operations, causes, output: new Uint8Array(600) } as const;
    for (const staleness of [0, 1]) {
      this.#run({ ...computed, revision: machine.revision - staleness });
      this.#run({ ...computed, revision: machine.revision, index: log.nextIndex - staleness });
      const reads = [{ id: 'key', revision: (machine.get('key')?.revision ?? 1) - staleness, expiresAt: null }];
      const dependencies = { round: log.nextIndex - 1, position: 0, reads };
      this.#run({ ...computed, revision: machine.revision, index: log.nextIndex, dependencies });
    }
    this.#run({ type: 'refresh', id: 'missing', ttlMs: 1 }, { type: 'reclaim', pages: 5 });
  }

  stream(): void {
    const head = encodeStreamRow({ type: 'head', lastId: 60n, maxDeletedId: 0n, entriesAdded: 60n, nextNumber: 0 });
    const fields = [Buffer.from('field'), Buffer.alloc(200)];
    const entries = Array.from({ length: 60 }, (_, at) =>
      encodeStreamRow({ type: 'entry', id: BigInt(at + 1), fields }),
    );
    const rows = [head, ...entries].map((row): MemberChange => ({ type: 'put', ...row }));
    const trim = entries.slice(0, 40).map(({ name }): MemberChange => ({ type: 'delete', name }));
    assert.ok(this.#run(effects(edit('stream', 'stream', null, rows)))?.ok);
    assert.ok(this.#run(effects(edit('stream', 'stream', 'stream', trim)))?.ok);
  }

  /** Drops the tombstones of all deletions but the last. */
  cutoff(): void {
    this.#run(store('cut:old'), store('cut:new'), { type: 'delete', ids: ['cut:old'] });
    const cutoff = { type: 'drop-tombstones', revision: this.#node.machine.revision, timeMs: this.#timeMs } as const;
    this.#run({ type: 'delete', ids: ['cut:new'] });
    assert.ok(this.#run(cutoff)?.ok);
  }

  /** Deletes sessions under a policy in each way, and writes them again. */
  policy(): void {
    const keys = { pattern: 'p:*', db: 0 };
    const userLimit = { sessions: 2, whenFull: 'drop-oldest' } as const;
    const ids = ['p:evicted', 'p:revoked', 'p:kept'];
    this.#run({ type: 'set-policy', ...keys, stayDeletedMs: DAY_MS }, store('p:deleted'));
    for (const id of ids) this.#run(store(id), { type: 'set-user', id, user: 'ann', userLimit });
    this.#run({ type: 'revoke-keys', user: 'ann', db: 0, prefix: 'p:', exceptId: 'p:kept' });
    this.#run({ type: 'delete', ids: ['p:deleted'] });
    for (const id of [...ids, 'p:deleted']) this.#run(store(id), effects(store(id)), store(id, { ifAbsent: true }));
    this.#run({ type: 'remove-policy', ...keys });
  }

  async quotas(): Promise<void> {
    const { quotas } = this.#node.machine;
    const scope = { prefix: 'q:', db: 0 };
    const ids = Array.from({ length: 6 }, (_, index) => `q:${index}`);
    const stores = ids.map((id) => store(id, { data: encodeValue({}), ttlMs: DAY_MS }));
    this.#run(...stores.slice(0, 4));
    this.#run({ type: 'set-quota', ...scope, sessionsMax: 3, sizeBytesMax: 5_000, evictAfterMs: 1_000 });
    for (const quota of quotas.all)
      if (quota.countingSince !== null) this.#run(await quotas.findBaseline(quota, quota.countingSince));
    this.#run(...stores.slice(4), store('q:0', { data: new Uint8Array(6_000) }), effects(store('q:redis')));
    this.#timeMs += 2_000;
    this.#run({ type: 'evict', ...scope, ids });
    for (const { prefix, db } of quotas.list())
      this.#run({ type: 'set-quota', prefix, db, sessionsMax: null, sizeBytesMax: null, evictAfterMs: null });
  }

  /** Sessions change after the backup, and some that only the backup has are deleted during the restore. */
  async restore(mode: 'merge' | 'replace'): Promise<void> {
    const { machine } = this.#node;
    const restoreId = `${mode}-${machine.appliedIndex}`;
    const lost = ['lost:kept', 'lost:deleted', 'lost:revoked', 'lost:flushed'];
    this.#run(...lost.map((id) => store(id, { user: id })));
    const chunks = await backUp(this.#node, 100_000);
    const deletedAfter = this.#random.pick([machine.revision, Number.MAX_SAFE_INTEGER, null]);
    this.#run({ type: 'backup-hold', chainId: mode, index: machine.appliedIndex }, { type: 'delete', ids: lost });
    this.sessions(5);
    const begin = { type: 'restore-begin', restoreId, mode, deletedAfter } as const;
    const copy = (): void => {
      for (let isDone = false; !isDone;) {
        const reply = this.#run({ type: 'restore-copy', restoreId });
        isDone = !reply?.ok || Object(reply.answer).isDone;
      }
    };
    this.#run(begin);
    this.#run({ ...begin, restoreId: 'rival' });
    if (mode === 'merge') copy();
    this.#run({ type: 'restore-chunk', restoreId, number: 7, chunk: none }, { type: 'delete', ids: ['lost:deleted'] });
    for (const [number, chunk] of chunks.entries()) this.#run({ type: 'restore-chunk', restoreId, number, chunk });
    const body = encodeCommandBody({ type: 'delete-by-user', user: 'lost:revoked' });
    const operationCode = operationCodes['delete-by-user'];
    this.#run({ type: 'scoped-delete', prefix: 'lost:', db: 0, users: [], operationCode, body });
    this.#run({ type: 'flush', scope: { prefix: 'lost:f', db: 0 } });
    this.sessions(5);
    copy();
    const commit = { type: 'restore-commit', restoreId, chunks: chunks.length } as const;
    // Nothing may follow a commit until its restore has finished, not even a retry.
    this.#node.apply(this.#timeMs, await machine.restores.proposalCheck.checkCommit(commit));
    await machine.restores.finish(() => false);
    this.#run({ type: 'backup-release', chainId: mode });
  }

  /** Every write with a body that cannot be decoded. */
  malformed(): void {
    const { machine, log } = this.#node;
    const commands = [...writes, ...systemWrites]
      .filter(({ since }) => since <= PREVIOUS_VERSION)
      .map(({ type }) => ({
        identity: this.#nextIdentity(),
        operationCode: operationCodes[type],
        body: this.#random.pick([none, encodeValue([true]), Uint8Array.of(0x92, 1)]),
      }));
    const header = { originNode: 1, originIncarnation: 7, batchNumber: log.nextIndex, timeMs: this.#timeMs };
    const logged = { index: log.nextIndex, term: 1, payload: encodeBatch(header, commands) };
    log.entries.push(logged);
    machine.apply(logged);
  }

  /** Clocks step both ways, while sessions, tokens, tombstones and clients expire. */
  async passTime(): Promise<void> {
    for (const stepMs of [-5_000, 100_000, 2 * DAY_MS, 8 * DAY_MS]) {
      this.#timeMs += stepMs;
      this.#run({ type: 'touch', id: this.#random.pick(names), ttlMs: null });
      this.#createdMs = this.#timeMs;
      this.#generation += 1;
      this.#run({ type: 'set-wall-offset', wallOffsetMs: this.#random.pick([-DAY_MS, -3_600_000, 0, 3_600_000]) });
      this.#run({ type: 'expire', ids: await allDueIds(this.#node.machine, this.#timeMs), endsCleanup: true });
    }
  }

  /** Each command has an identity, so that its reply is stored, and reaches the snapshots. Some entries are retried. */
  #run(...commands: readonly Command[]): Reply | undefined {
    const requests = commands.map((command) => ({ command, identity: this.#nextIdentity() }));
    this.#timeMs += 3;
    const { replies } = this.#node.applyAll(this.#timeMs, requests);
    if (this.#random.chance(0.1)) this.#node.applyAll(this.#timeMs, requests);
    return replies[0];
  }

  #nextIdentity(): RequestIdentity {
    const sequence = ++this.#sequence;
    const clientId = new Uint8Array(16).fill(this.#generation).fill(sequence % 3, 8);
    return { clientId, createdMs: this.#createdMs, sequence, lowestUnanswered: Math.max(1, sequence - 200) };
  }
}
