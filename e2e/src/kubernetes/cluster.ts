/** The Kubernetes cluster of a lab, and the faults that the scenarios inject into it. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node as Host, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { parse } from 'yaml';
import { until } from '../../../test-kit/src/waiting.ts';
import { REPOSITORY } from '../containers/images.ts';
import { LAB_LABEL, type Lab } from '../containers/lab.ts';
import { Api, isReady, type Kubeconfig, pathOf, type Stored, unlessGone } from './api.ts';
import { provisionVolumes, volumeOf } from './volumes.ts';

const CTR = 'ctr --namespace k8s.io';
/** Further tags of this clone's image, to update to. */
export const SPARE_TAGS = Array.from({ length: 9 }, (_, index) => `0.12.0-${index + 1}`);

export class Cluster {
  readonly lab: Lab;
  readonly api: Api;
  readonly #hosts: readonly Stored<Host>[];
  /** By UID. */
  readonly #pods = new Map<string, Stored<Pod>>();
  /** As `NAMESPACE/NAME`. */
  readonly #held = new Set<string>();

  private constructor(lab: Lab, api: Api, hosts: readonly Stored<Host>[]) {
    this.lab = lab;
    this.api = api;
    this.#hosts = hosts;
  }

  /** Fails, having changed nothing, unless every host belongs to the lab. */
  static async open(lab: Lab): Promise<Cluster> {
    const api = new Api(parse(await readFile(join(lab.directory, 'kubeconfig'), 'utf8')) as Kubeconfig);
    const hosts = await api.list<Host>('/api/v1/nodes');
    lab.requireOwnHosts(hosts.map(({ metadata }) => metadata));
    const cluster = new Cluster(lab, api, hosts);
    await provisionVolumes(lab, api);
    void api.watch<Pod>('/api/v1/pods', (pod, isDeleted) => {
      if (isDeleted) cluster.#pods.delete(pod.metadata.uid);
      else cluster.#pods.set(pod.metadata.uid, pod);
    });
    // An interrupted run leaves its namespaces behind.
    const left = await api.list(`/api/v1/namespaces?labelSelector=${LAB_LABEL}`);
    await Promise.all(left.map(({ metadata }) => cluster.removeNamespace(metadata.name)));
    return cluster;
  }

  /** Where pods reach this process, which shares the network of the applications' host. */
  get ownAddress(): string {
    const host = this.#hosts.find(({ metadata }) => metadata.labels?.app === 'web');
    return host?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
  }

  /** Copies an image from the lab's Docker daemon to the hosts that lack it, so that they need no registry. */
  async push(tag: string, aliases: readonly string[] = []): Promise<void> {
    const { lab } = this;
    const id = await lab.run('docker', `docker image inspect --format '{{.Id}}' ${REPOSITORY}:${tag}`);
    const image = `${REPOSITORY}:${id.trim().slice(-16)}`;
    const name = `${CTR} images tag --force ${image} ${[tag, ...aliases].map((each) => `${REPOSITORY}:${each}`).join(' ')}`;
    let saved: Promise<string> | undefined;
    const copy = async (host: string) => {
      if ((await lab.attempt(host, name)).code === 0) return;
      saved ??= lab.run(
        'docker',
        `docker tag ${REPOSITORY}:${tag} ${image}; docker save --output /lab/image.tar ${image}`,
      );
      await saved;
      await lab.run(host, `${CTR} images import /lab/image.tar; ${name}`);
    };
    await Promise.all(this.#hosts.map(({ metadata }) => copy(metadata.name)));
  }

  async removeNamespace(name: string): Promise<void> {
    await this.api.send('DELETE', `/api/v1/namespaces/${name}`).catch(unlessGone);
    const isGone = async () =>
      (await this.api.list(`/api/v1/namespaces?fieldSelector=metadata.name=${name}`)).length === 0;
    await until(`the namespace ${name} is gone`, isGone, 300_000, 1_000);
  }

  /** Kills a node. Until the result is disposed of, its volume lacks `node.json`, so it fails at each start, also in a new pod. */
  async holdDown(namespace: string, name: string): Promise<Disposable> {
    const readPod = () => this.api.get<Pod>(pathOf('pods', { namespace, name }));
    const claim = await this.api.get<PersistentVolumeClaim>(
      pathOf('persistentvolumeclaims', { namespace, name: `data-${name}` }),
    );
    const file = join(this.lab.directory, volumeOf(claim), 'node.json');
    const { spec, status } = await readPod();
    const container = status?.containerStatuses?.[0]?.containerID?.replace('containerd://', '');
    assert.ok(spec?.nodeName !== undefined && container !== undefined, `${name} is not running`);
    renameSync(file, `${file}.held`);
    this.#held.add(`${namespace}/${name}`);
    await this.lab.run(spec.nodeName, `${CTR} tasks kill --signal SIGKILL ${container}`);
    await until(`the kubelet notices that ${name} is down`, async () => !isReady(await readPod()), 60_000, 500);
    return {
      [Symbol.dispose]: () => {
        renameSync(`${file}.held`, file);
        this.#held.delete(`${namespace}/${name}`);
      },
    };
  }

  /** How many pods of the StatefulSet `holdfast` have a running process, by their kubelets' last reports. */
  runningNodes(namespace: string): number {
    return [...this.#pods.values()].filter(
      ({ metadata, status }) =>
        metadata.namespace === namespace &&
        /^holdfast-\d$/.test(metadata.name) &&
        !this.#held.has(`${namespace}/${metadata.name}`) &&
        status?.containerStatuses?.[0]?.state?.running !== undefined,
    ).length;
  }
}
