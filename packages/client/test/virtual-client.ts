import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { TestNetwork } from '../../node/test/test-network.ts';
import { Client, type ClientOptions } from '../src/index.ts';
import { type Environment, environmentOption } from '../src/runtime/environment.ts';
import { FakeNode, type Got, type Outcome } from './fake-node.ts';

/** A client of two fake nodes, on a network without latency and a manual clock. Its backoff has no jitter. */
export class VirtualClient {
  readonly clock = new ManualClock();
  readonly #network = new TestNetwork(new ManualClock());
  /** The outcomes of the next requests at either node. Later ones succeed. */
  readonly script: Outcome[] = [];
  readonly got: (Got & { readonly node: string; readonly atMs: number })[] = [];
  readonly a = this.#start('a');
  readonly b = this.#start('b');
  readonly options: ClientOptions;
  readonly client: Client;
  sleptMs = 1_000_000;

  constructor(options: object = {}) {
    const { clock } = this;
    const environment: Environment = {
      clock,
      steadyMs: () => clock.monotonicMs() + this.sleptMs,
      wallMs: () => clock.wallMs(),
      random: () => 1,
      randomBytes,
      soon: queueMicrotask,
    };
    const host = this.#network.host('client');
    this.options = { nodes: ['a:1', 'b:1'], host, timeoutMs: 80, ...{ [environmentOption]: environment }, ...options };
    this.client = new Client(this.options);
  }

  /** Each request as its node, the number of its client ID and its sequence number, such as `a 1:3`. */
  get trace(): string[] {
    const ids = [...new Set(this.got.map(({ hello }) => hello.clientId.join()))];
    return this.got.map(
      ({ node, hello, wire }) => `${node} ${ids.indexOf(hello.clientId.join()) + 1}:${wire.sequence}`,
    );
  }

  /** Lets time pass, and returns `ok`, `pending`, or the codes of the call's error and its cause. */
  async outcome(call: Promise<unknown>, withinMs = 80): Promise<string> {
    const ended = call.then(
      () => 'ok',
      (error) => (error.cause ? `${error.code} after ${error.cause.code}` : (error.code ?? error)),
    );
    await this.clock.pass(withinMs);
    return Promise.race([ended, 'pending']);
  }

  answer(index: number, outcome?: Exclude<Outcome, 'silence'>): void {
    this.a.answer(this.got.at(index) ?? assert.fail('no such request'), outcome);
  }

  #start(name: string): FakeNode {
    const node = new FakeNode(this.#network.host(name, `${name}:1`));
    const { decide } = node;
    node.extensions = { cancelFrames: true };
    node.decide = (got) => {
      this.got.push({ ...got, node: name, atMs: this.clock.monotonicMs() });
      return this.script.shift() ?? decide(got);
    };
    return node;
  }
}
