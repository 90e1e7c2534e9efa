// Tier: short
import assert from 'node:assert/strict';
import type { HealthCheck } from '@holdfast/protocol';
import { type JudgedNode, judge, parseNodeInfo } from '../src/index.ts';
import { atMs, clusterOf, codesOf, down, node } from './clusters.ts';

const DAY_MS = 86_400_000;

function checkOf(name: string, ...nodes: readonly Partial<JudgedNode>[]): HealthCheck {
  return judge(clusterOf(nodes)).checks.find((check) => check.name === name) ?? assert.fail(name);
}

describe('health checks', () => {
  it('offer no command that would drop a token or encryption', () => {
    assert.deepEqual(
      checkOf('quorum', {}, {}, down(9_000)).findings.map(({ command }) => command),
      [null, null],
    );
    const info = { rootSecretFingerprints: ['a'], encryptedAtRest: true };
    const { checks } = judge({ ...clusterOf([]), nodes: [node('n1', { info, backupEveryMs: 1_000 })] });
    assert.deepEqual(
      checks.flatMap(({ findings }) => findings.flatMap(({ command }) => command ?? [])),
      [
        'holdfast start --data DIR --join n1:7400 --token-file FILE --encryption-key-file KEYS',
        'holdfast backup create DIR --encryption-key-file KEYS',
      ],
    );
  });

  it('still miss a backup schedule while a node is down', () => {
    assert.equal(checkOf('backups', {}, {}, down(9_000)).level, 'notice');
  });

  it('suggest removing the stopped voters after scaling from five to three', () => {
    const [finding] = checkOf('quorum', {}, {}, {}, down(9_000), { ...down(9_000), address: '[::1]:7' }).findings;
    assert.match(finding?.text ?? '', /If you scaled down, remove n4 and n5/);
    assert.equal(finding?.command, "holdfast remove n4:7400 && holdfast remove '[::1]:7'");
  });

  it('do not suggest a removal without a quorum, or starting a node that is running', () => {
    const nodes = [{}, { ...down(9_000), occupant: 'other-node' }, { ...down(9_000), occupant: 'starting' }] as const;
    const advice = JSON.stringify(judge(clusterOf(nodes, null)).verdict);
    assert.match(advice, /Bring back n3 \(n3:7400\) with/);
    assert.doesNotMatch(advice, /holdfast (remove|start)/);
  });

  it('report invalid and expiring certificates, but not fresh short-lived ones', () => {
    const valid = (fromDay: number, toDay: number) =>
      codesOf({
        info: {
          redisCertificateNotBeforeMs: atMs + fromDay * DAY_MS,
          redisCertificateNotAfterMs: atMs + toDay * DAY_MS,
        },
      });
    assert.deepEqual([valid(-90, -1), valid(1, 90)], [['certificate-invalid'], ['certificate-invalid']]);
    assert.deepEqual([valid(-80, 10), valid(-300, 15), valid(-1, 1)], [['certificate-expiring'], [], []]);
  });

  it('warn before tombstones are dropped, and then tell how far back a merge is safe', () => {
    assert.deepEqual(
      [0.4, 0.5].map((tombstoneLimitRatio) => codesOf({ info: { tombstoneLimitRatio } })),
      [[], ['tombstones-high']],
    );
    const [found] = checkOf('backups', { info: { tombstoneCutoffMs: atMs - 1_000 } }).findings;
    assert.match(`${found?.code} ${found?.text}`, /^tombstones-dropped .*safe only for backups after \d{4}-/);
  });

  it('do not count on a voter that cannot catch up', () => {
    const stuck = { info: { snapshotProblem: 'no space for 1.partial (ENOSPC)' } };
    assert.deepEqual(codesOf({}, {}, stuck), ['node-stuck']);
    assert.match(checkOf('members', {}, {}, stuck).findings[0]?.text ?? '', /^n3 needs a snapshot.*ENOSPC/);
    assert.equal(
      checkOf('quorum', {}, {}, stuck).summary,
      '3 of 3 voters up, but 1 cannot catch up: tolerates no failure',
    );
  });

  it('count tombstones in the disk space that a snapshot needs', () => {
    const info = { snapshotBytes: 7 * 2 ** 30 };
    assert.deepEqual(codesOf({ info, diskFreeBytes: 2 * 2 ** 30 }), ['disk-small']);
    assert.deepEqual(checkOf('disk', { info, diskFreeBytes: 8 * 2 ** 30 }).findings, []);
  });

  it('name the option of an expired client CA', () => {
    const info = { httpCertificateNotBeforeMs: 0, httpCertificateNotAfterMs: 1, httpCertificateIsClientCa: true };
    assert.match(checkOf('certificates', { info }).findings[0]?.text ?? '', /^A CA in --http-client-ca on n1 expired/);
  });

  it('report an unreachable address, unless only its owner fails to reach it', () => {
    const fails = { info: { unreachableAddresses: ['n1:7400'] } };
    const succeeds = { info: { reachableAddresses: ['n1:7400'] } };
    assert.deepEqual(codesOf(fails), ['address-unreachable']);
    assert.deepEqual(codesOf(succeeds, fails), ['address-unreachable']);
    assert.deepEqual(codesOf(fails, succeeds), []);
  });

  it('name a DNS cache as a cause of an unreachable host name', () => {
    const textOf = (address: string): string =>
      checkOf('network', { address, info: { unreachableAddresses: [address] } }).findings[0]?.text ?? assert.fail();
    assert.match(textOf('n1:7400'), /DNS cache.*--advertise/);
    for (const address of ['10.0.0.1:7400', '[fd00::1]:7400']) assert.doesNotMatch(textOf(address), /cache/);
  });

  it('name the node whose paths lose large packets, also when only its peers can report', () => {
    const textOf = (...nodes: readonly Partial<JudgedNode>[]) => checkOf('network', ...nodes).findings[0]?.text ?? '';
    const peer = { info: { largePacketsLostWith: ['n3'], outOfService: ['n3'] } };
    assert.match(
      textOf(peer, peer, down(9_000)),
      /between n3 and its peers n1 and n2,.*Out of service until this ends: n3\..*MTU/,
    );
    const any = { info: { largePacketsLostWith: ['n1', 'n2', 'n3'] } };
    assert.match(textOf(any, any, any), /among n1.*n2.*n3, .*time out\. The likely cause/);
  });

  it('blame no single node if large packets are lost between its peers too', () => {
    const asked = { info: { largePacketsLostWith: ['n2', 'n3'], largePacketsLostAmong: ['n2', 'n3'] } };
    assert.match(checkOf('network', asked).findings[0]?.text ?? '', /among n1.*n2.*n3, /);
  });

  it('list risks as notices that leave the verdict healthy', () => {
    const cases: readonly (readonly [string, string, ...Partial<JudgedNode>[]])[] = [
      ['quorum', 'even-voters', {}, {}, {}, {}],
      ['quorum', 'shared-host', { address: 'n2:7401' }],
      ['disk', 'disk-headroom', { diskFreeBytes: 2 ** 29 }],
      ['fsync', 'fsync-high', { fsyncP99Ms: 80 }],
      ['memory', 'memory-overcommitted', { info: { memoryLimitBytes: 100, sessionMemoryLimitBytes: 100 } }],
      ['memory', 'memory-overcommitted', { info: { memoryStep: 'ok', memoryBudgetBytes: 2, memoryLimitBytes: 1 } }],
      [
        'memory',
        'memory-overcommitted',
        { info: { memoryStep: 'ok', memoryBudgetBytes: 9, sessionMemoryLimitBytes: 7 } },
      ],
      ['backups', 'backup-unscheduled'],
      ['settings', 'lease-reads', { info: { leaseReads: true } }],
      ['settings', 'encryption-partial', { info: { encryptedAtRest: true } }, { info: { encryptedAtRest: false } }],
      ['settings', 'disk-reserve-off', { info: { diskReserveDisabled: true } }],
      ['settings', 'cleanup-off', { info: { cleanupDisabled: true } }],
    ];
    for (const [name, code, ...nodes] of cases) {
      const { level, findings } = checkOf(name, ...nodes);
      assert.deepEqual([level, findings[0]?.code, codesOf(...nodes)], ['notice', code, []]);
    }
  });

  it('warn if only some nodes use lease reads', () => {
    assert.deepEqual(codesOf({ info: { leaseReads: true } }, { info: { leaseReads: false } }), ['settings-differ']);
  });

  it('warn if nodes differ in their cache databases, unless one does not report them', () => {
    const cached = { info: { redisCaches: '1:1000:' } };
    assert.deepEqual(codesOf(cached, { info: { redisCaches: '' } }), ['settings-differ']);
    assert.deepEqual(codesOf(cached, cached, {}), []);
  });

  it('do not pass without data from a running node', () => {
    const { level, summary } = checkOf('memory', {}, { info: null });
    assert.deepEqual([level, summary], ['unknown', 'up to 13% of the limit used; no data from n2']);
    for (const name of ['network', 'clocks'])
      assert.equal(checkOf(name, {}, down(9_000), down(9_000)).level, 'unknown');
  });

  it("list the proxies' releases in order, with 0.10.0 after 0.9.0", () => {
    const proxies = ['0.10.0 a 1', '0.9.0 b 2', '0.9.0 b 3', '0.8.0 c 4'];
    assert.match(
      checkOf('versions', { info: { proxies } }).summary,
      /; 1 proxy of 0\.8\.0 on c; 2 proxies of 0\.9\.0 on b; 1 proxy of 0\.10\.0 on a$/,
    );
  });

  it('ignore fields of an unknown name or type', () => {
    const json = '{"leaseReads":true,"future":1,"memoryLimitBytes":"1","reachableAddresses":[1]}';
    assert.deepEqual([parseNodeInfo(json), parseNodeInfo('null')], [{ leaseReads: true }, {}]);
  });
});
