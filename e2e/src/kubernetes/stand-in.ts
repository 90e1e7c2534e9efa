/** Stands in for the scheduler, the kubelets and a storage driver. Everything else is the real control plane's work. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { Image } from '../containers/image.ts';
import { type Api, pathOf, type Stored, unlessGone } from './api.ts';
import type { ControlPlane } from './control-plane.ts';
import { Names } from './names.ts';
import { GATEWAY } from './network.ts';
import { RunningPod } from './running-pod.ts';
import { KUBELET_PORT, serveStreams } from './streams.ts';

const CLASS = {
  metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'stand-in',
  allowVolumeExpansion: true,
};

export class StandIn {
  readonly #api: Api;
  readonly #directory: string;
  readonly #images: ReadonlyMap<string, Image>;
  readonly #names: Names;
  /** By UID. */
  readonly #pods = new Map<string, RunningPod>();
  readonly #hosts = new Map<string, string>();
  /** As `NAMESPACE/NAME`. */
  readonly #held = new Set<string>();
  #scheduling: Promise<unknown> = Promise.resolve();

  private constructor(api: Api, directory: string, images: ReadonlyMap<string, Image>) {
    this.#api = api;
    this.#directory = directory;
    this.#images = images;
    this.#names = new Names(api, directory);
  }

  /** @param images by `REPOSITORY:TAG`; no other can be pulled */
  static async start(plane: ControlPlane, directory: string, images: ReadonlyMap<string, Image>): Promise<StandIn> {
    const { api } = plane;
    await mkdir(join(directory, 'volumes'));
    await api.send('POST', '/apis/storage.k8s.io/v1/storageclasses', CLASS);
    const standIn = new StandIn(api, directory, images);
    void api.watch<PersistentVolumeClaim>('/api/v1/persistentvolumeclaims', (claim) => void standIn.#bind(claim));
    void api.watch<Pod>('/api/v1/pods', (pod, isDeleted) => standIn.#onPod(pod, isDeleted));
    serveStreams(plane.certificate, (namespace, pod, container) =>
      standIn.#find(namespace, pod)?.supervisors.find(({ spec }) => spec.name === container),
    );
    return standIn;
  }

  /** Kills the pod's containers, and starts none under its name until the result is disposed of. */
  async holdDown(namespace: string, name: string): Promise<Disposable> {
    this.#held.add(`${namespace}/${name}`);
    for (const { container } of this.#find(namespace, name)?.supervisors ?? []) await container?.end('SIGKILL');
    return { [Symbol.dispose]: () => void this.#held.delete(`${namespace}/${name}`) };
  }

  /** How many pods of the StatefulSet `holdfast` have a running process. */
  runningNodes(namespace: string): number {
    return [...this.#pods.values()].filter(
      ({ pod: { metadata }, supervisors }) =>
        metadata.namespace === namespace && /^holdfast-\d$/.test(metadata.name) && supervisors[0]?.state.running,
    ).length;
  }

  /** The state and the last output of every container in the namespace. */
  describe(namespace: string): string {
    return [...this.#pods.values()]
      .filter(({ pod }) => pod.metadata.namespace === namespace)
      .flatMap(({ pod, supervisors }) =>
        supervisors.map(({ spec, state, container }) => {
          const title = `--- ${pod.metadata.name}/${spec.name} ${JSON.stringify(state)}`;
          return `${title}\n${container?.output.slice(-2_000) ?? ''}`;
        }),
      )
      .join('\n');
  }

  #find(namespace: string, name: string): RunningPod | undefined {
    return [...this.#pods.values()].findLast(
      ({ pod: { metadata } }) => metadata.namespace === namespace && metadata.name === name,
    );
  }

  #onPod(pod: Stored<Pod>, isDeleted: boolean): void {
    const { uid, namespace, name, deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
    if (isDeleted) {
      void this.#pods.get(uid)?.terminate(0);
      this.#pods.delete(uid);
      this.#hosts.delete(uid);
    } else if (pod.spec?.nodeName === undefined) {
      this.#scheduling = this.#scheduling.then(() => this.#schedule(pod));
    } else {
      const running =
        this.#pods.get(uid) ??
        new RunningPod(pod, {
          api: this.#api,
          directory: join(this.#directory, 'volumes'),
          hostsFile: this.#names.hostsFile(namespace),
          pull: (image) => this.#images.get(image),
          isHeld: () => this.#held.has(`${namespace}/${name}`),
        });
      this.#pods.set(uid, running);
      if (deletionTimestamp !== undefined) void running.terminate(deletionGracePeriodSeconds * 1_000);
    }
  }

  /** Every pod gets a host to itself, so draining one disturbs no other scenario. */
  async #schedule({ metadata }: Stored<Pod>): Promise<void> {
    if (this.#hosts.has(metadata.uid)) return;
    const taken = new Set(this.#hosts.values());
    const hosts = await this.#api.list<Node>('/api/v1/nodes');
    const free = hosts.find(
      ({ metadata: { name, labels }, spec }) =>
        labels?.namespace === metadata.namespace && !spec?.unschedulable && !taken.has(name),
    );
    const name = free?.metadata.name ?? `host-${hosts.length}`;
    if (free === undefined) {
      const status = {
        addresses: [{ type: 'InternalIP', address: GATEWAY }],
        daemonEndpoints: { kubeletEndpoint: { Port: KUBELET_PORT } },
        conditions: [{ type: 'Ready', status: 'True' }],
      };
      const labels = { namespace: metadata.namespace };
      await this.#api.send('POST', '/api/v1/nodes', { metadata: { name, labels }, status });
    }
    this.#hosts.set(metadata.uid, name);
    const binding = { metadata: { name: metadata.name, uid: metadata.uid }, target: { kind: 'Node', name } };
    await this.#api.send('POST', `${pathOf('pods', metadata)}/binding`, binding).catch(unlessGone);
  }

  async #bind({ metadata, spec, status }: Stored<PersistentVolumeClaim>): Promise<void> {
    const capacity = spec?.resources?.requests;
    if (status?.capacity?.storage === capacity?.storage) return;
    const path = pathOf('persistentvolumeclaims', metadata);
    await this.#api.send('PATCH', `${path}/status`, { status: { phase: 'Bound', capacity } }).catch(unlessGone);
  }
}
