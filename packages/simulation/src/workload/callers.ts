import { isDeepStrictEqual } from 'node:util';
import {
  type Answers,
  decodeValue,
  encodeValue,
  type Failure,
  isPermanent,
  storeCommand,
  type TxnAnswer,
  type TxnWrite,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { BoundaryInputs } from '../inputs/boundary-inputs.ts';
import { Violation } from '../invariants/violation.ts';
import { withRequester } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { Client } from './client.ts';
import { ExactCounter } from './exact-counter.ts';
import { chooseMachine, outcomeOf } from './native-client.ts';
import type { Scenario } from './scenario.ts';

const CONCURRENT_CALLERS = 4;
const PAUSE_MS_MAX = 300;
const ATTEMPTS_MAX = 5;
const TIMEOUT_MS = 1_500;
const OPERATIONS = [1, 1, 2, 3, 10, 32];
/** Callers with request IDs never acknowledge a reply, so the cluster keeps all of these. */
const FINAL_REQUESTS = 60;
const FINAL_OPERATIONS = 10;
const TAKE_BYTES_MAX = 200_000;

interface Caller {
  /** A request ID without its sequence number. */
  readonly prefix: string;
  readonly counter: ExactCounter;
  readonly answered: { readonly request: CallerRequest; readonly answer: TxnAnswer }[];
  sequence: number;
}

interface CallerRequest {
  readonly requestId: string;
  readonly thenDo: readonly TxnWrite[];
}

/**
 * Short-lived clients that leave without acknowledging their replies: native clients that take a large session, and
 * callers that choose their own request IDs and repeat old requests, as over HTTP.
 */
export class Callers implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #inputs: BoundaryInputs;
  readonly #counters: ExactCounter[] = [];
  #visits = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#inputs = new BoundaryInputs(random);
  }

  async run(): Promise<void> {
    const comeAndGo = async (): Promise<void> => {
      while (!this.#isOver) {
        await this.#world.scheduler.sleep(this.#random.between(0, PAUSE_MS_MAX));
        await (this.#random.chance(0.6) ? this.#storeAndTake() : this.#visit());
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_CALLERS }, comeAndGo));
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const caller = this.#newCaller();
    for (let left = FINAL_REQUESTS; left > 0; left -= 1) {
      const failure = caller === undefined ? { code: 'DOWN' } : await this.#increment(caller, FINAL_OPERATIONS);
      if (failure === undefined) continue;
      throw new Violation('a new client can write', `request ${caller?.sequence} fails: ${JSON.stringify(failure)}`);
    }
    const client = new Client(this.#world, this.#machines, 200);
    for (const counter of this.#counters) {
      const session = await client.getUntilAnswered(counter.id);
      counter.audit(session === undefined ? 0 : (decodeValue(session.data) as { count: number }).count);
    }
  }

  async #storeAndTake(): Promise<void> {
    const client = new Client(this.#world, this.#machines, 200);
    const id = `visitor/${this.#visits++}`;
    const data = encodeValue(this.#inputs.bytes(Math.min(this.#world.profile.inputBytesMax, TAKE_BYTES_MAX)));
    const stored = await client.submit(storeCommand(id, data, {}));
    const taken = typeof stored === 'string' ? stored : await client.submit({ type: 'take', id });
    client.close();
    if (typeof taken === 'string') return;
    if (taken.ok && Buffer.compare((taken.answer as Answers['take']).data, data) === 0) return;
    throw new Violation('commands once', `the only take of ${id} returns ${taken.ok ? 'other data' : 'nothing'}`);
  }

  async #visit(): Promise<void> {
    const random = this.#random;
    const caller = this.#newCaller();
    if (caller === undefined) return;
    for (let left = random.pick([1, 3, 12]); left > 0 && !this.#isOver; left -= 1) {
      const machine = chooseMachine(this.#machines, random);
      const increment = () => this.#increment(caller, random.pick(OPERATIONS), machine);
      const failures = await Promise.all(Array.from({ length: random.pick([1, 1, 3]) }, increment));
      if (failures.some((failure) => failure !== undefined)) return;
      if (random.chance(0.3)) await this.#repeatOldRequest(caller);
    }
  }

  #newCaller(): Caller | undefined {
    const node = this.#machines.find(({ node }) => node !== undefined)?.node;
    if (node === undefined) return undefined;
    const clientId = Buffer.from(this.#world.random.clients.bytes(16)).toString('hex');
    const counter = new ExactCounter(`caller/${this.#visits++}`);
    this.#counters.push(counter);
    this.#world.counts.clients += 1;
    return { prefix: `${clientId}:${node.replica.clusterClock.nowMs()}`, counter, answered: [], sequence: 0 };
  }

  /** Resolves to the last failure, if no attempt succeeded. */
  async #increment(caller: Caller, operations: number, first?: Machine): Promise<Failure | undefined> {
    const { counter } = caller;
    caller.sequence += 1;
    const write: TxnWrite = { type: 'increment', id: counter.id, field: 'count', create: true };
    const request = { requestId: `${caller.prefix}:${caller.sequence}`, thenDo: Array(operations).fill(write) };
    let failure: Failure | undefined;
    await counter.increment(operations, async () => {
      const answer = await this.#send(request, first);
      if ('code' in answer) {
        failure = answer;
        return 'info';
      }
      caller.answered.push({ request, answer });
      const last = answer.results.at(-1);
      return last?.operation === 'increment' ? last.answer.value : Number.NaN;
    });
    return failure;
  }

  /** The reply may have been dropped. If the request is applied again, the counter shows it. */
  async #repeatOldRequest({ answered }: Caller): Promise<void> {
    const { request, answer } = this.#random.pick(answered);
    const again = await this.#send(request);
    this.#world.counts.repeatedRequests += 1;
    if ('code' in again || isDeepStrictEqual(again, answer)) return;
    throw new Violation(
      'commands once',
      `${request.requestId} returned ${JSON.stringify(answer)}, and then ${JSON.stringify(again)}`,
    );
  }

  async #send({ requestId, thenDo }: CallerRequest, first?: Machine): Promise<TxnAnswer | Failure> {
    this.#world.counts.operations += 1;
    for (let attempt = 1; ; attempt += 1) {
      const machine = (attempt === 1 ? first : undefined) ?? chooseMachine(this.#machines, this.#random);
      const outcome = await outcomeOf(
        withRequester(machine, (requester) => requester.txn({ thenDo }, { requestId, timeoutMs: TIMEOUT_MS })),
      );
      if (outcome.ok) return outcome.answer;
      if (attempt === ATTEMPTS_MAX || isPermanent(outcome.failure)) return outcome.failure;
    }
  }
}
