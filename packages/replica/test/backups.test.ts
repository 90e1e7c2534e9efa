/** Backups that are taken from replicas, and go on where they ended. */
import assert from 'node:assert/strict';
import { type Answers, type BackupCursor, type ClientCommand, MACHINE_VERSION_MAX } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import { readLogRange, SessionMachine } from '@holdfast/sessions';
import { checksum, openEngine } from '@holdfast/storage';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { codeOf, store, TestClient } from './test-client.ts';

/** Of the log. */
const SEGMENT = 65_536;

interface Taken {
  readonly begun: Answers['backup-begin'];
  readonly chunks: readonly Uint8Array[];
}

describe('a backup of a replica', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  async function start(size: number, logKeepBytes = 64 * SEGMENT, backupLogBytesMax = 0): Promise<void> {
    cluster = new ScriptedCluster({ seed: 17, logKeepBytes, logSegmentBytes: SEGMENT });
    for (const machine of cluster.machines) machine.config = { backupLogBytesMax };
    client = new TestClient(await cluster.grow(size));
  }

  async function write(nodeId: NodeId, command: ClientCommand): Promise<void> {
    const outcome = await client.write(cluster.node(nodeId), command);
    assert.equal(codeOf(outcome), 'ok');
  }

  /** Sessions that fill about so much of the log. */
  async function fill(sizeBytes: number, valueBytes = SEGMENT / 4 - 1_000): Promise<void> {
    for (let left = sizeBytes; left > 0; left -= valueBytes)
      await write(1, store(`f${left % 7}`, 'x'.repeat(valueBytes)));
    await cluster.run(2_000);
  }

  function begin(nodeId: NodeId, since: BackupCursor | null) {
    return client.query(cluster.node(nodeId), { type: 'backup-begin', since });
  }

  async function take(nodeId: NodeId, since: BackupCursor | null): Promise<Taken> {
    const outcome = await begin(nodeId, since);
    assert.ok(outcome.ok, JSON.stringify(outcome));
    const begun = outcome.answer as Answers['backup-begin'];
    const { backupId } = begun;
    const chunks: Uint8Array[] = [];
    for (let number = 0; ; number += 1) {
      const read = await client.query(cluster.node(nodeId), { type: 'backup-read', backupId, number });
      assert.ok(read.ok, JSON.stringify(read));
      const { chunk } = read.answer as Answers['backup-read'];
      if (chunk === null) break;
      chunks.push(chunk);
    }
    await client.query(cluster.node(nodeId), { type: 'backup-end', backupId });
    return { begun, chunks };
  }

  const hold = (index: number) => write(1, { type: 'backup-hold', chainId: 'b', index });

  async function codeSince(nodeId: NodeId, since: BackupCursor): Promise<string> {
    return codeOf(await begin(nodeId, since));
  }

  async function* each(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
    yield* chunks;
  }

  /** What a full part becomes with the others applied to it. */
  async function replayed([full, ...parts]: readonly Taken[]): Promise<SessionMachine> {
    assert.ok(full !== undefined);
    const engine = await openEngine({ backend: 'memory', directory: '' });
    const machine = await SessionMachine.install(engine, each(full.chunks), { hashBytes: checksum });
    for (const { chunks, begun } of parts) {
      for await (const entry of readLogRange(each(chunks), machine.appliedIndex, checksum)) machine.apply(entry);
      const { revision, logTimeMs, sessions, shardsDigest } = begun;
      assert.equal(machine.appliedIndex, begun.index);
      assert.deepEqual(
        { ...machine.info, sizeBytes: 0 },
        { revision, logTimeMs, wallOffsetMs: 0, sessions, shardsDigest, version: MACHINE_VERSION_MAX, sizeBytes: 0 },
      );
    }
    return machine;
  }

  it('is refused above the limit, however many begin at once', async () => {
    await start(1);
    await write(1, store('a', 'x'));
    const begins = Array.from({ length: 10 }, () =>
      client.beginQuery(cluster.node(1), { type: 'backup-begin', since: null }),
    );
    const codes: string[] = [];
    for (const begun of begins) codes.push(codeOf(await cluster.complete(begun)));
    assert.deepEqual(codes.sort(), [...Array(6).fill('OVERLOADED'), ...Array(4).fill('ok')]);
  });

  it('serves concurrent, reordered and repeated reads within a window', async () => {
    await start(1);
    await fill(2 * 1_048_576, 250_000);
    const { chunks } = await take(1, null);
    const begun = await begin(1, null);
    assert.ok(begun.ok);
    const { backupId } = begun.answer as Answers['backup-begin'];
    const read = (number: number) => client.beginQuery(cluster.node(1), { type: 'backup-read', backupId, number });
    const numbers = [3, 1, 2, 1];
    const reads = await cluster.complete(Promise.all(numbers.map(read)));
    assert.deepEqual(
      reads.map((outcome) => outcome.ok && outcome.answer),
      numbers.map((number) => ({ chunk: chunks[number] })),
    );
    const codes = await cluster.complete(Promise.all([12, 11, 4, 3].map(read)));
    assert.deepEqual(codes.map(codeOf), ['VALIDATION', 'ok', 'ok', 'VALIDATION']);
  });

  it('continues incrementally from any node, and yields the same state', async () => {
    await start(3);
    await write(1, store('a', 1));
    const parts = [await take(2, null)];
    for (const nodeId of [3, 1, 2]) {
      await write(nodeId, store(`b${nodeId}`, nodeId, { ttlMs: 1_000 }));
      await write(nodeId, { type: 'delete', ids: ['a'] });
      await write(nodeId, store('a', `again ${nodeId}`));
      await cluster.run(600);
      parts.push(await take(nodeId, parts.at(-1)?.begun ?? null));
    }
    // And one in which nothing has happened.
    parts.push(await take(1, parts.at(-1)?.begun ?? null));
    const machine = await replayed(parts);
    assert.equal(new TextDecoder().decode(machine.get('a')?.data), 'again 2');
    assert.deepEqual(machine.shardHashes(), cluster.needLeader().replica.machine.shardHashes());
    await machine.close();
  });

  it('refuses an increment that is impossible', async () => {
    await start(1);
    const { begun } = await take(1, null);
    await write(1, store('a', 1));
    assert.equal(await codeSince(1, { ...begun, term: begun.term + 1 }), 'BACKUP_GAP');
    assert.equal(await codeSince(1, { ...begun, index: begun.index + 1_000 }), 'BACKUP_GAP');
    assert.equal(await codeSince(1, { ...begun, machineVersion: 2 }), 'BACKUP_GAP');
    assert.equal(await codeSince(1, begun), 'ok');
  });

  it('finds the log compacted if it was not retained', async () => {
    await start(3, SEGMENT, 64 * SEGMENT);
    const { begun } = await take(1, null);
    await fill(12 * SEGMENT);
    for (const nodeId of [1, 2, 3]) assert.equal(await codeSince(nodeId, begun), 'BACKUP_GAP');
  });

  it('finds the log that was retained, on a restarted node too, until it is released', async () => {
    await start(2, SEGMENT, 64 * SEGMENT);
    const full = await take(1, null);
    await hold(full.begun.index);
    await fill(12 * SEGMENT);
    await cluster.reboot(cluster.node(2));
    await cluster.elect();
    await cluster.converge();
    for (const nodeId of [1, 2]) assert.equal(await codeSince(nodeId, full.begun), 'ok');
    const next = await take(2, full.begun);
    await (await replayed([full, next])).close();
    await write(1, { type: 'backup-release', chainId: 'b' });
    await fill(6 * SEGMENT);
    assert.equal(await codeSince(1, full.begun), 'BACKUP_GAP');
  });

  it('does not retain the log beyond its limit, and retains it again afterwards', async () => {
    await start(1, SEGMENT, 8 * SEGMENT);
    const first = await take(1, null);
    await hold(first.begun.index);
    await fill(6 * SEGMENT);
    assert.equal(await codeSince(1, first.begun), 'ok');
    await fill(10 * SEGMENT);
    assert.equal(await codeSince(1, first.begun), 'BACKUP_GAP');
    const second = await take(1, null);
    await hold(second.begun.index);
    await fill(6 * SEGMENT);
    assert.equal(await codeSince(1, second.begun), 'ok');
  });

  it('retains the log for the newer of two backups if the older needs too much', async () => {
    await start(1, SEGMENT, 16 * SEGMENT);
    const forgotten = await take(1, null);
    await write(1, { type: 'backup-hold', chainId: 'forgotten', index: forgotten.begun.index });
    await fill(12 * SEGMENT);
    const newer = await take(1, null);
    await hold(newer.begun.index);
    await fill(10 * SEGMENT);
    assert.equal(await codeSince(1, forgotten.begun), 'BACKUP_GAP');
    assert.equal(await codeSince(1, newer.begun), 'ok');
  });

  it('is filled from another member where the log of the node that is asked begins too late', async () => {
    await start(2);
    const full = await take(1, null);
    await write(1, store('a', 1));
    await cluster.grow(3);
    await write(1, store('b', 2));
    await cluster.converge();
    const { log } = cluster.node(3).stored;
    assert.ok(log.firstIndex() > full.begun.index + 1, 'node 3 began with a state');
    const next = await take(3, full.begun);
    const machine = await replayed([full, next]);
    assert.ok(machine.get('a') !== undefined && machine.get('b') !== undefined);
    await machine.close();
  });

  it('says whether the node encrypts what it stores', async () => {
    await start(1);
    assert.equal((await take(1, null)).begun.isSealed, false);
  });
});
