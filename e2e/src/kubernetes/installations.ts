/** The scenarios that need a namespace to themselves. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Redis } from 'ioredis';
import { until } from '../../../test-kit/src/waiting.ts';
import { REPOSITORY, sourceOf } from '../containers/images.ts';
import { nativeStore } from '../containers/load.ts';
import { block, replaced } from '../containers/page.ts';
import { seconds } from '../stress-tests/output.ts';
import { BACKUP_CLAIM, failedBackup, lostQuorum, lostSite, sharedVolume } from './disasters.ts';
import { EVERY_OPTION } from './every-option.ts';
import { plainManifests } from './plain-manifests.ts';
import { restartDuringStuckUpgrade } from './routine.ts';
import { assertFilesPrivate, assertSecured, createCertificate, secured, sendOverTls } from './security.ts';
import { declaredTokens } from './tokens.ts';
import type { Workspace } from './workspace.ts';

/** @param sessions the size of a large backup @returns a summary */
export type Installation = (user: Workspace, sessions: number) => Promise<string>;

/** The page's commands with the files and the image of the previous release. */
function onPreviousRelease(user: Workspace, commands: string): string {
  return replaced(commands, ' deploy/', ` ${join(user.cluster.lab.directory, sourceOf('0.11.0'))}/deploy/`);
}

/** Changes an installation of the previous release's plain manifests, under the load of a native client. */
function fromOldManifests(commands: () => string): Installation {
  return async (user) => {
    await user.run(block('Without Helm'));
    await user.run(onPreviousRelease(user, block('Without Helm', 1)));
    await user.assertRolledOut(3, '0.11.0');
    const token = await user.createToken();
    await using load = user.startLoad(nativeStore([`${user.service}:7400`], token));
    await load.progress();
    const before = await user.belongings('holdfast');
    await user.run(commands());
    await user.assertRolledOut(3, '0.12.0');
    assert.deepEqual(await user.belongings('holdfast'), before);
    return await load.check();
  };
}

/** With `--reuse-values`, the new chart sees none of its own defaults. */
async function fromOldChart(user: Workspace): Promise<string> {
  await user.run(onPreviousRelease(user, await secured(user, block('Install'))));
  await user.assertRolledOut(3, '0.11.0');
  await using load = await user.startMixedLoad('0.11.0');
  const before = await user.belongings('holdfast', 'holdfast-keys');
  const hold = "--set-string 'extraEnv[0].name=HOLDFAST_HOLD_UPGRADE,extraEnv[0].value=true'";
  const upgrade = replaced(block('Upgrade'), '--reset-then-reuse-values', `--reuse-values ${hold}`);
  const pods = await user.podIds();
  assert.match((await user.attempt(upgrade, { TAG: '0.12.0' })).stderr, /set redis\.plaintext=false/);
  assert.deepEqual(await user.podIds(), pods);
  await user.run(replaced(upgrade, '--timeout', '--set redis.plaintext=false --timeout'), { TAG: '0.12.0' });
  await user.assertRolledOut(3, '0.12.0');
  await assertFilesPrivate(user);
  await user.run(block('Roll back'));
  await user.assertRolledOut(3, '0.11.0');
  await assertSecured(user);
  assert.deepEqual(await user.belongings('holdfast', 'holdfast-keys'), before);
  return `upgraded and rolled back: ${await load.check()}`;
}

