import { Client as NativeClient } from '@holdfast/client';
import { type Environment, environmentOption } from '@holdfast/client/internal';
import { type Answers, type Failure, isRequestError, type Request, timeouts, totalWaitMs } from '@holdfast/protocol';
import { electionTimeoutMs } from '@holdfast/replica';
import { type Host, TransportError } from '@holdfast/transport';
import { Incarnation } from '../cluster/incarnation.ts';
import type { Machine } from '../cluster/machine.ts';
import { WALL_START_MS } from '../cluster/machine-clock.ts';
import { rootSecret } from '../cluster/platform.ts';
import { Violation } from '../invariants/violation.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

const endOfTurn = Promise.resolve();

export type Outcome<Answer = object> =
  | { readonly ok: true; readonly answer: Answer }
  | { readonly ok: false; readonly failure: Failure; readonly cause?: Failure };

export function chooseMachine(machines: readonly Machine[], random: Random): Machine {
  const running = machines.filter(({ node }) => node !== undefined);
  return random.pick(running.length > 0 && random.chance(0.95) ? running : machines);
}

/** Rejects only if the call fails with something other than a `RequestError`. */
export function outcomeOf<Answer>(call: Promise<Answer>): Promise<Outcome<Answer>> {
  return call.then(
    (result) => ({ ok: true, answer: result }),
    (error: unknown) => {
      if (!isRequestError(error)) throw error;
      return { ok: false, failure: error.failure, ...(isRequestError(error.cause) && { cause: error.cause.failure }) };
    },
  );
}

/** A process that runs the product's native client, in virtual time and on the simulated network. */
export class ClientProcess {
  /** The address of the client's latest connection. */
  address = '';
  readonly client: NativeClient;
  readonly #world: World;
  readonly #incarnation: Incarnation;
  readonly #host: Host;
  #openCalls = 0;
  /** The node that the client was using when its last successful call ended. */
  #node: string | undefined;

  /** @param isPinned simulates a firewall that blocks all members but the client's first */
  constructor(
    world: World,
    machines: readonly Machine[],
    token: Uint8Array | string = rootSecret,
    inFlightMax = 1_024,
    isPinned = machines.length === 1,
  ) {
    const { scheduler, counts } = world;
    const random = world.random.clients;
    const first = chooseMachine(machines, random);
    const nodes = [first, ...machines.filter((other) => other !== first)].map(({ hostAddress }) => hostAddress);
    this.#incarnation = new Incarnation(scheduler);
    const host = world.clientHost('client', this.#incarnation);
    const dial: Host['dial'] = async (address, protocol, options) => {
      if (isPinned && address !== first.hostAddress) {
        throw new TransportError({ code: 'UNREACHABLE', address, problem: 'connection refused' });
      }
      const channel = await host.dial(address, protocol, options);
      if (this.address !== '') counts.clientReconnections += 1;
      this.address = address;
      return channel;
    };
    const environment: Environment = {
      clock: { monotonicMs: () => scheduler.nowMs, after: (delayMs, run) => scheduler.after(delayMs, run) },
      steadyMs: () => scheduler.nowMs,
      wallMs: () => WALL_START_MS + scheduler.nowMs,
      random: random.next,
      randomBytes: random.bytes,
      soon: (run) => void endOfTurn.then(run),
    };
    const leaderWrites = !isPinned && random.chance(0.3);
    const options = { nodes, token, leaderWrites, host: { dial } as Host, [environmentOption]: environment };
    this.#world = world;
    this.#host = host;
    this.client = new NativeClient({ ...options, inFlightMax, spread: machines.length > 1 && random.chance(0.3) });
    counts.clients += 1;
  }

  get isIdle(): boolean {
    return this.#openCalls === 0;
  }

  /** @throws {Violation} if the call outlasts its timeout */
  async call<R extends Request>(
    request: R,
    timeoutMs?: number,
    requestId?: string,
    reason?: string,
  ): Promise<Outcome<Answers[R['type']]>> {
    const { scheduler, profile } = this.#world;
    const deadlineMs =
      scheduler.nowMs + (timeoutMs ?? totalWaitMs(timeouts.requestMs, electionTimeoutMs(profile.tickMs)));
    this.#openCalls += 1;
    const options = { ...(timeoutMs !== undefined && { timeoutMs }), ...(requestId && { requestId }), reason };
    const outcome = await outcomeOf(this.client.execute(request, options));
    this.#openCalls -= 1;
    if (outcome.ok) this.#countMove();
    if (!this.#incarnation.isAlive && this.isIdle) this.close();
    // Skip this check if CPU stalls are injected. All processes share one virtual CPU, so stalls delay the client too.
    if (profile.stallMsMax === 0 && scheduler.nowMs > deadlineMs + 1) {
      throw new Violation('calls end in time', `${request.type} ends ${scheduler.nowMs - deadlineMs} ms late`);
    }
    return outcome as Outcome<Answers[R['type']]>;
  }

  #countMove(): void {
    const [node] = this.client.knownNodes;
    if (node !== (this.#node ?? node)) this.#world.counts.clientMoves += 1;
    this.#node = node;
  }

  /**
   * Cuts the process off the network. Pending calls still time out, so their callers learn which requests may have been
   * sent.
   */
  crash(): void {
    this.#incarnation.end();
    this.#world.network.leave(this.#incarnation, true);
    if (this.isIdle) this.close();
  }

  close(): void {
    void this.client.close().then(() => this.#host.close());
  }
}
