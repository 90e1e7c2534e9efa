// Tier: short
import assert from 'node:assert/strict';
import { operationCodes } from '@holdfast/protocol';
import { type JudgedCluster, type JudgedNode, judge, mergeTraffic, parseNodeInfo } from '../src/index.ts';
import { atMs, clusterOf, codesOf } from './clusters.ts';
import { TestNode, web } from './test-node.ts';

describe('a node under load', () => {
  let node: TestNode;
  beforeEach(() => {
    node = new TestNode();
  });

  function repeat(seconds: number, second: () => void): void {
    node.sampler.sample();
    for (let i = 0; i < seconds; i += 1) {
      second();
      node.sampler.sample();
    }
  }

  /** As another node would see them. */
  function findings(more: Partial<JudgedNode> = {}) {
    const info = parseNodeInfo(JSON.stringify(node.sampler.info));
    const fsyncP99Ms = node.meters.logSyncs.durations.quantile(0.99);
    const { checks } = judge(clusterOf([{ info, fsyncP99Ms, ...more }]));
    return checks.filter(({ name }) => name !== 'backups').flatMap((check) => check.findings);
  }

  function fsync(during: () => void): void {
    const { eventLoop, logSyncs } = node.meters;
    eventLoop.expectProbe(node.nowMs);
    logSyncs.start();
    during();
    logSyncs.stop();
  }

  it('blames a script that blocks the thread during an fsync, and not the disk', () => {
    repeat(12, () => {
      fsync(() => node.busy(250));
      node.meters.requests.slowLog.addExecution({ ...node.requestOf(250), script: 'f00d', outcome: 'aborted' });
      node.idle(750);
    });
    assert.deepEqual(
      findings().map(({ code }) => code),
      ['scripts-aborted', 'slow-commands'],
    );
    for (const { text } of findings())
      assert.match(text, /CPU.*script f00d on cart:… \(token web, client 10.0.0.7:5000\)/);
    const fields = { script: 'f00d', token: 'web', address: web.address, tookMs: 250 };
    assert.deepEqual(node.logged, [
      { ...fields, count: 1 },
      { ...fields, count: 10 },
    ]);
    repeat(60, () => node.idle(1_000));
    assert.match(
      findings()
        .map(({ level, text }) => `${level} ${text}`)
        .join('\n'),
      /^notice .*script f00d.*$/,
    );
    repeat(1, () => node.idle(3_600_000));
    assert.deepEqual(findings(), []);
  });

  it('names an unsupported command for an hour, reports it once a minute, and bounds the labels', () => {
    const { unsupported } = node.meters.requests;
    assert.deepEqual(
      [0, 59_000, 60_000].map((nowMs) => unsupported.add('xadd', 1, nowMs)),
      [true, false, true],
    );
    repeat(1, () => node.idle(3_600_000));
    assert.match(findings()[0]?.text ?? '', /sent XADD,/);
    repeat(1, () => node.idle(60_000));
    assert.deepEqual(findings(), []);
    for (let i = 0; i < 1_000; i += 1) unsupported.add(`json.${i}`, 1, node.nowMs);
    assert.deepEqual([unsupported.calls.size, unsupported.calls.get('other')], [128, 874]);
  });

  it('blames a slow disk, also while short requests keep the thread busy', () => {
    fsync(() => {
      for (let i = 0; i < 6; i += 1) {
        node.meters.eventLoop.expectProbe(node.nowMs);
        node.busy(80);
        node.idle(20);
        node.meters.eventLoop.probed(node.nowMs);
      }
    });
    assert.equal(node.meters.logSyncs.durations.sumMs, 500);
    assert.equal(findings({ diskSlowSinceMs: atMs - 120_000 })[0]?.code, 'disk-slow');
  });

  it('reports an fsync that hangs', () => {
    node.meters.logSyncs.start();
    repeat(3, () => node.idle(1_000));
    assert.equal(findings()[0]?.code, 'disk-stalled');
  });

  it('tells a busy client from a host that withholds the CPU', () => {
    repeat(10, () => {
      node.meters.requests.traffic.of(web).requests += 9_000;
      node.busy(1_000);
    });
    assert.deepEqual([findings()[0]?.code, findings()[0]?.level], ['cpu-high', 'notice']);
    assert.match(findings()[0]?.text ?? '', /busiest client is 10.0.0.7:5000 with token web/);
    repeat(10, () => node.busy(1_000, 0.2));
    const [starved] = findings({ cpuShortSinceMs: atMs - 120_000 });
    assert.deepEqual([starved?.code, starved?.level], ['cpu-busy', 'warning']);
    assert.match(starved?.text ?? '', /gets only 20% of a core/);
  });

  it('is not healthy while it refuses writes', () => {
    const { requests } = node.meters;
    const codesAfter = (second: () => void) => {
      repeat(10, () => {
        second();
        node.idle(1_000);
      });
      return findings().map(({ code }) => code);
    };
    const refuse = () => requests.count(operationCodes.store, 'OVERLOADED', 1);
    assert.deepEqual(codesAfter(refuse), ['writes-failing']);
    assert.deepEqual(
      codesAfter(() => {
        refuse();
        requests.count(operationCodes.store, undefined, 1);
      }),
      ['writes-refused'],
    );
    assert.deepEqual(
      codesAfter(() => requests.count(operationCodes.store, 'VALIDATION', 1)),
      [],
    );
    const complete = (tookMs: number) => {
      for (let i = 0; i < 100; i += 1) requests.count(operationCodes.store, undefined, tookMs);
    };
    assert.deepEqual(
      codesAfter(() => {
        complete(1);
        requests.shedRequests += 2;
      }),
      ['overloaded'],
    );
    assert.deepEqual(
      codesAfter(() => complete(6_000)),
      ['at-capacity'],
    );
    const timeOut = () => requests.count(operationCodes.store, 'OUTCOME_UNKNOWN', 3_000);
    assert.deepEqual(codesAfter(timeOut), ['writes-failing']);
    node.meters.leaderChanges += 1;
    node.sampler.sample();
    assert.deepEqual(findings(), [], 'timeouts under an earlier leader do not count');
  });

  it("reports the share of the last minute's reads that it served under a lease", () => {
    const shareAfter = (seconds: number, leaseReads: number, confirmedReads: number) => {
      repeat(seconds, () => {
        node.meters.leaseReads += leaseReads;
        node.meters.confirmedReads += confirmedReads;
        node.idle(1_000);
      });
      return parseNodeInfo(JSON.stringify(node.sampler.info)).leaseReadShare;
    };
    assert.deepEqual([shareAfter(5, 0, 9), shareAfter(60, 3, 1), shareAfter(60, 0, 0)], [0, 0.75, undefined]);
  });

  it('warns near and at a connection limit, and when memory runs short', () => {
    const { connections, memory } = node.meters;
    const native = { open: 799, max: 1_000, rejected: 0 };
    connections.listeners.set('redis', { open: 900, max: 10_000, rejected: 0 }).set('native', native);
    const codesWith = (change: () => unknown) => {
      change();
      repeat(1, () => node.idle(1_000));
      return findings().map(({ code }) => code);
    };
    const steps = [
      [() => Object.assign(memory, { limitBytes: 1_000, usedBytes: 500 }), []],
      [() => Object.assign(native, { open: 800 }), ['connections-high']],
      [() => Object.assign(native, { open: 1_000 }), ['connections-full']],
      [() => Object.assign(native, { open: 0 }), []],
      [() => Object.assign(memory, { step: 'shrinking-caches' }), ['memory-tight']],
      [() => Object.assign(memory, { step: 'refusing-writes' }), ['no-memory']],
      [() => Object.assign(memory, { step: 'ok', disconnectedClients: 2 }), ['clients-disconnected']],
    ] as const;
    for (const [change, codes] of steps) assert.deepEqual(codesWith(change), codes);
  });

  it('does not advise deleting sessions when tombstones fill the memory', () => {
    const full = { memoryStep: 'refusing-writes', memoryBudgetBytes: 1_000, memoryUsedBytes: 900, tombstones: 12 };
    const textWith = (tombstoneMemoryBytes: number) =>
      JSON.stringify(findings({ info: { ...full, tombstoneMemoryBytes } }));
    assert.match(textWith(20), /Delete sessions.*Tombstones of deleted keys \(12\) take 20 B/);
    assert.match(textWith(600), /still work\. Tombstones of deleted keys \(12\) take 600 B.*Raise --max-memory/);
  });

  it('finds a noisy client among 100,000 addresses, in bounded rows', () => {
    const { traffic } = node.meters.requests;
    for (let i = 0; i < 100_000; i += 1) {
      traffic.of(web).requests += 1;
      traffic.of({ name: 'bots', address: `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}:80` }).errors += 1;
    }
    traffic.of({ ...web, address: '10.0.0.7:5001' }).requests += 10;
    node.idle(10_000);
    node.meters.turn();
    const { tokens, clients } = mergeTraffic(traffic.clients);
    assert.ok(traffic.clients.length < 60);
    assert.deepEqual([clients[0]?.host, clients[0]?.address], ['10.0.0.7', web.address]);
    assert.deepEqual(
      tokens.map(({ token, requestsPerSecond, errorsPerSecond }) => [token, requestsPerSecond, errorsPerSecond]),
      [
        ['web', 10_001, 0],
        ['bots', 0, 10_000],
      ],
    );
    for (let i = 0; i < 5; i += 1) node.meters.turn();
    assert.deepEqual(traffic.clients, []);
  });
});

