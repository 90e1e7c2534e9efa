/** What can be checked of deploy/helm without a cluster. `npm run prove -- kubernetes` runs it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Deployment, StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { EnvVar, Secret } from 'kubernetes-types/core/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import type { PolicyRule } from 'kubernetes-types/rbac/v1.js';
import { parse, parseAllDocuments } from 'yaml';
import { parseDurationMs } from '../../packages/api-json/src/parse-units.ts';
import { policyCommand } from '../../packages/cli/src/commands/policy.ts';
import { tokenCommand } from '../../packages/cli/src/commands/token.ts';
import { exitCodes } from '../../packages/cli/src/exit-codes.ts';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { isTokenName, POLICIES_MAX } from '../../packages/protocol/src/index.ts';
import { hasPromtool, promtool } from '../../test-kit/src/promtool.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { block, clone } from '../src/containers/page.ts';
import { EVERY_OPTION } from '../src/kubernetes/every-option.ts';
import { refusalOf } from '../src/kubernetes/lookups.ts';
import { chart, PATH } from '../src/kubernetes/programs.ts';

const options = { env: { ...process.env, PATH }, encoding: 'utf8' } as const;

function helm(words: readonly string[], values: object) {
  const input = JSON.stringify({ image: { repository: 'example/holdfast' }, ...values });
  return spawnSync('helm', [...words, chart, '--namespace', 'shop', '--values', '-'], { ...options, input });
}

function render(values: object, release = 'holdfast') {
  const { status, stdout, stderr } = helm(['template', release], values);
  assert.equal(status, 0, stderr);
  const all = parseAllDocuments(stdout).map((document) => document.toJS());
  const find = (wanted: string) => all.find(({ kind }) => kind === wanted);
  const named = (wanted: string, name: string) =>
    all.find(({ kind, metadata }) => kind === wanted && metadata.name === name);
  const pods = all.flatMap(({ spec }) => spec?.template ?? spec?.jobTemplate?.spec.template ?? []);
  return { all, find, named, pods, text: stdout, pod: (find('StatefulSet') as StatefulSet).spec?.template.spec };
}

describe('the Helm chart', () => {
  beforeEach(function () {
    if (spawnSync('helm', ['version'], options).status !== 0) skip(this, 'requires helm');
  });

  it('passes helm lint, by default and with every option', () => {
    for (const values of [{}, EVERY_OPTION]) {
      const { status, stdout, stderr } = helm(['lint', '--strict'], values);
      assert.equal(status, 0, stdout + stderr);
    }
  });

  it('is the source of the plain manifests, and has the shipped alerting rules', () => {
    const script = join(clone, 'scripts/kubernetes-manifests.mjs');
    const { status, stderr } = spawnSync(process.execPath, [script, '--check'], options);
    assert.equal(status, 0, stderr);
    const rules = parse(readFileSync(join(clone, 'deploy/prometheus/alerts.yml'), 'utf8'));
    assert.deepEqual(render(EVERY_OPTION).named('PrometheusRule', 'holdfast').spec, rules);
  });

  it('refuses wrong values with the cause', () => {
    const { offsiteBackup } = EVERY_OPTION;
    const token = { name: 'a', role: 'app', existingSecret: 'a' };
    for (const [values, cause] of [
      [{ image: {} }, /set image\.repository/],
      [{ replicas: 2 }, /replicas.*3, 5, 7/],
      [{ replicas: 0 }, /replicas.*3, 5, 7/],
      [{ replicaCount: 5 }, /replicaCount.*not allowed/],
      [{ tls: { enabled: true } }, /needs a certificate: set tls\.existingSecret/],
      [{ backup: { enabled: true } }, /needs a volume: set backup\.existingClaim/],
      [{ backup: { every: 'hourly' } }, /backup.every/],
      [{ persistence: { size: '10GB' } }, /persistence.size/],
      [{ extraEnv: [{ name: 'HOLDFAST_HTTP_CERT', value: 'a' }] }, /extraEnv cannot set HOLDFAST_HTTP_CERT/],
      [{ fullnameOverride: 'a'.repeat(53) }, /longer than the 52 characters/],
      [{ fullnameOverride: 'my.shop' }, /my\.shop is not a valid name for a Service/],
      [{ fullnameOverride: '1shop' }, /1shop is not a valid name for a Service/],
      [{ image: { repository: 'example/holdfast:0.12.0' } }, /move it to image\.tag/],
      [{ tls: { existingSecret: 'a' } }, /no effect without tls\.enabled/],
      [{ encryption: { existingSecret: 'a' } }, /no effect without encryption\.enabled/],
      [{ backup: { existingClaim: 'a' } }, /no effect without backup\.enabled/],
      [{ offsiteBackup: { ...offsiteBackup, enabled: false } }, /no effect without offsiteBackup\.enabled/],
      [{ offsiteBackup: { ...offsiteBackup, keysSecret: '' } }, /set offsiteBackup\.keysSecret/],
      [{ offsiteBackup: { ...offsiteBackup, remote: 'my-bucket' } }, /offsiteBackup.remote/],
      [{ offsiteBackup, fullnameOverride: 'a'.repeat(38) }, /that a CronJob allows/],
      [{ policies: [{ pattern: 'a*' }, { pattern: 'a*', db: 0 }] }, /policies lists a\* in database 0 twice/],
      [{ policies: [{ pattern: 'a*', stayDeleted: 'long' }] }, /policies.0.stayDeleted/],
      [{ policies: [{ pattern: 'a*', stayDeleted: '1.h' }] }, /policies.0.stayDeleted/],
      [{ offsiteBackup: { ...offsiteBackup, alertAfter: '0.5m' } }, /alertAfter must be at least 1m/],
      [{ tokens: [token, token] }, /tokens lists a twice/],
      [{ tokens: [{ ...token, maxSessions: 5 }] }, /needs a scope: add prefix or db/],
      [{ podLabels: { 'app.kubernetes.io/name': 'a' } }, /podLabels cannot set app\.kubernetes\.io\/name/],
    ] as const) {
      const { status, stderr } = helm(['template', 'holdfast'], values);
      assert.equal(status, 1, JSON.stringify(values));
      assert.match(stderr, cause);
    }
  });

  it('accepts every form of duration and size that the command does', () => {
    const durations = ['1.5h', '1h30m', '0.5d', '1h29.5m30s', '5400s', '5400000ms', '5400000000us'];
    const sizes = ['1.5G', '512MB', '2Gi', '1.5GiB', '10k', '1000', '64b'];
    for (const [at, duration] of durations.entries()) {
      const limits = { expires: duration, evictAfter: duration, maxBytes: sizes[at] };
      const { text, named } = render({
        ...EVERY_OPTION,
        tokens: [{ name: 'a', role: 'app', existingSecret: 'a', prefix: 'a:', ...limits }],
        policies: [{ pattern: 'a*', stayDeleted: duration, touchAfter: duration }],
        backup: { ...EVERY_OPTION.backup, every: duration },
        offsiteBackup: { ...EVERY_OPTION.offsiteBackup, alertAfter: duration },
      });
      for (const part of [`--touch-after ${duration} --stay-deleted ${duration} `, `--max-bytes '${sizes[at]}'`])
        assert.ok(text.includes(part), part);
      const seconds = parseDurationMs(duration) / 1_000;
      const { jobTemplate } = named('CronJob', 'holdfast-offsite-backup').spec;
      assert.equal(jobTemplate.spec.activeDeadlineSeconds, seconds);
      // Prometheus accepts no fractions.
      const [old, absent] = named('PrometheusRule', 'holdfast-offsite-backup').spec.groups[0].rules;
      assert.deepEqual([/> (\S+)/.exec(old.expr)?.[1], absent.for], [`${seconds}`, `${seconds}s`]);
    }
  });

  it('accepts a registry with a port', () => {
    assert.equal(
      render({ image: { repository: 'localhost:5000/a' } }).pod?.containers[0]?.image,
      'localhost:5000/a:0.12.0',
    );
  });

  describe('with the volumes of an earlier installation', () => {
    const claims = (count: number) =>
      Array.from({ length: count }, (_, ordinal) => [`persistentvolumeclaims/data-holdfast-${ordinal}`, {}] as const);
    const running = (replicas: number) => ['statefulsets/holdfast', { spec: { replicas } }] as const;

    it('generates no key that cannot open them', async () => {
      const values = 'encryption.enabled=true';
      assert.match(await refusalOf(values, claims(3)), /the Secret holdfast-keys is missing/);
      assert.equal(await refusalOf(values, [...claims(3), ['secrets/holdfast-keys', {}]]), '');
      assert.equal(await refusalOf(values, []), '');
    });

    it('lowers replicas only while the members can be removed', async () => {
      const cause = /data-holdfast-3 belongs to a cluster of more than 3 nodes/;
      assert.match(await refusalOf('replicas=3', claims(5)), cause);
      assert.match(await refusalOf('replicas=3', [...claims(5), running(0)]), cause);
      assert.equal(await refusalOf('replicas=3', [...claims(5), running(5)]), '');
      assert.equal(await refusalOf('replicas=5', claims(5)), '');
    });
  });

  it('opens Redis and Sentinel only with TLS or if asked', () => {
    const { tls } = EVERY_OPTION;
    for (const [values, plaintext] of [
      [{}, undefined],
      [{ redis: { plaintext: false } }, undefined],
      [{ redis: { plaintext: true } }, 'true'],
      [{ tls }, 'false'],
      [{ tls, redis: { plaintext: true } }, 'true'],
    ] as const) {
      const { text, pod } = render({ ...values, networkPolicy: { enabled: true } });
      assert.equal(pod?.containers[0]?.env?.find(({ name }) => name === 'HOLDFAST_REDIS_PLAINTEXT')?.value, plaintext);
      assert.equal(text.match(/6379/g)?.length, plaintext && 9, JSON.stringify(values));
    }
  });

  it('refuses to upgrade nodes that accept plaintext unasked, until that is chosen or declined', async () => {
    const installed = (...names: string[]) => {
      const containers = [{ env: names.map((name) => ({ name })) }];
      return [['statefulsets/holdfast', { spec: { replicas: 3, template: { spec: { containers } } } }]] as const;
    };
    const old = installed('HOLDFAST_NAME', 'HOLDFAST_REDIS');
    for (const values of ['redis=null', 'tls.enabled=true,tls.existingSecret=a'])
      assert.match(await refusalOf(values, old), /set redis\.plaintext=false .* otherwise redis\.plaintext=true/);
    for (const choice of [true, false]) assert.equal(await refusalOf(`redis.plaintext=${choice}`, old), '');
    for (const later of [installed('HOLDFAST_NAME'), installed('HOLDFAST_REDIS', 'HOLDFAST_REDIS_PLAINTEXT')])
      assert.equal(await refusalOf('replicas=3', later), '');
    // A tool that only renders leaves the check to the Job.
    assert.match(render({}).text, /name: PLAINTEXT_REFUSAL\s+value: .*redis\.plaintext=true/);
    assert.doesNotMatch(render({ redis: { plaintext: false } }).text, /name: PLAINTEXT_REFUSAL/);
  });

  it('sets only variables that are options of a node', async () => {
    const { stdout: help } = await new FakeIo().run('start --help');
    const names = render(EVERY_OPTION).pod?.containers[0]?.env?.map(({ name }) => name) ?? [];
    assert.ok(names.includes('HOLDFAST_REDIS_CERT'));
    for (const name of names.filter((one) => one !== 'NAMESPACE')) {
      assert.ok(help.includes(` ${name.replace('HOLDFAST', '_').toLowerCase().replaceAll('_', '-')} `), name);
    }
  });

  it('keeps a deleted pod serving until the Services have dropped it', () => {
    const command = render({}).pod?.containers[0]?.lifecycle?.preStop?.exec?.command;
    assert.match(command?.at(-1) ?? '', /^sleep [1-9]\d*; holdfast drain [^|]* --force /);
  });

  it('spreads the nodes over hosts and zones', () => {
    const { pod } = render({});
    const labelSelector = { matchLabels: { 'app.kubernetes.io/name': 'holdfast' } };
    assert.deepEqual(pod?.affinity?.podAntiAffinity, {
      requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'kubernetes.io/hostname', labelSelector }],
    });
    assert.deepEqual(pod?.topologySpreadConstraints, [
      { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway', labelSelector },
    ]);
  });

  it('switches the probes and the ServiceMonitor to TLS with one setting, and labels what Prometheus selects', () => {
    for (const enabled of [false, true]) {
      const { all, pod, find } = render({ ...EVERY_OPTION, tls: enabled ? EVERY_OPTION.tls : {} });
      const { startupProbe, livenessProbe, readinessProbe } = pod?.containers[0] ?? {};
      for (const probe of [startupProbe, livenessProbe, readinessProbe]) {
        assert.equal(probe?.httpGet?.scheme, enabled ? 'HTTPS' : 'HTTP');
      }
      assert.equal(find('ServiceMonitor').spec.endpoints[0].scheme, enabled ? 'https' : undefined);
      const http = all
        .flatMap(({ kind, spec }) => (kind === 'Service' ? spec.ports : []))
        .filter(({ port }) => port === 8400);
      assert.deepEqual(
        http.map(({ appProtocol }) => appProtocol),
        enabled ? ['https', 'https'] : ['http'],
      );
      for (const kind of ['ServiceMonitor', 'PrometheusRule']) {
        assert.equal(find(kind).metadata.labels.release, 'kube-prometheus-stack');
      }
    }
  });

  it('uses full names with the cluster domain', () => {
    const { text } = render({ ...EVERY_OPTION, clusterDomain: 'k8s.example' });
    assert.deepEqual([...new Set(text.match(/\.svc[\w.]*/g))], ['.svc.k8s.example']);
  });

  it('gives two releases no name or selector in common, and each a scrape job that the alerts know', () => {
    const releases = ['holdfast', 'shop'].map((release) => render(EVERY_OPTION, release));
    const names = releases.flatMap(({ all }) => all.map(({ kind, metadata }) => `${kind} ${metadata.name}`));
    assert.equal(new Set(names).size, names.length);
    for (const { find } of releases) {
      const selector = Object.entries(find('StatefulSet').spec.selector.matchLabels);
      const selected = releases
        .flatMap(({ all }) => all)
        .filter(({ spec }) => selector.every(([key, value]) => spec?.template?.metadata.labels[key] === value));
      assert.deepEqual(selected, [find('StatefulSet')]);
      const job = find('ServiceMonitor').spec.endpoints[0].relabelings?.[0].replacement;
      assert.match(job ?? find('StatefulSet').spec.serviceName, /^holdfast-/);
    }
  });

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

  it('has the same defaults when the values of 0.11.0 are reused', () => {
    assert.equal(render({ redis: null }).text, render({}).text);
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

  it('gives every pod the labels, a CPU limit and access to the nodes, and leaves its IDs to the platform', () => {
    const quota = parse(block('Resource quotas'));
    const jobs = { ...EVERY_OPTION.jobs, ...quota.jobs };
    const offsiteBackup = { ...EVERY_OPTION.offsiteBackup, ...quota.offsiteBackup };
    for (const awaitRestore of [false, true]) {
      const { pods, find } = render({
        ...EVERY_OPTION,
        ...quota,
        jobs,
        offsiteBackup,
        awaitRestore,
        platformAssignsIds: true,
      });
      const { ingress } = find('NetworkPolicy').spec;
      assert.deepEqual(ingress.at(-1), { ports: [{ port: 15_008 }] });
      assert.equal(pods.length, awaitRestore ? 4 : 6);
      for (const { metadata, spec } of pods) {
        const name = metadata.labels['app.kubernetes.io/name'];
        assert.equal(metadata.labels.team, 'shop', name);
        assert.deepEqual(metadata.annotations, name === 'holdfast' ? EVERY_OPTION.podAnnotations : jobs.podAnnotations);
        assert.ok(ingress[0].from[0].podSelector.matchExpressions[0].values.includes(name), name);
        assert.deepEqual(Object.keys(spec.securityContext), ['fsGroupChangePolicy', 'runAsNonRoot', 'seccompProfile']);
        for (const { resources } of [...spec.containers, ...(spec.initContainers ?? [])])
          assert.ok(resources.limits.cpu, name);
      }
    }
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

  it('admits nobody but its own pods when the lists of the network policy are empty', () => {
    const networkPolicy = { enabled: true, clients: [], httpClients: [] };
    const policy: NetworkPolicy = render({ networkPolicy }).find('NetworkPolicy');
    assert.deepEqual(
      policy.spec?.ingress?.map(({ from }) =>
        from?.map(({ podSelector }) => podSelector?.matchExpressions?.[0]?.values),
      ),
      [[['holdfast', 'holdfast-rollout', 'holdfast-tokens']]],
    );
  });

  it('lets a platform assign the user', () => {
    const { pod } = render({ podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null } });
    assert.deepEqual(Object.keys(pod?.securityContext ?? {}), [
      'fsGroupChangePolicy',
      'runAsNonRoot',
      'seccompProfile',
    ]);
  });
});

describe("the schema of the chart's values", () => {
  const { tokens, policies } = JSON.parse(readFileSync(join(chart, 'values.schema.json'), 'utf8')).properties;
  for (const [{ items }, parent, name, own, unused] of [
    [tokens, tokenCommand, 'create', ['name', 'existingSecret', 'key'], ['fromFile']],
    [policies, policyCommand, 'set', ['pattern'], []],
  ] as const) {
    const command = parent(new FakeIo()).commands.find((one) => one.name() === name) ?? assert.fail(name);
    it(`has the options, choices and ranges of ${command.parent?.name()} ${name}`, () => {
      const others: readonly string[] = ['node', 'timeout', 'tokenFile', 'json', ...unused];
      const options = command.options.filter((option) => !option.hidden && !others.includes(option.attributeName()));
      const names = options.map((option) => option.attributeName());
      assert.deepEqual(Object.keys(items.properties).sort(), [...own, ...names].sort());
      for (const option of options) {
        const { enum: choices, minimum, maximum } = items.properties[option.attributeName()];
        assert.deepEqual(choices, option.argChoices, option.long);
        for (const [limit, beyond] of [
          [minimum, minimum - 1],
          [maximum, maximum + 1],
        ]) {
          if (limit === undefined) continue;
          assert.equal(option.parseArg?.(`${limit}`, undefined), limit, option.long);
          assert.throws(() => option.parseArg?.(`${beyond}`, undefined), option.long);
        }
      }
    });
  }

  it('has the limits of the cluster', () => {
    assert.equal(policies.maxItems, POLICIES_MAX);
    for (const name of ['a', 'A-b_9', 'a'.repeat(48), 'a'.repeat(49), '-a', 'a.b', ''])
      assert.equal(new RegExp(tokens.items.properties.name.pattern).test(name), isTokenName(name), name);
  });
});

describe('the sidecar of the Kubernetes page', () => {
  it('starts before the application, and has no probe that needs a quorum', () => {
    const deployment: Deployment = parse(block('The proxy as sidecar'));
    const [proxy] = deployment.spec?.template.spec?.initContainers ?? [];
    assert.equal(proxy?.restartPolicy, 'Always');
    assert.deepEqual(
      [proxy.startupProbe?.httpGet?.path, proxy.livenessProbe?.httpGet?.path, proxy.readinessProbe],
      ['/livez', '/livez', undefined],
    );
  });

  it("has the labels and the port that the page's PodMonitor selects", () => {
    const { metadata, spec } = parse(block('The proxy as sidecar')).spec.template;
    const { selector, podMetricsEndpoints } = parse(block('Metrics and alerts', 1)).spec;
    assert.deepEqual(selector.matchLabels, metadata.labels);
    assert.deepEqual(spec.initContainers[0].ports, [{ name: podMetricsEndpoints[0].port, containerPort: 8400 }]);
  });
});
