import assert from 'node:assert/strict';
import {
  type Command,
  decodeBatchHeader,
  decodeValue,
  type Effects,
  type Executor,
  encodeBatch,
  encodeCommandBody,
  encodeValue,
  operationCodes,
  type StoreSettings,
  stampTime,
  storeCommand,
} from '@holdfast/protocol';
import type { Entry, Message } from '@holdfast/raft';
import { SessionMachine } from '@holdfast/sessions';
import { checksum, openEngine } from '@holdfast/storage';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Sequencer, type SequencerPorts } from '../src/writes/sequencer.ts';

const nothing = new Uint8Array(0);
export const nowMs = 1_700_000_000_000;

export function batch(batchNumber: number, command: Command): Uint8Array {
  const identity = { clientId: new Uint8Array(16), createdMs: nowMs, sequence: batchNumber, lowestUnanswered: 1 };
  const expiresAtMs = batchNumber === 0 ? 0 : nowMs + 1_000;
  const header = { originNode: 1, originIncarnation: 1, batchNumber, timeMs: expiresAtMs };
  return encodeBatch(
    header,
    [
      {
        identity: batchNumber === 0 ? undefined : identity,
        operationCode: operationCodes[command.type],
        body: encodeCommandBody(command),
      },
    ],
    1,
  );
}

export const increment = (batchNumber: number, id = 'n') =>
  batch(batchNumber, { type: 'execute', input: Buffer.from(id), commands: 1, reads: 0 });
export const set = (batchNumber: number, value: number, id = 'n', settings: StoreSettings = {}) =>
  batch(batchNumber, storeCommand(id, encodeValue(value), settings));
export const forwarded = (data: Uint8Array) => ({ entries: [{ type: 'EntryNormal', data }] }) as unknown as Message;

/** A sequencer with a real state machine. Every request increments a session, by default `n`. */
export async function newLeader(version = 4) {
  const conf = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const machine = await SessionMachine.open(await openEngine({ backend: 'memory', directory: '' }), {
    shards: 1,
    hashBytes: checksum,
    bootstrap: { index: 1, term: 1, conf },
    versions: { min: 1, max: version, ofCommand: () => 1 },
  });
  const member = { name: 'n1', address: 'a:1' };
  const upgrade = [
    { type: 'allocate-member', peerId: 'p', nonce: 'n', ...member },
    { type: 'update-member', nodeId: 1, machineVersion: version, ...member },
    { type: 'set-version', version },
  ] as const;
  for (const [at, command] of upgrade.entries()) machine.apply({ index: 2 + at, term: 1, payload: batch(0, command) });
  assert.equal(machine.version, version);
  const log: Uint8Array[] = [];
  const warnings: string[] = [];
  const entries = new Map<number, Entry>();
  const entriesFrom = (index: number): Entry[] => [entries.get(index) ?? []].flat();
  const raft = { isLeader: true, term: 1, lastIndex: machine.appliedIndex, entriesFrom };
  const controls = {
    isReady: true,
    isLogFull: false,
    isFirstRead: false,
    executions: 0,
    elapsedMs: 0,
    /** If set, requests are bulk work, which asks for a pause of this length. */
    pauseMs: undefined as number | undefined,
    /** The next pause for heartbeats. */
    pause: undefined as Promise<void> | undefined,
    finish: (effects: Effects): Effects | Promise<Effects> => effects,
  };
  const append = (payload: Uint8Array): boolean => {
    if (controls.isLogFull) return false;
    stampTime(payload, nowMs);
    raft.lastIndex += 1;
    log.push(payload);
    entries.set(raft.lastIndex, { term: raft.term, index: raft.lastIndex, type: 'EntryNormal', data: payload });
    return true;
  };
  const executor: Executor = (input, view) => {
    if (controls.pauseMs !== undefined && view.leader?.scheduler?.mustYield(controls.pauseMs)) return undefined;
    const id = Buffer.from(input).toString();
    controls.executions += 1;
    const value = Number(decodeValue(view.read(id, true)?.data ?? encodeValue(0)));
    return controls.finish({
      operations: [storeCommand(id, encodeValue(value + 1), { keepTtl: true })],
      causes: [],
      output: nothing,
    });
  };
  const clock = new ManualClock();
  const sequencer: Sequencer = new Sequencer({
    raft,
    executor,
    driver: {
      propose: (payload: Uint8Array) => (append(payload) ? 'appended' : 'overloaded'),
      appendHeld: append,
      wake: () => {},
      turn: (): void => sequencer.flush(),
      heartbeats: {
        pauseFor: () => {
          const { pause } = controls;
          controls.pause = undefined;
          return pause;
        },
      },
    },
    machine: () => machine,
    clock,
    clusterClock: { nowMs: () => nowMs + controls.elapsedMs },
    accesses: () => ({ count: () => {}, deferredCount: () => () => {}, isFirstRead: () => controls.isFirstRead }),
    isFull: () => false,
    isReady: () => controls.isReady,
    report: (_level: string, message: string) => warnings.push(message),
    onFatal: assert.ifError,
  } as unknown as SequencerPorts);
  const propose = (...payloads: Uint8Array[]): void => {
    for (const payload of payloads) sequencer.propose(payload);
  };
  /** Ends a turn, and returns the numbers of the batches that wait in the log. */
  const flush = (): number[] => {
    sequencer.flush();
    return log.map((payload) => decodeBatchHeader(payload).batchNumber);
  };
  /** Applies the log or its first entries, and returns `n`. */
  const apply = (count = log.length): unknown => {
    for (const payload of log.splice(0, count)) machine.apply({ index: machine.appliedIndex + 1, term: 1, payload });
    return decodeValue(machine.get('n')?.data ?? encodeValue(0));
  };
  return { sequencer, propose, raft, controls, warnings, flush, apply, append, log, machine, clock };
}