describe('the verdict', () => {
  const verdictWith = (more: Partial<JudgedCluster>) => judge({ ...clusterOf([]), ...more }).verdict;

  it('is bad whenever the leader refuses stores', () => {
    assert.equal(verdictWith({ storeRefusal: 'too few nodes have free disk space' }).level, 'bad');
  });

  it('warns of a token in its last hour, in the last fifth of its lifetime, and for a day after it', () => {
    const codes = (fromHour: number, toHour: number) =>
      verdictWith({
        tokens: [{ name: 'web', createdAtMs: atMs + fromHour * 3_600_000, expiresAtMs: atMs + toHour * 3_600_000 }],
      }).findings.map(({ code }) => code);
    assert.deepEqual([codes(0, 1), codes(-900, 100)], [['token-expiring'], ['token-expiring']]);
    assert.deepEqual([codes(0, 2), codes(-9_000, 340)], [[], []]);
    assert.deepEqual([codes(-9, -1), codes(-90, -25)], [['token-expired'], []]);
  });

  it('warns of a quota that is nearly or wholly used, but not of one that evicts in time', () => {
    const codes = (sessions: number, evictAfterMs: number | null, sizeBytes = 0) => {
      const limits = { prefix: 'web:', db: 0, sessionsMax: 100, sizeBytesMax: 10_000, evictAfterMs };
      const quota = { ...limits, sessions, sizeBytes, isCounted: true, evictedTotal: 0 };
      return verdictWith({ quotas: [quota] }).findings.map(({ code }) => code);
    };
    assert.deepEqual([codes(89, null), codes(90, null), codes(100, null)], [[], ['quota-high'], ['quota-full']]);
    assert.deepEqual([codes(105, 1), codes(110, 1), codes(3, null, 9_000)], [[], ['quota-full'], ['quota-full']]);
  });

  it('warns if election timeouts differ', () => {
    const [short, long] = [{ info: { electionTimeoutMs: 500 } }, { info: { electionTimeoutMs: 2_000 } }];
    assert.deepEqual([codesOf(short, long), codesOf(long, long)], [['settings-differ'], []]);
  });
});
