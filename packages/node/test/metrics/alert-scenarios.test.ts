/** Deployment situations, given as the series that Prometheus would store. */
import assert from 'node:assert/strict';
import { hasPromtool, promtoolRules } from '../../../../test-kit/src/promtool.ts';
import { rulesFile } from '../../../../test-kit/src/scrapes.ts';
import { skip } from '../../../../test-kit/src/skip.ts';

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

/** By metric name, optionally with `{` and labels: a constant, or `start+step`. */
type Changes = Readonly<Record<string, number | string>>;

function pods(namespace: string, count: number, changes: Changes = {}, minutes = 10): Series[] {
  return Array.from({ length: count }, (_, pod) =>
    Object.entries({ ...healthy, ...changes }).map(([name, value]) => ({
      series: `${name}${name.includes('{') ? ',' : '{'}job="holdfast-nodes",namespace="${namespace}",instance="holdfast-${pod}"}`,
      values: `${value}${typeof value === 'number' ? '+0' : ''}x${minutes} stale`,
    })),
  ).flat();
}

/** By metric name: the values of one proxy, in promtool's notation. */
function proxy(namespace: string, values: Readonly<Record<string, string>>): Series[] {
  return Object.entries({ up: '1+0x10', ...values }).map(([name, values]) => ({
    series: `${name}{job="holdfast-proxy",namespace="${namespace}",instance="web-0"}`,
    values,
  }));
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

  it('fire before and after tombstones are dropped', () => {
    const [ratio, cutoff] = ['holdfast_tombstone_limit_ratio', 'holdfast_tombstone_cutoff_timestamp_seconds'];
    assertFiring(
      [
        pods('high', 3, { [ratio]: 0.6 }),
        pods('cut', 3, { [cutoff]: 60 }),
        pods('low', 3, { [ratio]: 0.4, [cutoff]: 0 }),
      ],
      { high: 'TombstonesHigh', cut: 'TombstonesDropped' },
    );
  });

  it('fire when all pods are gone or never appeared', () => {
    assertFiring([pods('gone', 3, {}, 2), pods('healthy', 3)], { gone: 'Absent' });
    assertFiring([], { '': 'Absent' });
  });

  it('ignore a job with a similar name that serves other metrics', () => {
    const job = (name: string, namespace: string, values: string) => [
      { series: `up{job="${name}",namespace="${namespace}",instance="a"}`, values },
    ];
    const exporter = 'holdfast-redis-exporter';
    assertFiring(
      [
        pods('healthy', 3),
        job(exporter, 'healthy', '1+0x10'),
        job(exporter, 'failed', '1 1 0+0x8'),
        job(exporter, 'removed', '1 1 stale'),
      ],
      {},
    );
  });

  it('fire for proxies, and never take them for a cluster', () => {
    const failing = { holdfast_proxy_tokens: '0+0x10', holdfast_redis_errors_total: '0+5x10' };
    const firing: Record<string, readonly [string, Record<string, string>]> = {
      stopped: ['ProxyDown', { up: '1 1 0+0x8' }],
      'never-up': ['ProxyDown', { up: '0+0x10' }],
      'cut-off': ['ProxyNotServing', { holdfast_proxy_serving: '1+0x7 0 0 0' }],
      'wrong-nodes': ['ProxyNotServing', failing],
      'wrong-token': ['ProxyPasswordsRefused', { ...failing, holdfast_proxy_refused_passwords_total: '0+5x10' }],
      unknown: ['ProxyUnknownOutcomes', { holdfast_proxy_unknown_outcomes_total: '0+0x8 1 1' }],
      impatient: ['ProxyWritesAbandoned', { holdfast_proxy_abandoned_writes_total: '0+1x10' }],
    };
    const cases = Object.entries(firing);
    assertFiring(
      [pods('healthy', 3), ...cases.map(([name, [, values]]) => proxy(name, values))],
      Object.fromEntries(cases.map(([name, [alert]]) => [name, alert])),
    );
    assertFiring([proxy('without-nodes', {})], { '': 'Absent' });
  });

  it('stay silent for proxies that are unused, are scaled away or have failed over', () => {
    const once = '0+0x7 3 3 3';
    assertFiring(
      [
        pods('healthy', 3),
        proxy('unused', { holdfast_proxy_tokens: '0+0x10', holdfast_redis_errors_total: '0+0x10' }),
        proxy('scaled-away', { up: '1 1 0 stale' }),
        proxy('failed-over', { holdfast_proxy_serving: '1+0x9 0', holdfast_proxy_abandoned_writes_total: once }),
        proxy('mistyped', { holdfast_proxy_refused_passwords_total: once }),
      ],
      {},
    );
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

  it('ignore the time of a backup by a clock that has since been set back', () => {
    const backups = { holdfast_backup_interval_seconds: 120, holdfast_backup_last_timestamp_seconds: 86_400 };
    assertFiring([pods('ahead', 3, backups)], { ahead: 'BackupOld' });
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

  it('fire for a memory budget that no longer suffices, and not for one that is in use', () => {
    const budget = {
      holdfast_memory_anonymous_bytes: 95,
      holdfast_memory_used_bytes: 95,
      holdfast_memory_budget_bytes: 100,
    };
    const atStep = (name: string, step: string) =>
      pods(name, 1, { ...budget, [`holdfast_memory_step{step="${step}"`]: 1 });
    assertFiring([atStep('managed', 'shrinking-caches'), atStep('short', 'disconnecting-clients')], {
      short: 'MemoryLow',
    });
  });

  it('fire for load, limits and tokens', () => {
    const token = (createdS: number, expiryS: number) => ({
      holdfast_token_created_timestamp_seconds: createdS,
      holdfast_token_expiry_timestamp_seconds: expiryS,
    });
    const quota = (used: number, evicting: number) => ({
      'holdfast_quota_used{resource="sessions"': used,
      'holdfast_quota_limit{resource="sessions"': 100,
      holdfast_quota_evicting: evicting,
    });
    const firing: Record<string, readonly [string, Changes]> = {
      token: ['TokenExpiring', token(0, 3_600)],
      refusing: ['StoresRefused', { holdfast_stores_refused: 1 }],
      overloaded: ['Overloaded', { 'holdfast_requests_total{outcome="OVERLOADED"': '0+60' }],
      lossy: ['NodeSlow', { 'holdfast_node_slow{cause="network"': 1 }],
      busy: ['CpuBusy', { holdfast_event_loop_idle_seconds_total: '0+3' }],
      slow: ['SlowCommands', { holdfast_slow_execution_seconds_total: '0+20' }],
      aborting: ['ScriptsAborted', { holdfast_scripts_aborted_total: '0+1' }],
      leaking: ['ConnectionsHigh', { holdfast_listener_connections: 800, holdfast_listener_connections_limit: 1_000 }],
      stalled: ['ClientsDisconnected', { holdfast_memory_disconnected_clients_total: '0+1' }],
      full: ['QuotaHigh', quota(95, 0)],
      reusing: ['PolicyLateDrops', { holdfast_policy_late_drop_age_seconds: 60 }],
      retrying: ['PolicyLateDrops', { holdfast_policy_repeated_drop_age_seconds: 60 }],
      flooded: ['QuotaHigh', quota(110, 1)],
    };
    const quiet = { ...token(0, DAY_S), ...quota(100, 1), holdfast_event_loop_idle_seconds_total: '0+30' };
    const cases = Object.entries(firing);
    assertFiring(
      [pods('quiet', 3, quiet), ...cases.map(([name, [, changes]]) => pods(name, 3, changes))],
      Object.fromEntries(cases.map(([name, [alert]]) => [name, alert])),
    );
  });

  it('fire for invalid or expiring certificates and unreachable addresses', () => {
    assertFiring(
      [
        pods('expired', 3, certificate(-90, 0)),
        pods('early', 3, certificate(1, 90)),
        pods('expiring', 3, certificate(-80, 10)),
        pods('short-lived', 3, certificate(0, 1)),
        pods('unreadable', 3, { holdfast_reload_failed: 1 }),
        pods('hidden', 3, { holdfast_advertised_address_reachable: 0 }),
      ],
      {
        expired: 'CertificateInvalid',
        early: 'CertificateInvalid',
        expiring: 'CertificateExpiring',
        unreadable: 'ReloadFailed',
        hidden: 'AddressUnreachable',
      },
    );
  });
});
