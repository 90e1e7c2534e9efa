import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { type Command, limits, type RequestIdentity } from '@holdfast/protocol';
import fc from 'fast-check';
import { type Reply, SessionMachine } from '../src/index.ts';
import { floodWithClients } from './client-flood.ts';
import { Driven, each, openMachine, options, store, takeSnapshot } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const forgottenAfterMs = limits.clientIdleMs + 60_000;
const count = { type: 'increment', id: 'counter', field: 'n', by: 1, create: true, ttlMs: null } as const;
const txn = { type: 'txn', guards: [], thenDo: Array(10).fill(count), elseDo: [] } as const;

async function open(version = 4): Promise<Driven> {
  const node = await Driven.open();
  node.applyAll(1, [
    { type: 'allocate-member', peerId: 'p', nonce: 'x', name: 'n1', address: 'a:1' },
    { type: 'update-member', nodeId: 1, name: 'n1', address: 'a:1', machineVersion: 4 },
    { type: 'set-version', version },
  ]);
  return node;
}

/** Like an HTTP caller with a request id, it acknowledges nothing within its window. */
function from(client: number, sequence: number, command: Command, createdMs = 1_000) {
  const clientId = new Uint8Array(16);
  new DataView(clientId.buffer).setUint32(0, client);
  const lowestUnanswered = Math.max(1, sequence - limits.clientWindow + 1);
  return { command, identity: { clientId, createdMs, sequence, lowestUnanswered } satisfies RequestIdentity };
}

function outcome(reply: Reply): string {
  return reply.ok ? 'ok' : reply.failure.code;
}

function takeLarge(node: Driven, timeMs: number, client: number, sequence = 1): Reply {
  node.done(timeMs, store('large', { data: new Uint8Array(limits.takeBytesMax) }));
  return node.apply(timeMs, from(client, sequence, { type: 'take', id: 'large' }));
}

