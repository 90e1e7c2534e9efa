/** The fixtures are the output of the encoders of release 0.11.0 for the values below. Only a release may record them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { decodeArray, encodeArray, type Packed, type ReplyTarget, RequestError } from '@holdfast/protocol';
import { PeerError } from '@holdfast/replica';
import { bootstrapPoll } from '../src/bootstrap/bootstrap-protocol.ts';
import { joinAdmission, joinHandshake, joinReply } from '../src/membership/join-protocol.ts';
import { peerHandshake } from '../src/raft-transport/peer-handshake.ts';
import {
  deliverReply,
  encodeRefusal,
  encodeReply,
  encodeRequest,
  submitRequest,
} from '../src/requests/forwarding-protocol.ts';
import { KeyInUseError, refusal } from '../src/rpc/envelope.ts';
import { queryMethods } from '../src/rpc/peer-query.ts';
import type { QueryKind, RequestOf, ResponseOf } from '../src/rpc/queries.ts';
import type { Message } from '../src/rpc/schema.ts';
import {
  chunkHead,
  doneFrame,
  failureOf,
  snapshotFooter,
  snapshotOffer,
  snapshotProtocol,
  snapshotReceived,
} from '../src/snapshots/snapshot-frames.ts';
import { decodeDescriptor, encodeDescriptor } from '../src/status/node-descriptors.ts';
import { decodeMetrics, encodeMetrics } from '../src/status/node-metrics.ts';

const fixtures: Record<string, string> = JSON.parse(
  readFileSync(new URL('fixtures/peer-frames-0.11.0.json', import.meta.url), 'utf8'),
);
const recorded = (name: string): Uint8Array => new Uint8Array(Buffer.from(fixtures[name] ?? assert.fail(name), 'hex'));
const hex = (frame: Uint8Array | undefined): string => Buffer.from(frame ?? []).toString('hex');
const filled = (size: number, byte: number): Uint8Array => new Uint8Array(size).fill(byte);

const address = '10.0.0.2:7400';
const member = { nodeId: 2, peerId: 'peer-2', address, name: 'n2' };
const reply = { clusterId: 'cluster', nodeId: 2, shards: 64, epoch: 1, configurationIndex: 70_000, members: [member] };
const failure = { code: 'NO_QUORUM', problem: 'no leader' } as const;
const authCode = filled(4, 3);
const body = filled(4, 6);
const joiner = { nonce: '0404', name: 'n2', address };
const rejoiner = { ...joiner, nonce: '0404-was-7', formerNodeId: 7, machineVersion: 4 };

/** Appends values that a later release might add. A snapshot frame starts with its kind. */
function extended(frame: Uint8Array): Uint8Array {
  const at = (frame[0] ?? 0) < 0x90 ? 1 : 0;
  const values = decodeArray(frame.subarray(at), 'the fixture') as Packed[];
  return Uint8Array.from([...frame.subarray(0, at), ...encodeArray([...values, null, null, null, 'later', [1]])]);
}

function check<T>(name: string, message: Message<T>, value: NoInfer<T>): void {
  it(name, () => {
    assert.equal(hex(message.encode(value)), fixtures[name]);
    assert.deepEqual(message.decode(recorded(name)), value);
    assert.deepEqual(message.decode(extended(recorded(name))), value);
  });
}

/** For a frame that has gained the sender's release, which 0.11.0 ignores. */
function checkWithRelease<T extends { readonly release?: string | undefined }>(
  name: string,
  message: Message<T>,
  value: NoInfer<T>,
): void {
  it(name, () => {
    const expected = encodeArray([...(decodeArray(recorded(name), name) as Packed[]), '1.2.3']);
    assert.equal(hex(message.encode({ ...value, release: '1.2.3' })), hex(expected));
    assert.deepEqual(message.decode(recorded(name)), value);
  });
}

function checkQuery<K extends QueryKind>(
  kind: K,
  request: RequestOf<K>,
  response: ResponseOf<K>,
  name: string = kind,
): void {
  check(`${name} request`, queryMethods[kind].request, {
    clusterId: 'cluster',
    query: { ...(request as object), kind },
  });
  check<ResponseOf<K>>(`${name} response`, queryMethods[kind].response, response);
}

