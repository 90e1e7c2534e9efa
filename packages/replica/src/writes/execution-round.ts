import { Threshold } from '@holdfast/base';
import {
  type Answers,
  type BatchCommand,
  decodeBatch,
  decodeCommandBody,
  type Effects,
  type ExecuteCommand,
  type Executor,
  encodeBatch,
  encodeCommandBody,
  isRequestError,
  limits,
  operationCodes,
  refuseAmbiguousId,
} from '@holdfast/protocol';
import { isLive, type Overlay, type SessionMachine } from '@holdfast/sessions';
import type { Core } from '../core.ts';
import { MachineView } from '../reads/machine-view.ts';
import type { Clock } from '../time/clock.ts';
import type { ReadCounter } from '../upkeep/read-counter.ts';

/** A round starts no further batch after this long, or with this many bytes of effects. */
const roundMs = new Threshold('replica.roundMs', 50, [0, 5]);
const roundBytes = new Threshold('replica.roundBytes', 4 * 1_048_576, [64, 2_048]);
/** A command's head and identity, and the body of a deferral. */
const COMMAND_OVERHEAD_BYTES = 96;
const LIST_PAGE = 5_000;
/** The first state machine version whose effects name their log index. */
const effectsIndexSince = 4;

/** Effects that match no revision: the proposer sends its request again. */
const deferral = encodeCommandBody({
  type: 'effects',
  revision: Number.MAX_SAFE_INTEGER,
  operations: [],
  causes: [],
  output: new Uint8Array(0),
});

export interface RoundPorts extends Core {
  readonly clock: Clock;
  readonly executor: Executor;
  readonly accesses: () => ReadCounter;
  readonly isFull: () => boolean;
}

/**
 * Executes requests one after the other, at one log time, each on top of the effects of those before it. Its batches must
 * directly follow `baseIndex` in the log, in order.
 */
export class ExecutionRound {
  readonly baseIndex: number;
  readonly timeMs: number;
  readonly #ports: RoundPorts;
  readonly #machine: SessionMachine;
  readonly #overlay: Overlay;
  readonly #view: MachineView;
  readonly #startedAtMs: number;
  #batches = 0;
  #sizeBytes = 0;
  /** The time of the slowest request, and the end of the last one. */
  #longestMs = 0;
  #executedAtMs: number;
  /** The last request's effects. The overlay needs them only if another request follows. */
  #pending: Effects['operations'] = [];

  constructor(ports: RoundPorts) {
    const { raft, clock, clusterClock } = ports;
    this.#ports = ports;
    this.#machine = ports.machine();
    this.timeMs = Math.max(clusterClock.nowMs(), this.#machine.logTimeMs);
    this.baseIndex = this.#machine.appliedIndex;
    this.#startedAtMs = clock.monotonicMs();
    this.#executedAtMs = this.#startedAtMs;
    this.#overlay = this.#machine.overlay(this.timeMs);
    this.#view = new MachineView(this.#machine, ports.accesses(), this.timeMs, this.#overlay);
    this.#view.leader = {
      isFull: ports.isFull(),
      refuseId: (id) => refuseAmbiguousId(this.#machine.version, id),
      refuseQuota: (operations) => this.#overlay.quotaRefusal(operations),
      listIds: (prefix) => this.#listIds(prefix),
      requestStall: () => ports.driver.stalls.request(),
      replicasAt: (index) =>
        [...raft.status().progress].filter(([id, { match }]) => id !== raft.id && match >= index).length,
    };
  }

  get isOver(): boolean {
    return this.#hasUsed(this.#ports.clock.monotonicMs() - this.#startedAtMs);
  }

  /** A deferred request loses its place, so one slow request does not cause the rest of its batch to be deferred. */
  get #mustDefer(): boolean {
    return this.#hasUsed(this.#executedAtMs - this.#startedAtMs - this.#longestMs);
  }

  #hasUsed(elapsedMs: number): boolean {
    return this.#sizeBytes > 0 && (roundBytes.isReachedBy(this.#sizeBytes) || roundMs.isReachedBy(elapsedMs));
  }

  /** Returns the same batch with effects in place of its requests. Yields whatever it has to wait for. */
  *execute(payload: Uint8Array): Generator<Promise<Effects>, Uint8Array, Effects> {
    const { header, commands } = decodeBatch(payload);
    this.#batches += 1;
    const position = this.#machine.version >= effectsIndexSince && { index: this.baseIndex + this.#batches };
    const replaced: BatchCommand[] = [];
    let freeBytes = limits.entryBytesMax - (commands.length + 1) * COMMAND_OVERHEAD_BYTES;
    for (const { identity, body: request } of commands) {
      let body = deferral;
      // The state machine answers a duplicate from its table, whatever the body.
      if (!this.#mustDefer && identity !== undefined && this.#machine.replyTo(identity) === undefined) {
        const { input } = decodeCommandBody(operationCodes.execute, request) as ExecuteCommand;
        this.#applyPending();
        const result = this.#ports.executor(input, this.#view);
        const effects = result instanceof Promise ? yield result : result;
        const encoded = encodeCommandBody({
          type: 'effects',
          revision: this.#overlay.revision,
          ...effects,
          ...position,
        });
        const nowMs = this.#ports.clock.monotonicMs();
        this.#longestMs = Math.max(this.#longestMs, nowMs - this.#executedAtMs);
        this.#executedAtMs = nowMs;
        this.#sizeBytes += encoded.length;
        if (encoded.length <= freeBytes) {
          this.#pending = effects.operations;
          freeBytes -= encoded.length;
          body = encoded;
        }
      }
      replaced.push({ identity, operationCode: operationCodes.effects, body });
    }
    return encodeBatch(header, replaced, this.#machine.version);
  }

  #applyPending(): void {
    try {
      this.#overlay.apply(this.#pending);
    } catch (error) {
      // Nothing has changed, and the state machine will refuse these effects for the same reason.
      if (!isRequestError(error) || !['VALIDATION', 'TOO_LARGE', 'QUOTA_EXCEEDED'].includes(error.code)) throw error;
    }
    this.#pending = [];
  }

  async *#listIds(prefix: string): AsyncGenerator<readonly string[]> {
    const { changed } = this.#overlay;
    yield [...changed].flatMap(([id, record]) =>
      record !== undefined && isLive(record, this.timeMs) && id.startsWith(prefix) ? [id] : [],
    );
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await this.#machine.list(
        { filter: { prefix }, limit: LIST_PAGE, cursor },
        this.timeMs,
      );
      yield page.items.map(({ id }) => id).filter((id) => !changed.has(id));
      cursor = page.cursor;
    } while (cursor !== null);
  }
}
