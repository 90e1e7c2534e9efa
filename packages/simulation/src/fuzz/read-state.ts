import {
  type BatchCommand,
  basicKinds,
  type CollectionKind,
  type Command,
  collectionEffect,
  type Effect,
  encodeBatch,
  encodeCommandBody,
  encodeMemberChanges,
  encodeValue,
  MACHINE_VERSION_MAX,
  type MemberChange,
  operationCodes,
  type RequestOf,
  storeCommand,
} from '@holdfast/protocol';
import { SessionMachine, type SessionMachineOptions } from '@holdfast/sessions';
import { checksum, openEngine } from '@holdfast/storage';
import type { FuzzReader } from './reader.ts';

const PATH = 'chunks';
const SESSIONS = 40;
/** Enough members for a collection to be stored in several pages. */
const MEMBERS = 12;
const PAGE_BYTES = 128;
const options: SessionMachineOptions = {
  shards: 8,
  hashBytes: checksum,
  cursorSecret: 'cluster',
};

/** Fuzzes the installation of state machine snapshot chunks, without their enclosing file. */
export async function stateReader(name: string): Promise<FuzzReader> {
  const machine = await SessionMachine.open(await openEngine({ backend: 'memory', directory: '' }), options);
  const member = { name: 'n1', address: 'a' };
  const writes: Command[] = [
    { type: 'allocate-member', peerId: 'p', nonce: 'n', ...member },
    { type: 'update-member', nodeId: 1, machineVersion: MACHINE_VERSION_MAX, ...member },
    { type: 'set-version', version: MACHINE_VERSION_MAX },
    { type: 'effects', revision: null, operations: basicKinds.map(treeOf), causes: [], output: new Uint8Array(0) },
    ...Array.from({ length: SESSIONS - basicKinds.length }, (_, i) => storeOf(i)),
  ];
  for (const [i, command] of writes.entries()) {
    const identity = {
      clientId: new Uint8Array(16).fill(i % 5),
      createdMs: 1_000,
      sequence: 1 + i,
      lowestUnanswered: 1,
    };
    const entry: BatchCommand = {
      identity,
      operationCode: operationCodes[command.type],
      body: encodeCommandBody(command),
    };
    const header = { originNode: 1, originIncarnation: 7, batchNumber: 1 + i, timeMs: 2_000 };
    machine.apply({ index: 2 + i, term: 1, payload: encodeBatch(header, [entry]) });
  }
  if (machine.info.sessions !== SESSIONS) throw new Error('a write of the state to fuzz failed');
  const { chunks, release } = await machine.snapshotChunks();
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  await release();
  const good = { stateHash: machine.stateHash(), sessions: await sessionsOf(machine) };
  await machine.close();
  return {
    name,
    files: new Map([[PATH, new Uint8Array(Buffer.concat(parts))]]),
    async attempt(files) {
      const engine = await openEngine({ backend: 'memory', directory: '' });
      const bytes = files.get(PATH) ?? new Uint8Array(0);
      try {
        const installed = await SessionMachine.install(engine, oneChunk(bytes), options);
        const isSame = installed.stateHash() === good.stateHash && (await sessionsOf(installed)) === good.sessions;
        await installed.close();
        return isSame ? undefined : 'another state was installed';
      } catch (error) {
        const left = engine.snapshot();
        const some = await left.read({
          from: new Uint8Array(0),
          to: Uint8Array.of(255, 255, 255),
          limit: 1,
          sizeBytesMax: 1,
        });
        await left.release();
        if (some.length > 0) return 'a part of it was left in the engine';
        throw error;
      } finally {
        await engine.close();
      }
    },
  };
}

function treeOf(kind: CollectionKind): Effect {
  const changes = Array.from({ length: MEMBERS }, (_, rank): MemberChange => {
    const name = encodeValue(`member ${rank}`);
    if (kind === 'list') return { type: 'insert', rank, value: name };
    return { type: 'put', name, value: kind === 'hash' ? name : new Uint8Array(0), score: kind === 'zset' ? rank : 0 };
  });
  return collectionEffect(storeCommand(kind, encodeMemberChanges(changes), {}), kind, null, PAGE_BYTES);
}

function storeOf(number: number): RequestOf<'store'> {
  return {
    type: 'store',
    id: `session ${number}`,
    data: new Uint8Array((number * 37) % 300).fill(number),
    ttlMs: number % 3 === 0 ? null : 60_000,
    user: number % 2 === 0 ? `user ${number % 7}` : null,
    tags: number % 4 === 0 ? ['one', 'two'] : [],
    lifetimeMs: null,
    userLimit: null,
    ifAbsent: false,
    ifRevision: null,
    keepTtl: false,
  };
}

async function sessionsOf(machine: SessionMachine): Promise<string> {
  const listed = await machine.list({ filter: {}, limit: SESSIONS, cursor: null, withData: true });
  return JSON.stringify([machine.stats(), listed]);
}

async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
