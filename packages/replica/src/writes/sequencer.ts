import { Threshold } from '@holdfast/base';
import { decodeBatchHeader, firstOperationCode, operationCodes, problemOf } from '@holdfast/protocol';
import type { Message } from '@holdfast/raft';
import type { Environment } from '../environment.ts';
import { ExecutionRound, type RoundPorts } from './execution-round.ts';
import type { ProposeOutcome } from './proposals.ts';

/** Further proposals are dropped. Their proposers send them again. */
const heldBytesMax = new Threshold('replica.heldBytesMax', 64 * 1_048_576, [256, 4_096]);

export interface SequencerPorts extends RoundPorts, Pick<Environment, 'report'> {
  readonly isReady: () => boolean;
  /** See `MemoryPressure`. */
  readonly queueScale?: number;
}

/** Batches in order of arrival, by origin and number, so that a resent one is held once. */
type Held = Map<string, Uint8Array>;

/**
 * On the leader, replaces `execute` requests by their effects. While a request waits, all proposals are held until the log
 * is applied to its end. The requests are then executed and appended first, so the state that they read is exactly the
 * state to which their effects apply. A request stays held until then, so no proposal can overtake its effects. Without
 * such requests, proposals pass straight through.
 */
export class Sequencer {
  readonly #ports: SequencerPorts;
  readonly #requests: Held = new Map();
  readonly #others: Held = new Map();
  #heldBytes = 0;
  #isExecuting = false;

  constructor(ports: SequencerPorts) {
    this.#ports = ports;
  }

  /** Takes a batch of this node. One that is held may be lost, like one that is forwarded. */
  propose(payload: Uint8Array): ProposeOutcome {
    if (!this.#mustHold(payload)) return this.#ports.driver.propose(payload);
    this.#hold(payload);
    return 'forwarded';
  }

  /** Takes a follower's proposal; false if it should go to Raft directly. */
  holdsForwarded({ entries }: Message): boolean {
    const batches = entries.filter(({ type, data }) => type === 'EntryNormal' && data.length > 0);
    if (!batches.some(({ data }) => this.#mustHold(data))) return false;
    for (const { data } of batches) this.#hold(data);
    return true;
  }

  /** Called at the end of each turn. */
  flush(): void {
    if (this.#heldBytes === 0 || this.#isExecuting) return;
    const { raft, machine, isReady, onFatal } = this.#ports;
    if (!raft.isLeader) {
      // Their proposers send them to the next leader.
      this.#requests.clear();
      this.#others.clear();
      this.#heldBytes = 0;
    } else if (this.#requests.size === 0) this.#appendOthers();
    else if (machine().appliedIndex === raft.lastIndex && isReady()) this.#pauseOrRun().catch(onFatal);
  }

  async #pauseOrRun(): Promise<void> {
    const pause = this.#ports.driver.heartbeats.pauseFor(this.#heldBytes);
    if (pause === undefined) return this.#runRound();
    this.#isExecuting = true;
    await pause;
    this.#isExecuting = false;
    this.flush();
  }

  #mustHold(payload: Uint8Array): boolean {
    return this.#ports.raft.isLeader && (this.#heldBytes > 0 || isRequest(payload));
  }

  #hold(payload: Uint8Array): void {
    const { originNode, originIncarnation, batchNumber } = decodeBatchHeader(payload);
    const key = `${originNode}:${originIncarnation}:${batchNumber}`;
    const held = isRequest(payload) ? this.#requests : this.#others;
    if (held.has(key) || heldBytesMax.isExceededBy(this.#heldBytes / (this.#ports.queueScale ?? 1))) return;
    held.set(key, payload);
    this.#heldBytes += payload.length;
  }

  #release(held: Held, key: string): void {
    this.#heldBytes -= held.get(key)?.length ?? 0;
    held.delete(key);
    if (this.#heldBytes !== 0 && this.#requests.size + this.#others.size === 0) {
      throw new Error(`the sequencer is empty, but counts ${this.#heldBytes} bytes`);
    }
  }

  /** Synchronous, unless a request has to wait, as for a scan, or the effects are large. */
  async #runRound(): Promise<void> {
    const { raft, driver, report } = this.#ports;
    const { term } = raft;
    const round = new ExecutionRound(this.#ports);
    const entries = new Map<string, Uint8Array>();
    let sizeBytes = 0;
    this.#isExecuting = true;
    for (const [key, payload] of [...this.#requests]) {
      if (round.isOver) break;
      try {
        const steps = round.execute(payload);
        let step = steps.next();
        while (!step.done) step = steps.next(await step.value);
        entries.set(key, step.value);
        sizeBytes += step.value.length;
      } catch (error) {
        report('warn', `a batch of Redis commands was dropped: ${problemOf(error)}`);
        this.#release(this.#requests, key);
        // The overlay may hold some of its effects.
        break;
      }
    }
    const pause = driver.heartbeats.pauseFor(sizeBytes);
    if (pause !== undefined) await pause;
    this.#isExecuting = false;
    // Raft appends entries of its own, such as membership changes. The requests then wait for the next round.
    if (raft.term === term && raft.lastIndex === round.baseIndex) this.#appendEffects(entries, round);
    this.#appendOthers();
  }

  /** After the log has refused one entry, the rest are void. Their proposers send the requests again. */
  #appendEffects(entries: Held, { baseIndex, timeMs }: ExecutionRound): void {
    const { raft, driver } = this.#ports;
    for (const key of entries.keys()) this.#release(this.#requests, key);
    let index = baseIndex;
    for (const entry of entries.values()) {
      if (!driver.appendHeld(entry, timeMs)) return;
      index += 1;
      if (raft.lastIndex !== index) throw new Error(`effects for entry ${index} were appended at ${raft.lastIndex}`);
    }
  }

  #appendOthers(): void {
    const { driver, clusterClock } = this.#ports;
    for (const [key, payload] of this.#others) {
      if (!driver.appendHeld(payload, clusterClock.nowMs())) return;
      this.#release(this.#others, key);
    }
  }
}

/** A batch holds either only `execute` requests, or none. */
function isRequest(payload: Uint8Array): boolean {
  return firstOperationCode(payload) === operationCodes.execute;
}
