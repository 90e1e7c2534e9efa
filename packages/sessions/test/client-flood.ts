/** Short-lived clients that never acknowledge a reply, against a real state machine in virtual time. */
import assert from 'node:assert/strict';
import { type Command, decodeStored, limits } from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { type Reply, SessionMachine, type SessionMachineOptions } from '../src/index.ts';
import { LogMaker, options, type Request, store } from './harness.ts';

/** All clients arrive within this time, so that all must be remembered at once. */
const floodMs = limits.clientIdleMs - 60_000;
const startMs = 1_800_000_000_000;
const clientsPerEntry = 250;
const entriesPerCheckpoint = 40;
const takes = 40;
const increment = { type: 'increment', id: 'counter', field: 'n', by: 1, create: true, ttlMs: null } as const;
const txn: Command = { type: 'txn', guards: [], thenDo: Array(10).fill(increment), elseDo: [] };

export interface FloodSettings {
  readonly clients: number;
  readonly takeBytes: number;
  readonly newEngine: () => Promise<Engine>;
  readonly yieldTurn?: () => Promise<void>;
  readonly onPhase?: (phase: string) => void;
}

/** @throws {AssertionError} if a new client is refused, or a retry is applied again or loses a small reply */
export async function floodWithClients(settings: FloodSettings): Promise<void> {
  const { clients, takeBytes, newEngine, yieldTurn = () => Promise.resolve(), onPhase = () => {} } = settings;
  const machineOptions: SessionMachineOptions = { ...options, yieldTurn };
  let engine = await newEngine();
  let machine = await SessionMachine.open(engine, machineOptions);
  const timeOf = (client: number) => startMs + Math.floor((client / clients) * floodMs);
  const isTake = (client: number) => client % Math.floor(clients / takes) === 1;
  const commandOf = (client: number): Command =>
    isTake(client) ? { type: 'take', id: `large-${client}` } : client % 100 === 0 ? txn : increment;
  const requestOf = (client: number) => {
    const clientId = new Uint8Array(16);
    new DataView(clientId.buffer).setUint32(0, Math.imul(client, 0x9e3779b1));
    const identity = { clientId, createdMs: timeOf(client), sequence: 1, lowestUnanswered: 1 };
    return { command: commandOf(client), identity };
  };
  const apply = async (timeMs: number, requests: readonly Request[]): Promise<readonly Reply[]> => {
    const index = machine.appliedIndex + 1;
    const { replies } = machine.apply({ ...new LogMaker().add(timeMs, requests), index });
    await (index % entriesPerCheckpoint === 0 ? machine.flush() : yieldTurn());
    return replies;
  };
  const batchAt = (first: number) =>
    Array.from({ length: Math.min(clientsPerEntry, clients - first) }, (_, i) => first + i);
  let increments = 0;
  const arrive = async (from: number, to: number): Promise<void> => {
    for (let first = from; first < to; first += clientsPerEntry) {
      const batch = batchAt(first);
      const stores = batch.filter(isTake).map((one) => store(`large-${one}`, { data: new Uint8Array(takeBytes) }));
      const replies = await apply(timeOf(first + batch.length), [...stores, ...batch.map(requestOf)]);
      for (const reply of replies) if (!reply.ok) assert.fail(`a new client got ${reply.failure.code}`);
      for (const client of batch) increments += isTake(client) ? 0 : commandOf(client) === txn ? 10 : 1;
    }
  };

  await apply(startMs, [
    { type: 'allocate-member', peerId: 'p', nonce: 'x', name: 'n1', address: 'a:1' },
    { type: 'update-member', nodeId: 1, name: 'n1', address: 'a:1', machineVersion: 4 },
    { type: 'set-version', version: 4 },
  ]);
  const half = clientsPerEntry * Math.floor(clients / 2 / clientsPerEntry);
  await arrive(0, half);
  onPhase(`${half} clients wrote`);
  await machine.flush();
  machine = await SessionMachine.open(engine, machineOptions);
  onPhase('checkpoint and restart');
  await arrive(half, clients);
  onPhase(`${clients} clients wrote`);

  engine = await newEngine();
  machine = await moveBySnapshot(machine, engine, machineOptions);
  onPhase('snapshot installed');

  const { revision } = machine;
  let dropped = 0;
  for (let first = 0; first < clients; first += clientsPerEntry) {
    const replies = await apply(timeOf(clients), batchAt(first).map(requestOf));
    for (const [i, reply] of replies.entries()) {
      if (reply.ok) continue;
      assert.deepEqual([reply.failure.code, isTake(first + i)], ['RESULT_DROPPED', true]);
      dropped += 1;
    }
  }
  assert.equal(machine.revision, revision, 'a retry was applied again');
  assert.deepEqual(decodeStored(machine.get('counter')?.data ?? new Uint8Array()), { n: increments });
  assert.ok(dropped > 0, 'the flood did not reach the limit');
  onPhase(`all retried: none applied twice, ${dropped} large replies dropped`);

  const [late] = await apply(timeOf(clients) + 2 * limits.clientIdleMs, [requestOf(0)]);
  assert.deepEqual(late, { ok: false, failure: { code: 'CLIENT_EXPIRED' } });
  await machine.flush();
  onPhase('all forgotten');
  await machine.close();
}

async function moveBySnapshot(source: SessionMachine, to: Engine, options: SessionMachineOptions) {
  const { chunks, release } = await source.snapshotChunks();
  const copy = await SessionMachine.install(to, chunks, options);
  await release();
  await source.close();
  return copy;
}
