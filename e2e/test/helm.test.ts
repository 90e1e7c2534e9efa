/** What can be checked of deploy/helm without a cluster. `npm run prove -- kubernetes` runs it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { parse } from 'yaml';
import { parseDurationMs } from '../../packages/api-json/src/parse-units.ts';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { block, clone } from '../src/containers/page.ts';
import { EVERY_OPTION } from '../src/kubernetes/every-option.ts';
import { refusalOf } from '../src/kubernetes/lookups.ts';
import { helm, options, render, requireHelm } from './helm-rendering.ts';

describe('the Helm chart', () => {
  requireHelm();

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

  it('has the same defaults when the values of 0.11.0 are reused', () => {
    assert.equal(render({ redis: null }).text, render({}).text);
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