/** The first try cannot be scheduled, and the second must replace its pods. */
async function oneHost(user: Workspace): Promise<string> {
  const host = await user.run('kubectl get nodes --selector disk=local --output jsonpath={.items[0].metadata.name}');
  const values = { nodeSelector: { 'kubernetes.io/hostname': host }, resources: { requests: { cpu: '100m' } } };
  await user.write('host.json', JSON.stringify(values));
  const install = replaced(block('Install'), '--set', '--values host.json --set');
  await using helm = user.start(install);
  await user.untilRolloutSays(helm, /holdfast-\d \(Pending: .*didn't match pod anti-affinity rules/);
  await helm.stop('SIGINT');
  await user.run(replaced(install, '--set', '--set podAntiAffinity=preferred --set'));
  await user.assertRolledOut();
  assert.equal(new Set((await user.pods()).map(({ spec }) => spec?.nodeName)).size, 1);
  return "the log gave the scheduler's reason, and the second try succeeded";
}

async function cpuQuota(user: Workspace): Promise<string> {
  await user.run('kubectl create quota cpu --hard=limits.cpu=8');
  await using helm = user.start(block('Install'));
  const isRefused = async () =>
    /must specify limits\.cpu/.test((await user.attempt('kubectl describe job holdfast-prepare')).stdout);
  await helm.until(isRefused, 120_000, 2_000);
  await helm.stop('SIGINT');
  await user.write('quota.yaml', block('Resource quotas'));
  await user.run(replaced(block('Install'), '--set', '--values quota.yaml --set'));
  await user.assertRolledOut();
  await using load = await user.startProxyLoad();
  return await restartDuringStuckUpgrade(user, load, 'resources.limits.cpu=6', /holdfast-\d \(missing: /);
}

/** Shows that the load notices the fault that the rollout avoids. */
async function control(user: Workspace): Promise<string> {
  await user.run(block('Without Helm'));
  await user.run(block('Without Helm', 1));
  await user.run(`kubectl patch statefulset holdfast --patch '{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}'`);
  await using load = await user.startProxyLoad();
  using _ = await user.holdDown('holdfast-0');
  await load.check();
  await user.run('kubectl set image statefulset/holdfast holdfast="$REPOSITORY:0.12.0-1"');
  const failure = await until('the load notices an outage', async () => load.failures[0], 120_000);
  return `as expected, a rolling update caused an outage: ${failure}`;
}

function definitionOf(kind: string): string {
  const plural = `${kind.toLowerCase()}s`;
  const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const fields = kind === 'PrometheusRule' ? { groups: { type: 'array', items: open } } : serviceMonitorFields(open);
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties: fields } } };
  return JSON.stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.monitoring.coreos.com` },
    spec: {
      group: 'monitoring.coreos.com',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  });
}

function serviceMonitorFields(open: object): object {
  const word = { type: 'string' };
  const properties = { port: word, scheme: word, tlsConfig: open, relabelings: { type: 'array', items: open } };
  return { selector: open, endpoints: { type: 'array', items: { type: 'object', properties } } };
}

/** A strict dry run, and then a real release with every option, beside a second one. It is stopped and uninstalled. */
async function everyOption(user: Workspace): Promise<string> {
  const nodes = `holdfast-nodes.${user.namespace}.svc.cluster.local`;
  await createCertificate(user);
  const ca = await user.run('cat tls.crt');
  // The lab has no registry, and this process is no pod.
  const { networkPolicy } = EVERY_OPTION;
  const extraIngress = [
    ...networkPolicy.extraIngress,
    { from: [{ ipBlock: { cidr: `${user.cluster.ownAddress}/32` } }] },
  ];
  const image = { repository: REPOSITORY, pullPolicy: 'Never' };
  for (const kind of ['ServiceMonitor', 'PrometheusRule']) await user.apply(definitionOf(kind));
  await user.apply(BACKUP_CLAIM);
  await user.run(
    `printf %s "$VALUES" > values.json
    kubectl wait --for=condition=established crd --all
    holdfast token generate shop-a | kubectl create secret generic declared --from-file=shop=/dev/stdin
    for release in holdfast shop; do
      helm template $release deploy/helm/holdfast --values values.json |
        kubectl apply --server-side --dry-run=server --validate=strict --warnings-as-errors -f -
    done`,
    { VALUES: JSON.stringify({ ...EVERY_OPTION, image, networkPolicy: { ...networkPolicy, extraIngress } }) },
  );
  const install = replaced(block('Install'), '--set', '--values values.json --set');
  await user.run(install);
  await user.assertRolledOut();

  const monitor = JSON.parse(await user.run('kubectl get servicemonitor holdfast -o json'));
  const [{ scheme, tlsConfig }] = monitor.spec.endpoints;
  const host = (await user.pods())[0]?.status?.podIP;
  const scrape = get(`${scheme}://${host}:8400/metrics`, { ca, servername: tlsConfig.serverName });
  assert.match(await text((await once(scrape, 'response'))[0]), /^holdfast_has_leader\S* 1/m);
  const password = await user.createToken();
  await sendOverTls(user, 'SET', 'kept', 'yes');
  const sentinel = new Redis({
    host: `holdfast-0.${nodes}`,
    port: 26_379,
    password,
    tls: { ca },
    retryStrategy: null,
    enableReadyCheck: false,
  });
  using _ = { [Symbol.dispose]: () => sentinel.disconnect() };
  const hasPeer = async () =>
    `${await sentinel.call('SENTINEL', 'sentinels', 'mymaster')}`.includes(`holdfast-2.${nodes}:26379`);
  await until('Sentinel lists a peer by its DNS name', hasPeer, 60_000);
  const leader = await sentinel.call('SENTINEL', 'get-master-addr-by-name', 'mymaster');
  assert.match(`${leader}`, new RegExp(`^holdfast-\\d\\.${nodes},6379$`));
  const { items } = JSON.parse(await user.holdfast('token list --json'));
  const declared = items.find(({ name }: { name: string }) => name === 'shop-a');
  assert.deepEqual([declared.prefix, declared.quota.sessionsMax], [EVERY_OPTION.tokens[0].prefix, 5_000_000]);

  const before = await user.podIds();
  const notes = await user.run('helm install shop deploy/helm/holdfast --set image.repository="$REPOSITORY"');
  await user.run(replaced(/^ *token=.*\n.*/m.exec(notes)?.[0] ?? '', 'web-holdfast', 'shop-token'));
  assert.equal((await user.run('kubectl exec shop-holdfast-0 -- holdfast count')).trim(), '0');
  await user.run('helm uninstall shop');
  assert.deepEqual(await user.podIds(), before);

  // The backup job's claim, the last by name, is only a working copy, and goes with the release.
  const belongings = async () => (await user.belongings('holdfast', 'holdfast-keys')).toSpliced(-3, 1);
  const kept = await belongings();
  const graceMs = Number((await user.statefulSet()).spec?.template.spec?.terminationGracePeriodSeconds) * 1_000;
  const stop = async (commands: string) => {
    const startMs = performance.now();
    await user.run(commands);
    await until('all pods are gone', async () => (await user.pods()).length === 0, graceMs * 0.9, 500);
    const tookMs = performance.now() - startMs;
    assert.ok(tookMs < graceMs, 'a pod had to be killed');
    return seconds(tookMs);
  };
  const stopped = await stop(block('Stop and uninstall'));
  await user.run(block('Stop and uninstall', 1));
  await user.untilReady();
  const uninstalled = await stop(block('Stop and uninstall', 2));
  await user.run(install);
  assert.deepEqual(await belongings(), kept);
  assert.equal(await sendOverTls(user, 'GET', 'kept'), 'yes');

  // A tool that only renders cannot see that the Secrets exist.
  await user.run(`helm template holdfast deploy/helm/holdfast --values values.json \\
      --show-only templates/rollout-support.yaml --show-only templates/prepare-job.yaml | kubectl apply -f -
    kubectl wait --for=condition=complete job/holdfast-prepare --timeout=2m`);
  assert.deepEqual(await belongings(), kept);
  return `stopped in ${stopped}, uninstalled in ${uninstalled}; a new install has the same data, secret and keys`;
}

export const installations: Readonly<Record<string, Installation>> = {
  'lost-site': lostSite,
  'cpu-quota': cpuQuota,
  'old-chart': fromOldChart,
  'every-option': everyOption,
  tokens: declaredTokens,
  'failed-backup': failedBackup,
  backups: sharedVolume,
  'one-host': oneHost,
  'lost-quorum': lostQuorum,
  'old-manifests': fromOldManifests(() => block('Without Helm', 1)),
  'move-to-helm': fromOldManifests(() => block('Move to Helm')),
  control,
  manifests: plainManifests,
};

export const NEED_PREVIOUS_RELEASE = ['old-chart', 'old-manifests', 'move-to-helm'];