describe('peer frames have the bytes of 0.11.0, and may gain fields', () => {
  check('join hello', joinHandshake.request, { challenge: filled(32, 1), hasToken: true, useNextSecret: false });
  check('join hello, next secret', joinHandshake.request, {
    challenge: filled(32, 1),
    hasToken: true,
    useNextSecret: true,
  });
  checkWithRelease('join challenge', joinHandshake.response, {
    clusterId: 'cluster',
    challenge: filled(32, 2),
    tokenRequired: true,
    authCode,
  });
  check('join request', joinAdmission.request, { ...joiner, authCode: null, machineVersion: 4 });
  check('join request, former member', joinAdmission.request, { ...rejoiner, authCode });
  check('join reply', joinReply, reply);

  const candidate = { ...joiner, machineVersion: 4 };
  const initialMembers = [{ nodeId: 2, peerId: 'peer-2', ...candidate }];
  const agreement = { clusterId: 'cluster', shards: 64, isWithdrawn: false, founders: initialMembers };
  check('bootstrap poll', bootstrapPoll.request, { authCode });
  check('bootstrap member', bootstrapPoll.response, { authCode, clusterId: 'cluster' });
  check('bootstrap candidate', bootstrapPoll.response, { authCode: null, ...candidate, agreement: null });
  check('bootstrap agreement', bootstrapPoll.response, { authCode: null, ...candidate, agreement });

  const claim = { bootCounter: 5, incarnation: 2 ** 40, term: 6, lastIndex: 900, configurationIndex: 8 };
  const route = { clusterId: 'cluster', from: 2, to: 3, epoch: 1 };
  checkWithRelease('raft hello', peerHandshake.request, { ...route, ...claim, address });
  check('raft welcome', peerHandshake.response, claim);
  check('raft refusal', peerHandshake.response, 'STALE_BOOT');

  const conf = { voters: [1, 2], votersOutgoing: [1], learners: [], learnersNext: [3], autoLeave: true };
  check('snapshot request', snapshotOffer.request, { ...route, indexMin: 900, transferId: 0, chunks: 0 });
  check('snapshot request, resumed', snapshotOffer.request, {
    ...route,
    indexMin: 900,
    transferId: 2 ** 40,
    chunks: 12,
  });
  check('snapshot offer', snapshotOffer.response, { transferId: 2 ** 40, meta: { index: 900, term: 6, conf } });
  check('snapshot received', snapshotReceived, 12);
  check('snapshot footer', snapshotFooter, { chunks: 12, sizeBytes: 3_000_000, checksum: 4_000_000_000 });

  const endpoints = { redis: '10.0.0.2:6379', sentinel: null };
  checkQuery('hashes-at', { index: 900 }, { shardHashes: ['a', 'b'] });
  checkQuery('confirm-member', { nodeId: 2, peerId: 'peer-2' }, { member, configurationIndex: 8 });
  checkQuery('confirm-member', { nodeId: 2, peerId: 'peer-2' }, null, 'confirm-member, unknown');
  checkQuery(
    'log-entries',
    { index: 900, term: 6, indexMax: 950 },
    { entries: [{ index: 901, term: 6, payload: body }] },
  );
  checkQuery('facts', {}, { json: '{}' });
  checkQuery('allocate-member', { ...rejoiner, peerId: 'peer-2' }, reply);
  checkQuery('drain', { forMs: 600_000 }, {});
  checkQuery('redis-port', {}, { address: '10.0.0.2:6379', isAdvertised: true });
  checkQuery('redis-port', {}, null, 'redis-port, none');
  checkQuery('slowlog', { limit: 10, token: 'app', reset: false }, { json: '[]' });
  checkQuery('history', { json: '{}' }, { json: '[]' });
  checkQuery('history-scan', { json: '{}' }, { json: '[]' });
  const period = { afterRevision: 5, revision: 9, sinceMs: 1.7e12 };
  const gap = { afterRevision: 5, before: { revision: 9, order: 2 } };
  checkQuery('history-pages', gap, { batch: { period, order: 1, pages: [body] } });
  checkQuery('dropped-messages', { ageMs: 20 }, {});
  checkQuery('redis-state', { body }, authCode);
  checkQuery('echo', { padding: body }, { padding: body });
  checkQuery('packet-loss', { isOutOfService: true }, { hasWorkingPath: false });
  checkQuery('flush-messages', {}, {});
  const master = { epoch: 4, nodeId: 2, address: endpoints.redis };
  const report = { ...endpoints, inService: [2, 3], master, names: ['sessions'] };
  checkQuery('redis-endpoints', report, report);
  const published = { publisher: 'p', number: 7, database: 1, isSharded: false, channel: Buffer.from('news') };
  checkQuery('publish-numbered', { messages: [{ ...published, message: body }] }, {});

  it('nested records', () => {
    const members = [[2, 'peer-2', address, 'n2', 'later']];
    assert.deepEqual(joinReply.decode(encodeArray(['ok', 'cluster', 2, 64, 1, 70_000, members])), reply);
  });

  it('refusals', () => {
    assert.equal(hex(refusal.encode(new RequestError(failure))), fixtures.refusal);
    assert.equal(hex(refusal.encode(new KeyInUseError(address))), fixtures['refusal, key in use']);
    for (const { decode } of [joinReply, bootstrapPoll.response, queryMethods['allocate-member'].response]) {
      assert.throws(() => decode(recorded('refusal')), { failure });
      assert.throws(() => decode(recorded('refusal, key in use')), { address });
      assert.throws(() => decode(extended(recorded('refusal, key in use'))), { address });
    }
  });

  it('the other snapshot frames', () => {
    const error = new PeerError('BUSY', 'busy');
    assert.deepEqual([chunkHead, doneFrame], [recorded('snapshot chunk head'), recorded('snapshot done')]);
    assert.equal(hex(snapshotProtocol.refuse(error)), fixtures['snapshot failed']);
    assert.deepEqual(failureOf(extended(recorded('snapshot failed'))), error);
  });

  it('forwarding', () => {
    const identity = { clientId: filled(16, 5), createdMs: 1.7e12, sequence: 4, lowestUnanswered: 3 };
    const write = { identity, operationCode: 1, body, timeoutMs: 500 };
    assert.equal(hex(encodeRequest('cluster', 9, write)), fixtures['forwarded write']);
    assert.equal(
      hex(encodeRequest('cluster', 9, { ...write, identity: null, operationCode: 64 })),
      fixtures['forwarded query'],
    );
    // Release 0.11.0 appends a value that it does not read.
    const replied = decodeArray(recorded('forwarded reply'), 'the fixture').slice(0, -1);
    assert.equal(hex(encodeReply(9, 'drain', { node: 'n2' })), hex(encodeArray(replied as Packed[])));
    const acted = { ...write, identity: { ...identity, actor: { by: 'app', reason: 'ticket' } } };
    assert.equal(hex(encodeRequest('cluster', 9, acted)), fixtures['forwarded write, with an actor']);
    const limited = { ...write, sinceLogTimeMs: 1.7e12, validMs: 200 };
    assert.equal(hex(encodeRequest('cluster', 9, limited)), fixtures['forwarded write, with a validity']);
    const scoped = { ...write, identity: null, operationCode: 64, scope: { prefix: 'a/', db: 1 } };
    assert.equal(hex(encodeRequest('cluster', 9, scoped)), fixtures['forwarded query, with a scope']);
    assert.equal(hex(encodeRefusal(9, failure)), fixtures['forwarded refusal']);
    const calls: unknown[][] = [];
    const note = (...values: unknown[]): void => void calls.push(values);
    const target = { reply: note, fail: note };
    const sink = { submitWrite: note, submitQuery: note };
    submitRequest(
      extended(recorded('forwarded write')),
      'cluster',
      sink,
      target,
      () => 7,
      () => true,
    );
    const { sender } = (calls[0]?.[4] ?? {}) as ReplyTarget;
    assert.equal(sender?.validity(7), 'never', 'a write without a validity is not proposed');
    deliverReply(extended(recorded('forwarded reply')), target);
    deliverReply(extended(recorded('forwarded refusal')), target);
    assert.deepEqual(calls, [
      [identity, 1, body, 500, { ...target, sinceMs: 7, sender }, 9],
      [9, 'drain', { node: 'n2' }],
      [9, failure],
    ]);
  });

  it('gossip', () => {
    const backup = { timeMs: 1.6e12, runningMs: null, problem: 'failed', warning: null };
    const state = { appliedIndex: 900, term: 6, sessions: 10, wallMs: 1.7e12, bootCounter: 5, backup };
    const descriptor = { ...member, ...state, role: 'leader', version: '0.11.0', disk: 'low' } as const;
    assert.equal(hex(encodeDescriptor(descriptor, 9)), fixtures.descriptor);
    assert.deepEqual(decodeDescriptor(extended(recorded('descriptor'))), { descriptor, sequence: 9 });
    const metrics = decodeMetrics(recorded('figures'));
    const { http, readP99Ms, redisClients } = metrics.metrics;
    assert.deepEqual([http, readP99Ms, redisClients], ['10.0.0.2:8400', 1.5, 4]);
    // Release 0.11.0 ignores trailing values here, so only the beginning must match.
    const before = decodeArray(recorded('figures'), 'the fixture');
    assert.deepEqual(decodeArray(encodeMetrics(metrics), 'the metrics').slice(0, before.length), before);
  });
});
