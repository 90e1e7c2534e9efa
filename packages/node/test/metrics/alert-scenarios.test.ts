/** Deployment situations, given as the series that Prometheus would store. */
import assert from 'node:assert/strict';
import { skip } from '../../../base/test/skip.ts';
import { hasPromtool, promtoolRules } from './promtool.ts';
import { rulesFile } from './scrapes.ts';

const DAY_S = 86_400;
const healthy = {
  up: 1,
  holdfast_has_leader: 1,
  holdfast_voters: 3,
  holdfast_voters_up: 3,
  holdfast_commit_index: 10,
  holdfast_applied_index: 10,
  holdfast_memory_limit_bytes: 100,
  holdfast_memory_anonymous_bytes: 20,
  process_start_time_seconds: 0,
};

interface Series {
  readonly series: string;
  readonly values: string;
}

function pods(namespace: string, count: number, changes: Record<string, number> = {}, minutes = 10): Series[] {
  return Array.from({ length: count }, (_, pod) =>
    Object.entries({ ...healthy, ...changes }).map(([name, value]) => ({
      series: `${name}{job="holdfast-nodes",namespace="${namespace}",instance="holdfast-${pod}"}`,
      values: `${value}+0x${minutes} stale`,
    })),
  ).flat();
}

function certificate(notBeforeDay: number, notAfterDay: number): Record<string, number> {
  return {
    holdfast_certificate_not_before_timestamp_seconds: notBeforeDay * DAY_S,
    holdfast_certificate_not_after_timestamp_seconds: notAfterDay * DAY_S,
  };
}

/** Exactly these alerts fire after ten minutes; keyed by namespace. */
function assertFiring(series: readonly Series[][], firing: Readonly<Record<string, string>>): void {
  const expected = Object.entries(firing).map(([namespace, alert]) => ({
    labels: `{alertname="Holdfast${alert}"${namespace && `,namespace="${namespace}"`}}`,
    value: 1,
  }));
  const expr = 'group by (alertname, namespace) (ALERTS{alertstate="firing"})';
  const test = {
    interval: '1m',
    input_series: series.flat(),
    promql_expr_test: [{ expr, eval_time: '10m', exp_samples: expected }],
  };
  assert.equal(promtoolRules('test', { rule_files: [rulesFile], tests: [test] }), undefined);
}

describe('alerts with service discovery', () => {
  before(function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
  });

  it('fire for a pending pod and after scaling from five replicas to three', () => {
    assertFiring([pods('pending', 2, { holdfast_voters_up: 2 }), pods('scaled', 3, { holdfast_voters: 5 })], {
      pending: 'VoterMissing',
      scaled: 'VoterMissing',
    });
  });

  it('fire when all pods are gone or never appeared', () => {
    assertFiring([pods('gone', 3, {}, 2), pods('healthy', 3)], { gone: 'Absent' });
    assertFiring([], { '': 'Absent' });
  });

  it('evaluate clusters in different namespaces separately', () => {
    const backups = { holdfast_backup_interval_seconds: 120 };
    const busy = { holdfast_commit_index: 9_000, holdfast_applied_index: 9_000 };
    assertFiring(
      [
        pods('busy', 3, { ...busy, ...backups, holdfast_backup_last_timestamp_seconds: 590 }),
        pods('leaderless', 3, { holdfast_has_leader: 0 }),
        pods('unsaved', 3, backups),
      ],
      { leaderless: 'NoMajority', unsaved: 'BackupOld' },
    );
  });

  it('do not count mapped files as used memory', () => {
    assertFiring(
      [
        pods('mapped', 3, { process_resident_memory_bytes: 99 }),
        pods('short', 3, { holdfast_memory_anonymous_bytes: 95 }),
      ],
      { short: 'MemoryLow' },
    );
  });

  it('fire for invalid or expiring certificates and unreachable addresses', () => {
    assertFiring(
      [
        pods('expired', 3, certificate(-90, 0)),
        pods('early', 3, certificate(1, 90)),
        pods('expiring', 3, certificate(-80, 10)),
        pods('short-lived', 3, certificate(0, 1)),
        pods('hidden', 3, { holdfast_advertised_address_reachable: 0 }),
      ],
      {
        expired: 'CertificateInvalid',
        early: 'CertificateInvalid',
        expiring: 'CertificateExpiring',
        hidden: 'AddressUnreachable',
      },
    );
  });
});
