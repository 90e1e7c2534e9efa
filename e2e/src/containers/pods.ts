/** The pods of a StatefulSet as containers on this machine: probed, stopped and mounted as Kubernetes does it. */
import { chmod, chown, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CommandResult } from '../program.ts';
import type { Container } from './container.ts';
import type { Engine } from './engine.ts';
import { type PodIdentity, podsOf, type StatefulSet } from './stateful-set.ts';

type ContainerSpec = StatefulSet['spec']['template']['spec']['containers'][0];

export class Pod {
  readonly name: string;
  readonly container: Container;
  readonly #host: string;
  readonly #volume: string;
  readonly #spec: ContainerSpec;
  readonly #engine: Engine;

  private constructor(
    engine: Engine,
    { name, host }: PodIdentity,
    spec: ContainerSpec,
    container: Container,
    volume: string,
  ) {
    this.name = name;
    this.container = container;
    this.#host = host;
    this.#volume = volume;
    this.#spec = spec;
    this.#engine = engine;
  }

  static async make(engine: Engine, statefulSet: StatefulSet, pod: PodIdentity): Promise<Pod> {
    const { containers, securityContext } = statefulSet.spec.template.spec;
    const { fsGroup } = securityContext;
    const [spec] = containers;
    const [volume, secret] = [`${pod.name}-data`, `${pod.name}-token`].map((name) => join(engine.directory, name)) as [
      string,
      string,
    ];
    await mkdir(volume);
    // A new file system has a directory of its own, and belongs to root and to the group of the pod.
    await mkdir(join(volume, 'lost+found'), { mode: 0o700 });
    await mkdir(secret);
    const tmp = join(engine.directory, `${pod.name}-tmp`);
    await mkdir(tmp);
    await writeFile(join(secret, 'token'), 'secret of the pods\n');
    for (const [path, mode] of [
      [volume, 0o2775],
      [secret, 0o755],
      [tmp, 0o2777],
      [join(secret, 'token'), 0o440],
    ] as const) {
      await chown(path, 0, fsGroup);
      await chmod(path, mode);
    }
    const sources: Record<string, string> = { data: volume, token: secret, tmp };
    const mounts = spec.volumeMounts.map(({ name, mountPath }) => [mountPath, sources[name] ?? '']);
    return new Pod(engine, pod, spec, engine.container(pod.host, pod.env, Object.fromEntries(mounts)), volume);
  }

  /** As the probes of that name ask, from outside. */
  async passes(probe: 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const { path } = this.#spec[probe].httpGet;
    return (await this.#engine.requestFromOutside(this.#host, path)).code === 0;
  }

  preStop(): Promise<CommandResult> {
    return this.container.execute(this.#spec.lifecycle.preStop.exec.command);
  }

  /** `holdfast …` in the pod, as with `kubectl exec`. */
  holdfast(...words: readonly string[]): Promise<CommandResult> {
    return this.container.execute(['holdfast', ...words]);
  }

  async emptyVolume(): Promise<void> {
    for (const name of await readdir(this.#volume)) await rm(join(this.#volume, name), { recursive: true });
  }
}

export function hostsOf(statefulSet: StatefulSet): string[] {
  return podsOf(statefulSet, 'default').map(({ host }) => host);
}

export function makePods(engine: Engine, statefulSet: StatefulSet): Promise<Pod[]> {
  return Promise.all(podsOf(statefulSet, 'default').map((pod) => Pod.make(engine, statefulSet, pod)));
}
