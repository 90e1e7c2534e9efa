import { once } from 'node:events';
import { createServer } from 'node:http';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { seconds } from '../stress-tests/output.ts';
import { Application } from './application.ts';
import { Counter } from './counter.ts';
import type { Deployment } from './deployment.ts';
import { isProxied, type Route } from './recipes.ts';
import { SessionEvents } from './session-events.ts';
import { balanced, CookieJar, type Site } from './site.ts';
import { lifetimeS, type Stack } from './stacks.ts';
import { Findings, Visitor } from './visitor.ts';

const visitorsEach = 2;
const contendersEach = 3;
export const heldMs = 100;
const longHoldShare = 0.2;

/** One application on one route, with its users. */
export class Cell {
  readonly name: string;
  readonly stack: Stack;
  readonly route: Route;
  /** Of the current event. */
  findings = new Findings();
  /** One for each proxy. */
  applications: readonly Application[] = [];
  /** Some requests hold the lock this long. */
  longHoldMs = heldMs;
  #holders = 0;
  /** The lock is held until a second request gets it. */
  #isPinned = false;
  /** They stay when the applications are replaced. */
  readonly #ports: number[] = [];

  constructor(name: string, stack: Stack, route: Route) {
    this.name = name;
    this.stack = stack;
    this.route = route;
  }

  /** A random instance. */
  get application(): Application {
    return this.applications[Math.floor(Math.random() * this.applications.length)] as Application;
  }

  get site(): Site {
    return balanced(this.applications.map(({ site }) => site));
  }

  /** On the other routes, libraries resend a command after a reconnect, and so can increment twice. */
  get hasCounter(): boolean {
    return isProxied(this.route) && this.stack.hasCounter === true;
  }

  /** On the other routes, Spring misses the events that occur while it reconnects. */
  get hasEvents(): boolean {
    return isProxied(this.route) && this.stack.hasEvents === true;
  }

  /** The most requests that its users have in progress. */
  get concurrency(): number {
    return visitorsEach + (this.stack.hasLock ? contendersEach : 0) + Number(this.hasCounter) + Number(this.hasEvents);
  }

  get summary(): string {
    const { faults, failures, served, logouts, events, slowestMs } = this.findings;
    const counted = [...new Set(faults)].map((fault) => `${fault} ×${faults.filter((one) => one === fault).length}`);
    const requests = `${served} served, ${logouts} logouts, ${this.hasEvents ? `${events} events, ` : ''}${failures.length} failed, slowest ${seconds(slowestMs)}`;
    return `${this.name}, ${this.route}: ${counted.join(', ').toUpperCase() || 'ok'}; ${requests} ${failures[0]?.split('\n')[0] ?? ''}`;
  }

  /** Starts the application, or replaces one that has stopped serving. */
  async start(deployment: Deployment): Promise<void> {
    await this.stop();
    while (this.#ports.length < deployment.frontHosts.length) this.#ports.push(await freePort());
    const port = await freePort();
    const held = createServer((_, response) => void this.#hold().then(() => response.end()));
    await once(held.listen(port, '127.0.0.1').unref(), 'listening');
    const heldUrl = `http://127.0.0.1:${port}`;
    this.applications = await Application.startAll(this.stack, this.route, deployment, this.#ports, heldUrl);
  }

  async stop(): Promise<void> {
    await Promise.all(this.applications.map((application) => application.kill()));
  }

  async logIn(): Promise<Visitor> {
    const visitor = new Visitor(this.site, this.findings, lifetimeS * 1_000);
    await visitor.logIn();
    return visitor;
  }

  newCounter(): Counter {
    const path = `/count/${crypto.randomUUID()}`;
    const increment = () => new CookieJar().fetch(this.application.origin + path);
    return new Counter(async () => Number.parseInt((await increment()).body, 10), this.findings);
  }

  /** Logs in `factor` times the usual users. The function that it returns has them browse until the signal. */
  async prepare(factor = 1): Promise<(signal: AbortSignal, pauseMs: number) => Promise<void>> {
    this.findings = new Findings();
    const visitors = await Promise.all(Array.from({ length: factor * visitorsEach }, () => this.logIn()));
    const request = await this.#lockRequest();
    const lock = () => this.findings.attempt(request);
    const [counter, events] = [this.newCounter(), new SessionEvents(this.application, this.findings)];
    return async (signal, pauseMs) => {
      const repeat = async (action: () => Promise<unknown>): Promise<void> => {
        for (; !signal.aborted; await sleep(pauseMs * Math.random())) await action();
      };
      const contenders = Array.from({ length: this.stack.hasLock ? contendersEach : 0 }, async () => {
        await repeat(lock);
        // A holder that lost its connection keeps the lock until it expires.
        if (!(await lock()) && !(await lock())) throw new Error('lock stays taken');
      });
      const work = [...contenders, ...visitors.map((visitor) => visitor.visit(signal, pauseMs))];
      if (this.hasCounter) work.push(repeat(() => counter.count()));
      if (this.hasEvents) work.push(repeat(() => events.cause()).then(() => events.check()));
      await Promise.all(work.map((one) => one.catch((error: Error) => this.findings.faults.push(error.message))));
    };
  }

  /** Resolves when a request holds the lock. The function that it returns takes the lock with another one. */
  async holdLock(): Promise<() => Promise<unknown>> {
    const request = await this.#lockRequest();
    this.#isPinned = true;
    const holding = this.findings.repeat(request);
    await until('the lock is held', async () => this.#holders > 0, 60_000);
    return () => Promise.all([holding, this.findings.repeat(request)]);
  }

  async #lockRequest(): Promise<() => Promise<unknown>> {
    // PHP locks a session, so the contenders share one.
    const jar = new CookieJar();
    if (this.stack.hasLock) await this.findings.repeat(() => this.site.logIn(jar, 'contender'));
    return () => jar.fetch(`${this.application.origin}/lock`);
  }

  async #hold(): Promise<void> {
    this.#holders += 1;
    if (this.#holders > 1) this.findings.faults.push('lock held twice');
    this.#isPinned &&= this.#holders === 1;
    do await sleep(Math.random() < longHoldShare ? this.longHoldMs : heldMs);
    while (this.#isPinned);
    this.#holders -= 1;
  }
}
