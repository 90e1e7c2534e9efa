/** The scenarios that need a namespace to themselves. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Redis } from 'ioredis';
import { seconds } from '../proofs/telling.ts';
import { until } from '../waiting.ts';
import { REPOSITORY } from './cluster.ts';
import { makeCertificate } from './control-plane.ts';
import { EVERY_OPTION } from './every-option.ts';
import { nativeStore } from './load.ts';
import { block, replaced } from './page.ts';
import { previousRelease } from './programs.ts';
import type { Workspace } from './workspace.ts';

const BACKUP_CLAIM = JSON.stringify({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'holdfast-backups' },
  spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
});

/** @returns a summary */
export type Installation = (user: Workspace) => Promise<string>;

async function applyOldManifest(user: Workspace, tag: string): Promise<void> {
  const manifest = await readFile(join(previousRelease, 'deploy/kubernetes/holdfast.yaml'), 'utf8');
  await user.apply(replaced(manifest, 'image: holdfast:0.4.0', `image: ${REPOSITORY}:${tag}`));
}

async function installOldManifest(user: Workspace, tag: string): Promise<void> {
  await user.run(block('Without Helm'));
  await applyOldManifest(user, tag);
  await user.untilReady();
}

function move(commands: () => string): Installation {
  return async (user) => {
    await installOldManifest(user, '0.4.0');
    const token = await user.createToken();
    await using load = user.startLoad(nativeStore(`holdfast.${user.namespace}.svc.cluster.local:7400`, token));
    await load.progress();
    const before = await user.belongings('holdfast');
    await user.run(commands());
    await user.assertRolledOut(3, '0.6.0');
    assert.deepEqual(await user.belongings('holdfast'), before);
    return await load.check();
  };
}

/** Shows that the load and the stand-in notice the fault that the rollout avoids. */
async function control(user: Workspace): Promise<string> {
  await installOldManifest(user, '0.6.0');
  await using load = await user.startProxyLoad();
  using _ = await user.cluster.standIn.holdDown(user.namespace, 'holdfast-0');
  await load.check();
  await applyOldManifest(user, '0.6.0-1');
  const failure = await until('the load notices an outage', async () => load.failures[0], 120_000);
  return `as expected, the update caused an outage: ${failure}`;
}

async function plainManifests(user: Workspace): Promise<string> {
  await user.run(block('Without Helm'));
  await user.run(block('Without Helm', 1));
  await user.assertRolledOut(3, '0.6.0');
  const before = await user.podIds();
  await user.run(block('Without Helm', 1));
  assert.deepEqual(await user.podIds(), before);
  return 'installed; a second run restarts no pod';
}

/** Restores a scheduled backup and a copy, each into a cluster that has never seen the session. */
async function backups(user: Workspace): Promise<string> {
  const holdfast = (words: string) => user.run(`kubectl exec holdfast-0 -- holdfast ${words}`);
  await user.run(block('Install'));
  await holdfast('store scheduled 1');
  await user.apply(BACKUP_CLAIM);
  await user.run(block('Add backups'));
  await user.assertRolledOut();
  const hasBackup = async () => /"time": ?"/.test(await holdfast('status --json'));
  await until('a backup has been taken', hasBackup, 120_000, 2_000);
  await holdfast('store copied 2');
  await user.run(block('Add backups', 1));
  await user.run(block('Restore'));
  const chain = (await user.run('kubectl exec holdfast-0 -- ls /backups | grep -v lost+found')).trim();

  await user.run(block('Stop and uninstall', 2));
  await user.run(block('Stop and uninstall', 3));
  assert.equal((await user.belongings()).length, 1, 'only the claim of the backups is left');
  const values = '--set backup.enabled=true,backup.existingClaim=holdfast-backups';
  await user.run(replaced(block('Install'), '--set', `${values} --set`));
  await user.run(block('Restore').replace(/^chain=.*/, `chain=${chain}`));
  assert.equal((await holdfast('get scheduled')).trim(), '1');
  await user.run(block('Restore', 1));
  assert.equal((await holdfast('get copied')).trim(), '2');
  return 'a scheduled backup and a copy were restored into a new cluster';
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
  const service = `holdfast.${user.namespace}.svc.cluster.local`;
  const { cert: ca } = await makeCertificate(join(user.directory, 'tls'), `DNS:${service}`);
  for (const kind of ['ServiceMonitor', 'PrometheusRule']) await user.apply(definitionOf(kind));
  await user.apply(BACKUP_CLAIM);
  await user.run(
    `printf %s "$VALUES" > values.json
    kubectl wait --for=condition=established crd --all
    kubectl create secret generic certificate --from-file=tls.crt --from-file=tls.key --from-file=ca.crt=tls.crt
    for release in holdfast shop; do
      helm template $release deploy/helm/holdfast --values values.json |
        kubectl apply --server-side --dry-run=server --validate=strict --warnings-as-errors -f -
    done`,
    { VALUES: JSON.stringify(EVERY_OPTION) },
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
  const send = async (command: string, ...words: string[]) => {
    const redis = new Redis({ host: service, password, tls: { ca }, retryStrategy: null });
    return redis.call(command, ...words).finally(() => redis.disconnect());
  };
  await send('SET', 'kept', 'yes');

  const before = await user.podIds();
  const notes = await user.run('helm install shop deploy/helm/holdfast --set image.repository="$REPOSITORY"');
  await user.run(replaced(/^ *token=.*\n.*/m.exec(notes)?.[0] ?? '', 'web-holdfast', 'shop-token'));
  assert.equal((await user.run('kubectl exec shop-holdfast-0 -- holdfast count')).trim(), '0');
  await user.run('helm uninstall shop');
  assert.deepEqual(await user.podIds(), before);

  const kept = await user.belongings('holdfast', 'holdfast-keys');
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
  assert.deepEqual(await user.belongings('holdfast', 'holdfast-keys'), kept);
  assert.equal(await send('GET', 'kept'), 'yes');
  return `stopped in ${stopped}, uninstalled in ${uninstalled}; a new install has the same data, secret and keys`;
}

export const installations: Readonly<Record<string, Installation>> = {
  'move-to-helm': move(() => block('Move from the manifest of 0.4.0')),
  control,
  'move-to-manifests': move(() => block('Without Helm', 1)),
  'every-option': everyOption,
  backups,
  manifests: plainManifests,
};

export const NEED_PREVIOUS_RELEASE = ['move-to-helm', 'move-to-manifests', 'control'];
