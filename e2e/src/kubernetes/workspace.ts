/** A user's shell with a namespace of its own, which enforces the `restricted` level. */
import assert from 'node:assert/strict';
import { mkdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { Pod, Secret } from 'kubernetes-types/core/v1.js';
import { type CommandResult, runProgram } from '../program.ts';
import { until } from '../waiting.ts';
import { type Api, pathOf, type Stored } from './api.ts';
import { APPLICATION_IMAGE, type Cluster, REPOSITORY } from './cluster.ts';
import { Load, redisStore, type Store } from './load.ts';
import { block, replaced } from './page.ts';
import { clone, PATH } from './programs.ts';

const FORWARDED_PORT = 7000;
/** The application only lets the test reach the sidecar, which listens on the pod's loopback address. */
const FORWARDER = `const { hostname, port } = new URL(process.env.REDIS_URL);
  net.createServer({ noDelay: true }, (socket) =>
    stream.pipeline(socket, net.connect({ host: hostname, port, noDelay: true }), socket, () => {})).listen(${FORWARDED_PORT});
  process.on('SIGTERM', () => process.exit());`;

type Variables = Readonly<Record<string, string>>;

export function isReady({ metadata, status }: Stored<Pod>): boolean {
  const condition = status?.conditions?.find(({ type }) => type === 'Ready');
  return metadata.deletionTimestamp === undefined && condition?.status === 'True';
}

export class Workspace {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly directory: string;
  readonly env: Variables;

  private constructor(cluster: Cluster, namespace: string, KUBECONFIG: string) {
    this.cluster = cluster;
    this.namespace = namespace;
    this.directory = join(cluster.directory, `home-${namespace}`);
    this.env = { PATH, HOME: this.directory, KUBECONFIG, REPOSITORY };
  }

  static async create(cluster: Cluster, name: string): Promise<Workspace> {
    const { plane } = cluster;
    const workspace = new Workspace(cluster, name, await plane.kubeconfig(name));
    await mkdir(workspace.directory);
    await symlink(join(clone, 'deploy'), join(workspace.directory, 'deploy'));
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await plane.api.send('POST', '/api/v1/namespaces', { metadata: { name, labels } });
    return workspace;
  }

  get api(): Api {
    return this.cluster.plane.api;
  }

  attempt(script: string, variables: Variables = {}): Promise<CommandResult> {
    // Unlike a pipe, the socket that Node.js provides as standard input would make Bash read a start-up file.
    const shell = ['bash', '--norc', '-euo', 'pipefail', '-c', script];
    return runProgram(shell, { cwd: this.directory, env: { ...this.env, ...variables } });
  }

  /** @returns the output of a script, which must succeed */
  async run(script: string, variables: Variables = {}): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script, variables);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout;
  }

  apply(manifest: string): Promise<string> {
    return this.run('printf %s "$MANIFEST" | kubectl apply -f -', { MANIFEST: manifest });
  }

  pods(selector = 'app.kubernetes.io/name=holdfast'): Promise<Stored<Pod>[]> {
    return this.api.list<Pod>(`/api/v1/namespaces/${this.namespace}/pods?labelSelector=${selector}`);
  }

  /** The UID of each pod, by its name. A pod that is being deleted is left out. */
  async podIds(): Promise<Record<string, string>> {
    const pods = (await this.pods()).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    return Object.fromEntries(pods.map(({ metadata }) => [metadata.name, metadata.uid]));
  }

  /** The UIDs of the claims, and the contents of the Secrets with these names. */
  async belongings(...secrets: readonly string[]): Promise<unknown[]> {
    const { api, namespace } = this;
    const claims = await api.list(`/api/v1/namespaces/${namespace}/persistentvolumeclaims`);
    const found = await Promise.all(secrets.map((name) => api.get<Secret>(pathOf('secrets', { namespace, name }))));
    return [...claims.map(({ metadata }) => metadata.uid), ...found.map(({ data }) => data)];
  }

  statefulSet(): Promise<Stored<StatefulSet>> {
    return this.api.get<StatefulSet>(`/apis/apps/v1/namespaces/${this.namespace}/statefulsets/holdfast`);
  }

  async untilReady(count = 3, selector?: string): Promise<Stored<Pod>[]> {
    const look = async () => {
      const pods = await this.pods(selector);
      return pods.length === count && pods.every(isReady) && pods;
    };
    return until(`${count} pods are ready`, look, 180_000, 500);
  }

  /** The names of the members, with a mark on each that is not a voter. */
  async members(): Promise<string[]> {
    const { items } = JSON.parse(await this.run('kubectl exec holdfast-0 -- holdfast members --json'));
    return items.map(({ name, role }: Variables) => (role === 'voter' ? name : `${name} (${role})`)).sort();
  }

  /** Without waiting: exactly so many pods are ready, on the newest revision, and the only members. */
  async assertRolledOut(count = 3, tag?: string): Promise<void> {
    const revision = (await this.statefulSet()).status?.updateRevision;
    const names = Array.from({ length: count }, (_, ordinal) => `holdfast-${ordinal}`);
    const pods = await this.pods();
    assert.deepEqual(
      pods.map((pod) => [pod.metadata.name, pod.metadata.labels?.['controller-revision-hash'], isReady(pod)]),
      names.map((name) => [name, revision, true]),
    );
    if (tag !== undefined)
      for (const { spec } of pods) assert.equal(spec?.containers[0]?.image, `${REPOSITORY}:${tag}`);
    assert.deepEqual(await this.members(), names);
  }

  /** Follows the page to create a token. */
  async createToken(): Promise<string> {
    await this.run(block('Connect'));
    const { data } = await this.api.get<Secret>(pathOf('secrets', { namespace: this.namespace, name: 'web-holdfast' }));
    return Buffer.from(data?.token ?? '', 'base64').toString();
  }

  /** Deploys the page's application with its sidecar, and starts a load through that proxy. */
  async startProxyLoad(): Promise<Load> {
    const token = await this.createToken();
    const application = `${APPLICATION_IMAGE}
          command: ${JSON.stringify(['node', '-e', FORWARDER])}`;
    const manifest = replaced(block('The proxy as sidecar'), 'REPOSITORY', REPOSITORY);
    await this.apply(replaced(manifest, 'YOUR-APPLICATION', application));
    const [pod] = await this.untilReady(1, 'app=web');
    const store = redisStore(pod?.status?.podIP ?? '', FORWARDED_PORT, token);
    await until('the application listens', () => store.set('first', '1').catch(() => false), 60_000, 500);
    return this.startLoad(store);
  }

  startLoad(store: Store): Load {
    return new Load(store, () => this.cluster.standIn.runningNodes(this.namespace));
  }
}
