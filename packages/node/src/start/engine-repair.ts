import type { Logger } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import { StorageError } from '@holdfast/storage';
import { EmbeddedClients } from '../clients/embedded-client.ts';
import type { NodeLife, ServingNode } from '../running-node.ts';

/** A disk that damages the engine more often than this in the span is not to be trusted with it. */
const REPAIRS_MAX = 3;
const REPAIRS_SPAN_MS = 600_000;
/** How often a node whose disk is full looks whether it can start again. */
const ROOM_RETRY_MS = 2_000;

/** Gives up when the signal aborts. */
type Start = (signal: AbortSignal | undefined) => Promise<NodeLife>;

interface RepairOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Gives up the first start. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A node that stops when its engine is damaged, and starts again by itself: a start builds the engine anew, from
 * snapshot and log or by the state of another member. When its engine ran out of room it starts again, too, as soon as
 * it can: what the engine lacks is in the log. The log, and so its votes and what it acknowledged, are not touched. Any
 * other failure ends it.
 * @throws what the first start throws, unless it is damage
 */
export async function startRepairing(start: Start, options: RepairOptions): Promise<ServingNode> {
  const repairs = new EngineRepairs(start, options);
  const stopping = new AbortController();
  let current: NodeLife | undefined = await repairs.start(options.signal);
  const { entrance: _, ...first } = current;
  const clients = new EmbeddedClients(first.clusterId, () => current?.entrance);
  let repair = Promise.resolve();
  let fail: (error: Error) => void;
  const failed = new Promise<Error>((resolve) => {
    fail = resolve;
  });
  watch(current);

  async function stopCurrent(): Promise<void> {
    const life = current;
    current = undefined;
    await life?.stop();
  }

  function watch(life: NodeLife): void {
    current = life;
    void life.failed.then((error) => {
      if (!stopping.signal.aborted && repairs.begins(error)) repair = startAgain(error);
      else fail(error);
    });
  }

  async function startAgain(failure: Error): Promise<void> {
    const { signal } = stopping;
    try {
      await stopCurrent();
      if (!signal.aborted) watch(await repairs.startAgain(failure, signal));
    } catch (error) {
      // A start that `stop` has aborted is no failure.
      if (!signal.aborted) fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  return {
    ...first,
    failed,
    client: (settings = {}) => clients.open(settings),
    async stop() {
      stopping.abort();
      await clients.close();
      await repair;
      await stopCurrent();
    },
  };
}

/** Starts a node, and starts it again. */
class EngineRepairs {
  readonly #start: Start;
  readonly #clock: Clock;
  readonly #log: Logger;
  #beganAtMs: number[] = [];

  constructor(start: Start, { clock, log }: RepairOptions) {
    this.#start = start;
    this.#clock = clock;
    this.#log = log;
  }

  /** Starts again if the start itself finds damage. */
  async start(signal: AbortSignal | undefined): Promise<NodeLife> {
    for (;;) {
      try {
        return await this.#start(signal);
      } catch (error) {
        if (!(error instanceof Error) || isFull(error) || !this.begins(error)) throw error;
      }
    }
  }

  /** After a failure with which another life begins. While there is no room it waits. */
  async startAgain(failure: Error, signal: AbortSignal): Promise<NodeLife> {
    for (let why: unknown = failure; ; ) {
      if (isFull(why)) await pause(this.#clock, ROOM_RETRY_MS, signal);
      try {
        return await this.start(signal);
      } catch (error) {
        if (!isFull(error)) throw error;
        why = error;
      }
    }
  }

  /** Whether this failure is one that another start can get over, and may be tried. */
  begins(failure: Error): boolean {
    if (isFull(failure)) {
      this.#log(
        'error',
        'the storage engine is out of disk space; the node will restart automatically when space is available',
        {
          problem: failure.message,
        },
      );
      return true;
    }
    if (!isEngineDamage(failure)) return false;
    const nowMs = this.#clock.monotonicMs();
    this.#beganAtMs = this.#beganAtMs.filter((atMs) => nowMs - atMs < REPAIRS_SPAN_MS);
    if (this.#beganAtMs.length >= REPAIRS_MAX) return false;
    this.#beganAtMs.push(nowMs);
    const problem = failure.message;
    this.#log('error', 'the storage engine is damaged; restarting the node to rebuild it', { problem });
    return true;
  }
}

/** Nothing is wrong but that the disk, or a quota, is full. */
function isFull(error: unknown): boolean {
  return error instanceof RequestError && error.code === 'NO_SPACE';
}

/** Also under the code that users know. */
export function isEngineDamage(error: Error | undefined): boolean {
  if (error instanceof StorageError) return error.code === 'ENGINE_DAMAGED';
  return error?.cause instanceof StorageError && error.cause.code === 'ENGINE_DAMAGED';
}
