/** A user's shell with a namespace of its own, which enforces the `restricted` level. */
import assert from 'node:assert/strict';
import { copyFile, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { Pod, Secret } from 'kubernetes-types/core/v1.js';
import { until } from '../../../test-kit/src/waiting.ts';
import { REPOSITORY } from '../containers/images.ts';
import { LAB_LABEL, outputOf } from '../containers/lab.ts';
import { Load, mixedStore, nativeStore, redisStore, type Store } from '../containers/load.ts';
import { block, clone, replaced } from '../containers/page.ts';
import { type CommandResult, Program, runProgram } from '../program.ts';
import { type Api, isReady, pathOf, type Stored } from './api.ts';
import type { Cluster } from './cluster.ts';
import { PATH } from './programs.ts';

const FORWARDED_PORT = 7000;
/** The application only lets the test reach the sidecar, which listens on the pod's loopback address. */
const FORWARDER = `const { hostname, port } = new URL(process.env.REDIS_URL);
  net.createServer({ noDelay: true }, (socket) =>
    stream.pipeline(socket, net.connect({ host: hostname, port, noDelay: true }), socket, () => {})).listen(${FORWARDED_PORT});
  process.on('SIGTERM', () => process.exit());`;

/** Unlike a pipe, the socket that Node.js provides as standard input would make Bash read a start-up file. */
const SHELL = ['bash', '--norc', '-euo', 'pipefail', '-c'];

type Variables = Readonly<Record<string, string>>;

export class Workspace {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly directory: string;
  readonly env: Variables;

  private constructor(cluster: Cluster, namespace: string) {
    this.cluster = cluster;
    this.namespace = namespace;
    this.directory = join(cluster.lab.directory, 'homes', namespace);
    this.env = { PATH, HOME: this.directory, KUBECONFIG: join(this.directory, 'kubeconfig'), REPOSITORY };
  }

  static async create(cluster: Cluster, name: string): Promise<Workspace> {
    const { api, lab } = cluster;
    const workspace = new Workspace(cluster, name);
    const { directory } = workspace;
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { recursive: true });
    await symlink(join(clone, 'deploy'), join(directory, 'deploy'));
    await copyFile(join(lab.directory, 'kubeconfig'), join(directory, 'kubeconfig'));
    await workspace.run(`kubectl config set-context --current --namespace ${name}`);
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted', [LAB_LABEL]: lab.id };
    await api.send('POST', '/api/v1/namespaces', { metadata: { name, labels } });
    return workspace;
  }

  get api(): Api {
    return this.cluster.api;
  }

  get service(): string {
    return `holdfast.${this.namespace}.svc.cluster.local`;
  }

  holdDown(pod: string): Promise<Disposable> {
    return this.cluster.holdDown(this.namespace, pod);
  }

  /** The state and the last output of every pod. */
  async describe(): Promise<string> {
    const { stdout, stderr } = await this.attempt(`kubectl get pods --output wide
      kubectl events --types Warning | tail
      kubectl get pods --output name | xargs -rn 1 kubectl logs --all-containers --prefix --tail 20 --request-timeout 5s`);
    return stdout + stderr;
  }

  attempt(script: string, variables: Variables = {}): Promise<CommandResult> {
    return runProgram([...SHELL, script], { cwd: this.directory, env: { ...this.env, ...variables } });
  }

  /** Starts the script's first line, as a command that the caller can interrupt. */
  start(script: string): Program {
    return new Program([...SHELL, `exec ${script}`], { cwd: this.directory, env: this.env });
  }

  /** Waits until the rollout Job, which that command runs, has printed such a line. */
  async untilRolloutSays(helm: Program, pattern: RegExp): Promise<void> {
    const says = async () => pattern.test((await this.attempt('kubectl logs job/holdfast-rollout')).stdout);
    await helm.until(says, 240_000, 3_000);
  }

  write(file: string, text: string): Promise<void> {
    return writeFile(join(this.directory, file), text);
  }

  /** Runs `holdfast` in the first pod. */
  holdfast(words: string): Promise<string> {
    return this.run(`kubectl exec holdfast-0 -- holdfast ${words}`);
  }

  /** @returns the output of a script, which must succeed */
  async run(script: string, variables: Variables = {}): Promise<string> {
    return outputOf(script, await this.attempt(script, variables));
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
    const poll = async () => {
      const pods = await this.pods(selector);
      return pods.length === count && pods.every(isReady) && pods;
    };
    return until(`${count} pods are ready`, poll, 180_000, 500);
  }

  /** The names of the members, with a mark on each that is not a voter. */
  async members(): Promise<string[]> {
    const { items } = JSON.parse(await this.holdfast('members --json'));
    return items.map(({ name, role }: Variables) => (role === 'voter' ? name : `${name} (${role})`)).sort();
  }

  leader(): Promise<Stored<Pod>> {
    return until('a pod leads', async () => {
      const { leader } = JSON.parse(await this.holdfast('status --json'));
      return (await this.pods()).find(({ metadata }) => metadata.name === leader);
    });
  }

  async untilReplaced(): Promise<void> {
    await this.untilReady();
    const hasReplaced = async () => (await this.members()).join() === 'holdfast-0,holdfast-1,holdfast-2';
    await until('the new node has replaced the lost member', hasReplaced, 60_000, 1_000);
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
    return this.tokenIn('web-holdfast');
  }

  async tokenIn(name: string): Promise<string> {
    const { data } = await this.api.get<Secret>(pathOf('secrets', { namespace: this.namespace, name }));
    return Buffer.from(data?.token ?? '', 'base64').toString();
  }

  /** Deploys the page's application. @returns a function that connects to its sidecar with a token */
  async deployApplication(tag = '0.12.0'): Promise<(token: string) => Store> {
    const application = `${REPOSITORY}:0.12.0
          command: ${JSON.stringify(['node', '-e', FORWARDER])}
          resources: { requests: { cpu: 50m }, limits: { cpu: 300m } }`;
    const placement = `nodeSelector: { app: web }
      tolerations: [{ effect: NoSchedule, operator: Exists }]
      initContainers:`;
    let manifest = replaced(block('The proxy as sidecar'), 'REPOSITORY:0.12.0', `${REPOSITORY}:${tag}`);
    manifest = replaced(manifest, 'limits: { ', 'limits: { cpu: 700m, ');
    await this.apply(replaced(replaced(manifest, 'YOUR-APPLICATION', application), 'initContainers:', placement));
    const [pod] = await this.untilReady(1, 'app=web');
    const connect = (token: string) => redisStore(pod?.status?.podIP ?? '', FORWARDED_PORT, token);
    const store = connect(await this.tokenIn('web-holdfast'));
    await until('the application listens', () => store.set('first', '1').catch(() => false), 60_000, 500);
    store.close();
    return connect;
  }

  /** Creates a token, and starts a load through the application's sidecar. */
  async startProxyLoad(): Promise<Load> {
    const token = await this.createToken();
    return this.startLoad((await this.deployApplication())(token));
  }

  /** As `startProxyLoad`, but half of the keys go through a native client that knows only the Service. */
  async startMixedLoad(tag?: string): Promise<Load> {
    const token = await this.createToken();
    const connect = await this.deployApplication(tag);
    return this.startLoad(mixedStore(connect(token), nativeStore([`${this.service}:7400`], token)));
  }

  async assertSidecarNeverRestarted(): Promise<void> {
    const [application] = await this.pods('app=web');
    assert.ok(application !== undefined && isReady(application));
    assert.equal(application.status?.initContainerStatuses?.[0]?.restartCount, 0, 'the sidecar needs no quorum');
  }

  startLoad(store: Store): Load {
    return new Load(store, () => this.cluster.runningNodes(this.namespace));
  }
}
