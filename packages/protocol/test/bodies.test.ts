// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  type Answers,
  decodeArray,
  decodeCommandBody,
  decodeFailure,
  decodeQuery,
  decodeResponse,
  encodeArray,
  encodeCommandBody,
  encodeFailure,
  encodeQuery,
  encodeResponse,
  type Failure,
  type Operation,
  operationCodes,
  operationOf,
  type SessionMetadata,
} from '../src/index.ts';
import { command, metadata, query } from './arbitraries.ts';
import { isCode, plain } from './comparisons.ts';

const someMetadata: SessionMetadata = {
  createdAt: 1,
  lastAccessedAt: 2,
  expiresAt: 3,
  ttlMs: 4,
  lifetimeMs: null,
  sizeBytes: 5,
  accessCount: 6,
  revision: 7,
  user: null,
  tags: ['t'],
};

describe('bodies', () => {
  it('round-trip every command', () => {
    fc.assert(
      fc.property(command, (before) => {
        const after = decodeCommandBody(operationCodes[before.type], encodeCommandBody(before));
        assert.deepEqual(plain(after), plain(before));
      }),
    );
  });

  it('round-trip every query', () => {
    fc.assert(
      fc.property(query, (before) => {
        assert.deepEqual(decodeQuery(operationCodes[before.type], encodeQuery(before)), plain(before));
      }),
    );
  });

  it('round-trip responses with sessions', () => {
    fc.assert(
      fc.property(metadata, fc.uint8Array(), fc.string(), (response, data, id) => {
        assert.deepEqual(decodeResponse('store', encodeResponse('store', response)), plain(response));
        const session = { id, data, metadata: response };
        assert.deepEqual(plain(decodeResponse('get', encodeResponse('get', session))), plain(session));
        const items = [data, null].map((each) => ({ id, data: each, metadata: response }));
        const page = { items, cursor: id };
        assert.deepEqual(plain(decodeResponse('take', encodeResponse('take', session))), plain(session));
        const saved = { metadata: response, conflicts: 2 };
        assert.deepEqual(decodeResponse('save', encodeResponse('save', saved)), plain(saved));
        assert.deepEqual(plain(decodeResponse('list', encodeResponse('list', page))), plain(page));
      }),
    );
  });

  const responses: { readonly [O in Operation]?: Answers[O] } = {
    delete: { deleted: 3, left: 2 },
    count: { count: 12_345_678_901 },
    save: { metadata: null, conflicts: 0 },
    increment: { value: -0.5, metadata: someMetadata },
    'delete-by-user': { deleted: 2, left: 1 },
    'revoke-sessions': { deleted: 2, left: 1 },
    'delete-unchanged': { deleted: 2, changed: 1, left: 4 },
    txn: {
      succeeded: false,
      results: [
        { operation: 'store', answer: someMetadata },
        { operation: 'delete', answer: { deleted: 1, left: 0 } },
        { operation: 'increment', answer: { value: 3, metadata: someMetadata } },
      ],
    },
    stats: {
      totalSessions: 2,
      totalSizeBytes: 9,
      conflictsTotal: 4,
      shardDistribution: { 0: 1, 63: 1 },
      backendStats: { kind: 'disk', files: 3 },
    },
    'load-members': someMetadata,
    'read-members': {
      kind: 'zset',
      size: 2,
      revision: 3,
      items: [{ name: Uint8Array.of(1), value: new Uint8Array(0), score: -0.5 }],
    },
    'touch-due': { isDue: true, metadata: someMetadata },
    watch: {
      next: { revision: 9, order: 1 },
      events: [
        { type: 'create', id: 'a', revision: 8, order: 0, timeMs: 5, data: null, metadata: someMetadata },
        { type: 'expire', id: 'b', revision: 9, order: 0, timeMs: 6, data: Uint8Array.of(1), metadata: someMetadata },
      ],
    },
    cleanup: { removed: 1, removedSinceLastCleanup: 2 },
    'backup-begin': {
      backupId: 'b',
      clusterId: 'c',
      revision: 3,
      index: 9,
      term: 2,
      logTimeMs: 1_000,
      machineVersion: 1,
      sessions: 2,
      sizeBytes: 30,
      shardsDigest: 0xffff_fffe,
      isSealed: true,
    },
    'backup-read': { chunk: Buffer.of(1, 2) },
    'backup-end': { ended: true },
    'restore-begin': { nextChunk: 0 },
    'restore-chunk': { nextChunk: 1 },
    'restore-commit': { chunks: 1 },
    'restore-drop': { dropped: false },
    'restore-copy': { isDone: true },
    'backup-hold': { holds: 2 },
    'backup-release': { released: true },
    'create-token': { name: 'web', role: 'app', prefix: 'web:', db: null, createdAt: 1, expiresAt: 2 },
    'revoke-token': { revoked: true },
    'list-tokens': { items: [{ name: 'web', role: 'read', prefix: null, db: 3, createdAt: 1, expiresAt: null }] },
    'set-quota': { existed: true },
    time: { logTimeMs: 5, wallOffsetMs: -7_200_000 },
    'list-quotas': {
      items: [
        {
          prefix: 'a:',
          db: 0,
          sessionsMax: 9,
          sizeBytesMax: null,
          evictAfterMs: 5,
          sessions: 1,
          sizeBytes: 300,
          isCounted: true,
          evictedTotal: 2,
        },
      ],
    },
    drain: { node: 'n1' },
    slowlog: { page: { entries: [], total: 3, missing: ['n2'] } },
    'history-since': { history: { completeSince: 5, isComplete: true, items: [], cursor: null } },
    history: { history: { completeSince: 5, items: [], cursor: null } },
    'backup-report': {},
    'deletion-report': {},
    'restore-status': { state: 'done', restored: 1, skipped: 2, skippedDeleted: 1, revision: 4 },
    members: { items: [{ nodeId: 1, name: 'n1', peerId: 'p', address: 'a:1', role: 'voter' }] },
    check: {
      appliedIndex: 9,
      equal: true,
      nodes: [
        { name: 'n1', shardHashes: ['00'] },
        { name: 'n2', shardHashes: null },
      ],
    },
    status: {
      clusterId: 'c',
      leader: null,
      term: 3,
      commitIndex: 8,
      nodes: [
        {
          name: 'n1',
          peerId: 'p',
          address: 'a:1',
          role: null,
          state: 'down',
          appliedIndex: null,
          lag: null,
          sessions: null,
          version: null,
          disk: null,
          backup: null,
        },
        {
          name: 'n2',
          peerId: 'q',
          address: 'a:2',
          role: 'leader',
          state: 'up',
          appliedIndex: 8,
          lag: 0,
          sessions: 4,
          version: '0.1.0',
          disk: 'full',
          backup: { timeMs: 1_700_000_000_000, runningMs: 1_700_000_000_001, problem: 'no room', warning: 'damaged' },
        },
      ],
    },
  };
  for (const [operation, response] of Object.entries(responses)) {
    it(`round-trip the response to ${operation}`, () => {
      const body = encodeResponse(operation as Operation, response as never);
      assert.deepEqual(plain(decodeResponse(operation as Operation, body)), plain(response));
    });
  }

  const failures: Failure[] = [
    { code: 'VALIDATION', problem: 'p', hint: 'h' },
    { code: 'TOO_LARGE', what: 'w', sizeBytes: 2, sizeBytesMax: 1 },
    { code: 'NOT_FOUND', id: 'x' },
    { code: 'CONFLICT', id: 'x', currentRevision: null },
    { code: 'CONFLICT', id: 'x', currentRevision: 7 },
    { code: 'USER_LIMIT', user: 'u', sessionsMax: 3 },
    { code: 'QUOTA_EXCEEDED', problem: 'x' },
    { code: 'COMPACTED', revision: 9 },
    { code: 'BACKUP_GAP', problem: 'x' },
    { code: 'UNREACHABLE', addresses: ['a:1', 'b:2'], problem: 'refused' },
    { code: 'TIMEOUT', timeoutMs: 5 },
    { code: 'OUTCOME_UNKNOWN', requestId: 'r' },
    { code: 'CLIENT_EXPIRED' },
    { code: 'WRONG_CLUSTER', expected: 'a', actual: 'b' },
  ];
  for (const failure of failures) {
    it(`round-trip the failure ${JSON.stringify(failure)}`, () => {
      assert.deepEqual(decodeFailure(encodeFailure(failure)), failure);
    });
  }

  it('turn a failure of an unknown code into INTERNAL with the original message', () => {
    const failure = decodeFailure(encodeArray(['FROM_THE_FUTURE', 'the moon is full', 3]));
    assert.deepEqual(failure, { code: 'INTERNAL', problem: 'FROM_THE_FUTURE: the moon is full, 3' });
  });

  it('refuse a command code this version does not know with UPGRADE_REQUIRED', () => {
    for (const code of [0, 63, operationCodes.get, 200]) {
      assert.throws(() => decodeCommandBody(code, encodeArray([])), isCode('UPGRADE_REQUIRED'));
    }
  });

  it('send a quota refusal with a code that earlier clients know', () => {
    const [code, problem] = decodeArray(encodeFailure({ code: 'QUOTA_EXCEEDED', problem: 'full' }), 'the failure');
    assert.deepEqual([code, problem], ['VALIDATION', 'full']);
  });

  it('keep the number of every operation', () => {
    // These numbers are in logs and on wires: they may be added to, never changed.
    assert.deepEqual([33, 97].map(operationOf), ['load-members', 'read-members']);
    assert.deepEqual([149, 150].map(operationOf), ['flush', 'drop-tombstones']);
    assert.deepEqual([142, 143, 144, 147].map(operationOf), ['execute', 'effects', 'reclaim', 'refresh']);
    assert.deepEqual([21, 90, 145, 146].map(operationOf), ['set-quota', 'list-quotas', 'quota-baseline', 'evict']);
    assert.deepEqual([22, 87, 91, 148].map(operationOf), ['restore-copy', 'slowlog', 'time', 'set-wall-offset']);
    assert.deepEqual(
      [40, 41, 42, 43, 44, 110, 111, 112, 113, 117, 118, 119, 120, 121].map(operationOf),
      'write set expire flush begin-flush status read watch changes call publish-batch stream-update stream-read get'
        .split(' ')
        .map((name) => `redis-${name}`),
    );
    assert.deepEqual([19, 20, 86].map(operationOf), ['create-token', 'revoke-token', 'list-tokens']);
    assert.deepEqual(
      [
        1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 75,
        76, 77, 78, 84, 85, 128, 129, 130, 131, 132, 133, 140, 141,
      ].map(operationOf),
      'store touch delete patch save regenerate take increment delete-by-user delete-unchanged txn restore-begin restore-chunk restore-commit restore-drop backup-hold backup-release persist get meta list count stats cleanup status members check touch-due watch backup-begin backup-read backup-end restore-status overview drain expire access allocate-member update-member mark set-version scoped-write scoped-delete'.split(
        ' ',
      ),
    );
  });
});
