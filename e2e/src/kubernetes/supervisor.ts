/** Starts, probes, restarts and stops one container of a pod, as its spec says. */
import http from 'node:http';
import https from 'node:https';
import type { Container as ContainerSpec, ContainerState, ContainerStatus, Probe } from 'kubernetes-types/core/v1.js';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { Container } from '../containers/container.ts';

/** The kubelet's own constants, which no spec holds. */
const BACKOFF_MS = 10_000;
const BACKOFF_MAX_MS = 300_000;

export interface SupervisorPorts {
  readonly address: string;
  readonly restartPolicy: string;
  readonly graceMs: number;
  /** @throws {Error} whose message is the reason for which the container has to wait */
  readonly create: () => Promise<Container>;
  readonly onChange: () => void;
}

export class Supervisor {
  readonly spec: ContainerSpec;
  container: Container | undefined;
  state: ContainerState = { waiting: { reason: 'ContainerCreating' } };
  isStarted = false;
  isReady = false;
  readonly #ports: SupervisorPorts;
  #restarts = 0;
  #isStopping = false;

  constructor(spec: ContainerSpec, ports: SupervisorPorts) {
    this.spec = spec;
    this.#ports = ports;
  }

  get status(): ContainerStatus {
    const { name, image = '' } = this.spec;
    const { state, isReady: ready, isStarted: started } = this;
    return { name, image, imageID: '', state, ready, started, restartCount: this.#restarts };
  }

  /** Resolves when the container will not run again. */
  async run(): Promise<void> {
    const { create, restartPolicy } = this.#ports;
    while (!this.#isStopping) {
      const container = await create().catch(({ message }: Error) => this.#enter({ waiting: { reason: message } }));
      if (this.#isStopping) return;
      if (container === undefined) {
        await sleep(500);
        continue;
      }
      this.container = container;
      await container.start();
      const running = { running: { startedAt: new Date().toISOString() } };
      this.#enter(running);
      if (this.#isStopping) await container.end('SIGKILL');
      void this.#probe(() => this.state === running);
      const exitCode = (await container.ended()) ?? 137;
      this.#enter({ terminated: { exitCode, reason: exitCode === 0 ? 'Completed' : 'Error' } });
      if (this.#isStopping || restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && exitCode === 0)) return;
      this.#enter({ waiting: { reason: 'CrashLoopBackOff' } });
      const delayMs = this.#restarts === 0 ? 0 : Math.min(BACKOFF_MS * 2 ** (this.#restarts - 1), BACKOFF_MAX_MS);
      for (let waitedMs = 0; waitedMs < delayMs && !this.#isStopping; waitedMs += 250) await sleep(250);
      this.#restarts += 1;
    }
  }

  stop(graceMs: number): Promise<void> {
    this.#isStopping = true;
    return this.#terminate(graceMs);
  }

  /** The hook and the signal share the grace period. */
  async #terminate(graceMs: number): Promise<void> {
    const { container } = this;
    if (container === undefined || this.state.running === undefined) return;
    const signal = (name: NodeJS.Signals) => container.end(name).catch(() => container.ended());
    const timer = setTimeout(() => void signal('SIGKILL'), graceMs);
    const hook = this.spec.lifecycle?.preStop;
    if (hook?.exec?.command && graceMs > 0) await container.execute(hook.exec.command);
    if (hook?.sleep) await Promise.race([sleep(hook.sleep.seconds * 1_000), container.ended()]);
    await signal('SIGTERM');
    clearTimeout(timer);
  }

  #enter(state: ContainerState): undefined {
    if (JSON.stringify(state) === JSON.stringify(this.state)) return;
    this.state = state;
    this.isStarted = false;
    this.isReady = false;
    this.#ports.onChange();
  }

  async #probe(isRunning: () => boolean): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.spec;
    const { graceMs, onChange } = this.#ports;
    const restartUnless = (isAlive: boolean) => {
      if (!isAlive && !this.#isStopping) void this.#terminate(graceMs);
    };
    const setStarted = (isStarted: boolean) => {
      this.isStarted = isStarted;
      restartUnless(isStarted);
    };
    const setReady = (isReady: boolean) => {
      if (isReady === this.isReady) return;
      this.isReady = isReady;
      onChange();
    };
    await this.#repeat(startupProbe, () => isRunning() && !this.isStarted, setStarted);
    if (!isRunning()) return;
    onChange();
    void this.#repeat(livenessProbe, isRunning, restartUnless);
    void this.#repeat(readinessProbe, isRunning, setReady);
  }

  /** Reports each success, and each failure from the threshold on. The API server has filled in the defaults. */
  async #repeat(probe: Probe | undefined, goesOn: () => boolean, report: (isGood: boolean) => void): Promise<void> {
    if (probe === undefined) return report(true);
    await sleep((probe.initialDelaySeconds ?? 0) * 1_000);
    for (let failures = 0; goesOn(); ) {
      const period = sleep(Number(probe.periodSeconds) * 1_000);
      failures = (await this.#passes(probe)) ? 0 : failures + 1;
      if (goesOn() && (failures === 0 || failures >= Number(probe.failureThreshold))) report(failures === 0);
      if (goesOn()) await period;
    }
  }

  async #passes({ httpGet, exec, timeoutSeconds }: Probe): Promise<boolean> {
    if (exec?.command) return (await this.container?.execute(exec.command))?.code === 0;
    if (httpGet === undefined) return false;
    const port = this.spec.ports?.find(({ name }) => name === httpGet.port)?.containerPort ?? httpGet.port;
    const signal = AbortSignal.timeout(Number(timeoutSeconds) * 1_000);
    const target = { host: this.#ports.address, port, path: httpGet.path };
    return new Promise((resolve) => {
      (httpGet.scheme === 'HTTPS' ? https : http)
        .get({ ...target, signal, agent: false, rejectUnauthorized: false }, (response) => {
          resolve(Number(response.resume().statusCode) < 400);
        })
        .on('error', () => resolve(false));
    });
  }
}
