// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { clusterQueries, queries, writes } from '../../protocol/src/operations/table.ts';
import { rootPrincipal } from '../src/principal.ts';
import { Recorder } from '../src/requests/recorder.ts';
import { proxiedCommandOf } from '../src/requests/slow-requests.ts';
import { Submission } from '../src/requests/submission.ts';

/** Apart from administration, only these are left out: they wait by design, or report on the cluster. */
const omitted = [
  ...['watch', 'redis-changes', 'redis-stream-update', 'redis-stream-read'],
  ...[
    'redis-status',
    'redis-call',
    'list-quotas',
    'list-policies',
    'time',
    'stats',
    'cleanup',
    'keys',
    ...clusterQueries.map(({ type }) => type),
  ],
];

describe('every native operation reaches the slow log', () => {
  const { audit } = testService();

  function missing(reason: 'latency' | 'size', durationMs: number, response: object): string[] {
    return [...writes, ...queries].flatMap(({ type, code, access }) => {
      if (access === 'admin' || omitted.includes(type)) return [];
      const [clock, meter] = [new ManualClock(), new Meters(() => 0).requests];
      const recorder = new Recorder({ clock, meter, soon: (run) => run() });
      const target = { sinceMs: clock.monotonicMs() - durationMs, reply() {}, fail() {} };
      const submission = new Submission({ clock, meter, audit, recorder }, rootPrincipal('test'), code, target);
      submission.native(new Uint8Array(0)).reply(1, type, response);
      return meter.slowLog.entries(reason)[0]?.operation === type ? [] : type;
    });
  }

  it('when it is slow', () => {
    assert.deepEqual(missing('latency', 500, { data: new Uint8Array(0), items: [], values: [] }), []);
  });

  it('when its reply is large', () => {
    const data = new Uint8Array(300_000);
    assert.deepEqual(missing('size', 0, { data, output: data, items: [{ id: 'a', data }], values: [data] }), []);
  });
});

describe("the slow log's name for a proxy's request", () => {
  it('tells the commands on devices from those on users', () => {
    const deletion = { type: 'revoke-keys', user: 'ann', db: 0, prefix: 'shop:login:', exceptId: null } as const;
    const list = { type: 'list', filter: { user: 'ann', prefix: 'shop:login:' }, limit: 1, cursor: null } as const;
    const endings = [
      { ...deletion, requiredIds: [] },
      { ...deletion, exceptId: 'own', requiredIds: ['own'] },
    ];
    assert.deepEqual(
      [deletion, ...endings, list, { ...list, withData: true }].map(proxiedCommandOf),
      ['DELUSER', 'ENDDEVICE', 'ENDOTHERS', 'LIST', 'DEVICES'].map((name) => `SESSION.${name}`),
    );
  });
});
