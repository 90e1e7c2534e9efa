import type { Operation, Output, Status } from '@holdfast/linearizability';
import { type Answers, type ClientCommand, decodeValue, encodeValue, storeCommand } from '@holdfast/protocol';
import { WorkloadClient } from '../workload/workload-client.ts';
import type { Caller, CallerPorts } from './caller.ts';

const BURST_MAX = 3;
/** Callers move to a new key after this many operations, because longer histories cost too much to check. */
const OPERATIONS_PER_KEY = 40;
const NANOSECONDS_PER_MS = 1_000_000;

interface Ending {
  readonly status: Status;
  readonly output?: Output;
}

/**
 * A native client whose history is checked for linearizability from its calls and replies alone. Only callers of this
 * class use its keys.
 */
export class RecordedCaller implements Caller {
  readonly #ports: CallerPorts;
  readonly #history: Operation[];
  readonly #client: WorkloadClient;

  /** @param history shared by all such callers */
  constructor(ports: CallerPorts, history: Operation[], number: number) {
    this.#ports = ports;
    this.#history = history;
    this.#client = new WorkloadClient(ports.world, ports.machines, number);
  }

  async burst(size: number): Promise<boolean> {
    const endings = await Promise.all(Array.from({ length: Math.min(size, BURST_MAX) }, () => this.#record()));
    return endings.some(({ status }) => status === 'ok');
  }

  /** Does nothing, because `#client` restarts its process by itself. */
  leave(): void {}

  async #record(): Promise<Ending> {
    const { world, inputs } = this.#ports;
    const nowNs = (): number => Math.round(world.scheduler.nowMs * NANOSECONDS_PER_MS);
    const key = `history/${Math.floor(this.#history.length / OPERATIONS_PER_KEY)}`;
    const op = inputs.random.pick(['get', 'get', 'store', 'store', 'create', 'delete'] as const);
    const value = inputs.serial();
    const callNs = nowNs();
    const store = storeCommand(key, encodeValue(value), { ifAbsent: op === 'create' });
    const ending = await (op === 'get'
      ? this.#read(key)
      : this.#write(op === 'delete' ? { type: op, ids: [key] } : store));
    const call = { client: this.#client.number, node: '', key, callNs, returnNs: nowNs(), ...ending };
    this.#history.push(op === 'get' || op === 'delete' ? { op, ...call } : { op, value, ...call });
    return ending;
  }

  async #read(key: string): Promise<Ending> {
    const session = await this.#client.get(key);
    if (session === 'fail') return { status: 'fail' };
    const found = session && { value: String(decodeValue(session.data)), rev: session.metadata.revision };
    return { status: 'ok', output: { ok: found !== undefined, ...found } };
  }

  async #write(command: ClientCommand): Promise<Ending> {
    const submitted = await this.#client.submit(command);
    if (typeof submitted === 'string') return { status: submitted };
    if (!submitted.ok)
      return submitted.failure.code === 'CONFLICT' ? { status: 'ok', output: { ok: false } } : { status: 'fail' };
    const { deleted, revision } = submitted.answer as Answers['delete'] & Answers['store'];
    return { status: 'ok', output: { ok: true, ...(command.type === 'delete' ? { deleted } : { rev: revision }) } };
  }
}
