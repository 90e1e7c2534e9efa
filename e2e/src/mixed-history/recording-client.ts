import type { Operation, Output } from '../../../packages/linearizability/src/index.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { Increment } from './counting.ts';
import { countedField, type Endpoint, type KeyRequest, Unanswered } from './endpoint.ts';

const PAUSE_MS = 4;
/** The pause after a request without a response. More requests to a dead node add nothing to the history. */
const PAUSE_UNANSWERED_MS = 50;
const NANOSECONDS_PER_MS = 1_000_000;

/** Keys of one round. */
export interface Keys {
  /** Written and deleted by everybody. */
  readonly words: readonly string[];
  /** A number that clients of one kind count up, and all read. */
  readonly counters: Readonly<Record<Endpoint['countsIn'], string>>;
}

/** Sends requests one at a time through one endpoint, and records their times and responses. */
export class RecordingClient {
  readonly operations: Operation[] = [];
  readonly increments: Increment[] = [];
  readonly #number: number;
  readonly #endpoint: Endpoint;
  readonly #random: () => number;
  #written = 0;

  constructor(number: number, endpoint: Endpoint, random: () => number) {
    this.#number = number;
    this.#endpoint = endpoint;
    this.#random = random;
  }

  async work(keys: Keys, stop: AbortSignal, onlyReads: boolean): Promise<void> {
    while (!stop.aborted) {
      const request = this.#choose(keys);
      if (onlyReads && request.type !== 'read') continue;
      const hasResponse = await this.#execute(request);
      await sleep(hasResponse ? PAUSE_MS : PAUSE_UNANSWERED_MS);
    }
  }

  #choose({ words, counters }: Keys): KeyRequest {
    const choice = this.#random();
    const { countsIn } = this.#endpoint;
    if (choice < 0.1) return { type: 'increment', key: counters[countsIn] };
    if (choice < 0.15) return { type: 'read', key: counters.text };
    if (choice < 0.2) return { type: 'read', key: counters.field, field: countedField };
    const key = words[Math.floor(this.#random() * words.length)] ?? '';
    if (choice < 0.6) return { type: 'read', key };
    if (choice < 0.7) return { type: choice < 0.65 ? 'delete' : 'take', key };
    this.#written += 1;
    return { type: choice < 0.85 ? 'store' : 'create', key, value: `${this.#number}.${this.#written}` };
  }

  /** Returns false if there was no response. */
  async #execute(request: KeyRequest): Promise<boolean> {
    const callNs = nowNs();
    let status: Operation['status'] = 'ok';
    let output: Output | undefined;
    try {
      output = await this.#endpoint.execute(request);
    } catch (error) {
      if (!(error instanceof Unanswered)) throw error;
      status = error.status;
    }
    const { key } = request;
    const when = { client: this.#number, node: this.#endpoint.node, key, callNs, returnNs: nowNs(), status };
    const call = output === undefined ? when : { ...when, output };
    if (request.type === 'increment') this.#noteIncrement(when, output);
    else if ('value' in request) this.operations.push({ ...call, op: request.type, value: request.value });
    else this.operations.push({ ...call, op: request.type === 'read' ? 'get' : 'delete' });
    return status === 'ok';
  }

  #noteIncrement(when: Omit<Increment, 'value' | 'output'>, output: Output | undefined): void {
    if (output === undefined) this.increments.push({ ...when, value: undefined });
    else {
      const { value, ...rest } = output;
      this.increments.push({ ...when, value, output: rest });
    }
  }
}

function nowNs(): number {
  return Math.round(performance.now() * NANOSECONDS_PER_MS);
}
