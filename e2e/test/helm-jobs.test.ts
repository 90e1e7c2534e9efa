/** The chart's jobs for secrets, tokens, policies, backups and restores. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EnvVar, Secret } from 'kubernetes-types/core/v1.js';
import type { PolicyRule } from 'kubernetes-types/rbac/v1.js';
import { parse } from 'yaml';
import { exitCodes } from '../../packages/cli/src/exit-codes.ts';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { hasPromtool, promtool } from '../../test-kit/src/promtool.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { block } from '../src/containers/page.ts';
import { EVERY_OPTION } from '../src/kubernetes/every-option.ts';
import { options, render, requireHelm } from './helm-rendering.ts';

describe("the Helm chart's jobs", () => {
  requireHelm();

  it('renders no Secret, and lets its Job create only those that were not supplied', () => {
    const generated = (values: object) => {
      const { find, named } = render(values);
      assert.equal(find('Secret'), undefined);
      const { env } = named('Job', 'holdfast-prepare').spec.template.spec.containers[0];
      const list = env.find(({ name }: EnvVar) => name === 'GENERATED_SECRETS')?.value ?? '[]';
      const rule = find('Role').rules.find(({ resources }: PolicyRule) => resources?.includes('secrets'));
      return [JSON.parse(list).map(({ metadata }: Secret) => metadata?.name), rule?.verbs];
    };
    assert.deepEqual(generated(EVERY_OPTION), [['holdfast-keys', 'holdfast'], ['create']]);
    const supplied = { auth: { existingSecret: 'a' }, encryption: { enabled: true, existingSecret: 'b' } };
    assert.deepEqual(generated(supplied), [[], undefined]);
  });

  it('sets the declared policies before it creates a token', async () => {
    const scriptOf = (values: object): string =>
      render(values).named('Job', 'holdfast-tokens').spec.template.spec.containers[0].command[2];
    assert.match(scriptOf(EVERY_OPTION), /policy set .*token create /s);
    const policies = [...parse(block('Declare policies')).policies, ...EVERY_OPTION.policies];
    // Kubernetes turns $$ into $ before the shell reads the script.
    const script = `holdfast() { printf '%s\\t' "$@"; echo; }\n${scriptOf({ policies }).replaceAll('$$', '$')}`;
    const io = new FakeIo();
    io.respond = () => ({ existed: false, items: [], cursor: null });
    for (const line of spawnSync('sh', ['-ec', script], options).stdout.trimEnd().split('\t\n'))
      assert.equal((await io.run(line.split('\t'))).exitCode, 0, line);
    assert.deepEqual(
      io.requests.map(({ request }) => request).filter(({ type }) => type === 'set-policy'),
      [
        { type: 'set-policy', pattern: 'sess:*', db: 0, stayDeletedMs: 3_600_000 },
        { type: 'set-policy', pattern: 'scs:session:*', db: 2, stayDeletedMs: 4 * 3_600_000 },
        {
          type: 'set-policy',
          pattern: "-o'$(NAMESPACE) $$:*",
          db: 2,
          stayDeletedMs: 2 * 3_600_000,
          touchAfterPercent: 1,
        },
      ],
    );
  });

  it('goes on with the other tokens after a revoked one, but after no other failure', () => {
    const tokens = ['a', 'b', 'c'].map((name) => ({ name, role: 'app', existingSecret: name }));
    const { metadata, spec } = render({ tokens }).named('Job', 'holdfast-tokens');
    // The Secrets are not mounted here.
    const script = spec.template.spec.containers[0].command[2].replaceAll('! -s', '-z');
    const run = (code: number) => {
      const mock = `holdfast() { for name; do :; done; printf $name; [ $name != b ] || return ${code}; }`;
      const { status, stdout } = spawnSync('sh', ['-ec', `${mock}\n${script}`], options);
      return [status, stdout];
    };
    assert.deepEqual(run(exitCodes.needsAttention), [0, 'abc']);
    assert.deepEqual(run(exitCodes.usage), [1, 'ab']);
    assert.match(metadata.annotations['helm.sh/hook-output-log-policy'], /hook-succeeded/);
    for (const tool of ['helm.sh', 'argocd.argoproj.io'])
      assert.doesNotMatch(metadata.annotations[`${tool}/hook-delete-policy`], /succeeded/i, 'the log stays');
  });

  it('replaces the tokens and the backup job with a restore pod while it awaits a restore', () => {
    const [usual = [], awaiting = []] = [false, true].map((awaitRestore) =>
      render({ ...EVERY_OPTION, awaitRestore }).all.map(
        ({ kind, metadata }) => `${kind} ${metadata.name.replace(/[\da-f]{8}$/, 'HASH')}`,
      ),
    );
    assert.deepEqual(usual.filter((name) => !awaiting.includes(name)).sort(), [
      'CronJob holdfast-offsite-backup',
      'Job holdfast-offsite-backup-HASH',
      'Job holdfast-tokens',
    ]);
    assert.deepEqual(
      awaiting.filter((name) => !usual.includes(name)),
      ['Deployment holdfast-restore'],
    );
  });

  it("binds the backups' claim before any hook, with a Job that is replaced when its pod changes", () => {
    const [first, second] = ['a', 'b'].map((team) =>
      render({ ...EVERY_OPTION, podLabels: { team } }).all.find(
        ({ kind, metadata }) => kind === 'Job' && !metadata.annotations,
      ),
    );
    assert.equal(first.spec.template.spec.volumes[0].persistentVolumeClaim.claimName, 'holdfast-offsite-backup');
    assert.notEqual(first.metadata.name, second.metadata.name);
  });

  it('takes, copies and reports a backup in turn, and gives rclone neither the root secret nor the key', () => {
    const { initContainers, containers } = render(EVERY_OPTION).find('CronJob').spec.jobTemplate.spec.template.spec;
    const stages = [...initContainers, ...containers].map(
      ({ command, volumeMounts }) => `${command[3]}: ${volumeMounts.map(({ name }: { name: string }) => name)}`,
    );
    assert.deepEqual(stages, [
      'take: backups,tmp,token,keys,script',
      'copy: backups,tmp,script',
      'report: backups,tmp,token,keys,script',
    ]);
    assert.match(initContainers[1].image, /^\w+\.\w+\//, 'CRI-O refuses a short name');
  });

  it("gives Argo CD every hook, and the rollout in the StatefulSet's wave", () => {
    const hooks = render(EVERY_OPTION).all.flatMap(({ kind, metadata: { name, annotations = {} } }) => {
      const [hook, wave = '0'] = ['hook', 'sync-wave'].map((key) => annotations[`argocd.argoproj.io/${key}`]);
      return 'helm.sh/hook' in annotations ? [`${kind === 'Job' ? name : 'support'} ${hook} ${wave}`] : [];
    });
    assert.deepEqual([...new Set(hooks)].sort(), [
      'holdfast-prepare PreSync 0',
      'holdfast-rollout Sync 0',
      'holdfast-tokens Sync 0',
      'support PreSync,Sync -1',
    ]);
  });

  it('alerts on an off-site copy that is stale, has never succeeded or is not reported', async function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    const offsiteBackup = { ...EVERY_OPTION.offsiteBackup, alertAfter: '2h' };
    const { named } = render({ offsiteBackup, metrics: { serviceMonitor: { enabled: true } } });
    const series = (metric: string, values: string, namespace = 'shop') => ({
      series: `kube_cronjob_${metric}{namespace="${namespace}", cronjob="holdfast-offsite-backup", job="kube-state-metrics"}`,
      values,
    });
    const created = series('created', '0x300');
    const success = 'status_last_successful_time';
    /** The alert is silent until that minute, and fires three minutes later. */
    const test = (alert: string, minute: number, ...input_series: object[]) => ({
      interval: '1m',
      input_series,
      promql_expr_test: [
        { expr: 'count(ALERTS{alertstate="firing"})', eval_time: `${minute}m`, exp_samples: [] },
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: `${minute + 3}m`,
          exp_samples: alert === '' ? [] : [{ labels: `{alertname="HoldfastOffsiteBackup${alert}"}`, value: 1 }],
        },
      ],
    });
    const tests = [
      test('', 290, created, series(success, '0+60x300')),
      test('Old', 180, created, series(success, '_x60 3600x240')),
      test('Old', 120, created, series(success, '0+60x300', 'other')),
      test('Absent', 119, series('created', '0x300', 'other')),
    ];
    await using directory = await temporaryDirectory();
    const [rules, file] = [join(directory.path, 'rules.yml'), join(directory.path, 'tests.yml')];
    writeFileSync(rules, JSON.stringify(named('PrometheusRule', 'holdfast-offsite-backup').spec));
    writeFileSync(file, JSON.stringify({ rule_files: [rules], tests }));
    assert.equal(promtool(['test', 'rules', file]), undefined);
  });
});