describe('the client table at version 4', () => {
  it('lets everybody write after many clients have left large replies, and keeps the small ones', async () => {
    const node = await open();
    const small = Array.from({ length: limits.clientWindow }, (_, i) => from(100, i + 1, txn));
    const { replies } = node.applyAll(1_000, small);
    for (let client = 0; client < 23; client++) assert.equal(outcome(takeLarge(node, 1_001 + client, client)), 'ok');
    assert.equal(outcome(node.apply(2_000, from(101, 1, count))), 'ok');
    assert.deepEqual(node.applyAll(2_000, small).replies, replies);

    node.done(2_000, store('large'));
    const retry = (client: number) => outcome(node.apply(2_000, from(client, 1, { type: 'take', id: 'large' })));
    assert.deepEqual([retry(0), retry(22)], ['RESULT_DROPPED', 'ok']);
    assert.notEqual(node.machine.get('large'), undefined);
  });

  it('never holds up a caller that acknowledges nothing', async () => {
    const node = await open();
    const replies = Array.from({ length: 1_100 }, (_, i) => node.apply(1_000 + i, from(1, i + 1, txn)));
    assert.ok(replies.every(({ ok }) => ok));
    assert.deepEqual(node.apply(3_000, from(1, 100, txn)), replies[99]);
    for (let i = 1_101; i <= 1_110; i++) assert.equal(outcome(takeLarge(node, 3_000, 1, i)), 'ok');
    const retry = (sequence: number) => node.machine.replyTo(from(1, sequence, txn).identity) as Reply;
    assert.deepEqual([1_100, 1_101, 1_110].map(retry).map(outcome), ['ok', 'RESULT_DROPPED', 'ok']);
  });

  it('defers further writes of a client with large replies to a later entry, and no others', async () => {
    const node = await open();
    for (const id of ['a', 'b']) node.done(1_000, store(id, { data: new Uint8Array(limits.takeBytesMax) }));
    const second = from(1, 2, { type: 'take', id: 'b' });
    const { replies } = node.applyAll(1_000, [from(1, 1, { type: 'take', id: 'a' }), second, from(2, 1, count)]);
    assert.deepEqual(replies.map(outcome), ['ok', 'OVERLOADED', 'ok']);
    assert.equal(outcome(node.apply(1_000, second)), 'ok');
  });

  it('takes over a table that was full at version 3', async () => {
    const node = await open(3);
    for (let client = 0; client < 22; client++) takeLarge(node, 1_000 + client, client);
    assert.equal(outcome(node.apply(2_000, from(100, 1, count))), 'OVERLOADED');
    await node.machine.flush();
    node.done(2_000, { type: 'set-version', version: 4 });
    assert.equal(outcome(node.apply(2_000, from(100, 1, count))), 'ok');
    await node.machine.flush();
    const restarted = await openMachine(node.engine);
    assert.equal(outcome(restarted.replyTo(from(0, 1, count).identity) as Reply), 'RESULT_DROPPED');
  });

  it('remembers a spilled client exactly as long as one in memory, and then frees its row', async () => {
    await withThresholds({ 'sessions.clientTableBytes': 1 }, async () => {
      const node = await open();
      const snapshotBytes = async () => Buffer.concat((await takeSnapshot(node.machine)).chunks).length;
      const clients = Array.from({ length: 200 }, (_, client) => from(client, 1, count));
      const { replies } = node.applyAll(1_000, clients);
      assert.deepEqual(node.applyAll(1_000 + forgottenAfterMs, clients).replies, replies);
      assert.ok((await snapshotBytes()) > 10_000);
      assert.equal(outcome(node.apply(1_001 + forgottenAfterMs, from(0, 1, count))), 'CLIENT_EXPIRED');
      assert.ok((await snapshotBytes()) < 1_000);
    });
  });

  it('remembers a flood of short-lived clients across a restart and a snapshot', async () => {
    const flood = { clients: 3_000, takeBytes: 70_000, newEngine: async () => new TinyEngine() };
    await withThresholds({ 'sessions.clientTableBytes': 200_000 }, () => floodWithClients(flood));
  });

  it('applies each write once, and answers alike on a replica that restarts and installs snapshots', async () => {
    const write = fc.record({ client: fc.nat(7), age: fc.nat(4), size: fc.constantFrom(0, 0, 1, 8) });
    const entry = fc.record({ afterMs: fc.nat(2), writes: fc.array(write, { minLength: 1, maxLength: 4 }) });
    const step = fc.oneof({ weight: 5, arbitrary: entry }, fc.constantFrom('flush', 'restart', 'snapshot'));
    const property = fc.asyncProperty(fc.array(step, { maxLength: 60, size: 'max' }), async (steps) => {
      const node = await open();
      let engine = new TinyEngine();
      let replica = await SessionMachine.install(engine, each((await takeSnapshot(node.machine)).chunks), options);
      const [last, applied] = [new Map<number, number>(), new Map<string, Reply>()];
      let [timeMs, flushing] = [1_000, Promise.resolve()];
      for (const step of steps) {
        if (step === 'flush') flushing = replica.flush();
        else if (step === 'restart') replica = await replica.flush().then(() => openMachine(engine));
        else if (step === 'snapshot') {
          engine = new TinyEngine();
          replica = await SessionMachine.install(engine, each((await takeSnapshot(replica)).chunks), options);
        } else {
          timeMs += step.afterMs;
          const requests = step.writes.map(({ client, age, size }) => {
            const sequence = Math.max(1, (last.get(client) ?? 0) + 2 - age);
            last.set(client, Math.max(last.get(client) ?? 0, sequence));
            const thenDo = Array(size).fill(count);
            return from(client, sequence, size === 0 ? count : { type: 'txn', guards: [], thenDo, elseDo: [] });
          });
          const [revision, known] = [node.machine.revision, applied.size];
          const logged = node.log.add(timeMs, requests);
          const { replies } = node.machine.apply(logged);
          assert.deepEqual(replica.apply(logged).replies, replies);
          for (const [i, reply] of replies.entries()) {
            const name: string = `${step.writes[i]?.client} ${requests[i]?.identity.sequence}`;
            if (applied.has(name)) {
              if (outcome(reply) !== 'RESULT_DROPPED') assert.deepEqual(reply, applied.get(name));
            } else if (reply.ok) applied.set(name, reply);
            else assert.ok(i > 0 && reply.failure.code === 'OVERLOADED');
          }
          assert.equal(node.machine.revision - revision, applied.size - known);
        }
      }
      await flushing;
    });
    const small = {
      'sessions.clientTableBytes': 2_000,
      'sessions.clientReplyBytes': 600,
      'sessions.spilledClientReplyBytes': 150,
      'sessions.clientReplyBytesPerEntry': 200,
      'sessions.largeReplyBytes': 100,
    };
    await withThresholds(small, () => fc.assert(property, { numRuns: 30 }));
  });
});
