import type { Logger } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import { StorageError } from '@holdfast/storage';
import { EmbeddedClients } from '../clients/embedded-client.ts';
import type { NodeIncarnation, ServingNode } from '../running-node.ts';

/** If the engine needs more repairs than this within `REPAIRS_SPAN_MS`, the disk is unreliable and the node fails. */
const REPAIRS_MAX = 3;
const REPAIRS_SPAN_MS = 600_000;
/** How often a node with a full disk tries to restart. */
const NO_SPACE_RETRY_MS = 2_000;

/** Starts the node once. Gives up when the signal aborts. */
type Start = (signal: AbortSignal | undefined) => Promise<NodeIncarnation>;

interface RepairOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Aborts the first start. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Starts a node that restarts in-process when its storage engine fails. A damaged engine is rebuilt from the snapshot
 * and log, or from another member's snapshot. If the engine ran out of disk space, the node restarts once there is
 * space, and replays the missing changes from the log. The log is untouched, so votes and acknowledgements survive. Any
 * other failure is fatal.
 * @throws the first start's error, unless it is repairable engine damage
 */
export async function startRepairing(start: Start, options: RepairOptions): Promise<ServingNode> {
  const repairs = new EngineRepairs(start, options);
  const stopping = new AbortController();
  let current: NodeIncarnation | undefined = await repairs.start(options.signal);
  const { endpoint: _, ...first } = current;
  const clients = new EmbeddedClients(first.clusterId, () => current?.endpoint);
  let repair = Promise.resolve();
  let fail: (error: Error) => void;
  const failed = new Promise<Error>((resolve) => {
    fail = resolve;
  });
  watch(current);

  async function stopCurrent(): Promise<void> {
    const incarnation = current;
    current = undefined;
    await incarnation?.stop();
  }

  function watch(incarnation: NodeIncarnation): void {
    current = incarnation;
    void incarnation.failed.then((error) => {
      if (!stopping.signal.aborted && repairs.allowsRestart(error)) repair = startAgain(error);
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

  /** Starts the node, and retries if the attempt finds a damaged storage engine. */
  async start(signal: AbortSignal | undefined): Promise<NodeIncarnation> {
    for (;;) {
      try {
        return await this.#start(signal);
      } catch (error) {
        if (!(error instanceof Error) || isFull(error) || !this.allowsRestart(error)) throw error;
      }
    }
  }

  /** Restarts after a recoverable failure. Waits while the disk is full. */
  async startAgain(failure: Error, signal: AbortSignal): Promise<NodeIncarnation> {
    for (let why: unknown = failure; ;) {
      if (isFull(why)) await pause(this.#clock, NO_SPACE_RETRY_MS, signal);
      try {
        return await this.start(signal);
      } catch (error) {
        if (!isFull(error)) throw error;
        why = error;
      }
    }
  }

  /** Allows and logs a restart for a full disk, or for engine damage. Only damage counts toward `REPAIRS_MAX`. */
  allowsRestart(failure: Error): boolean {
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

/** Whether a limit was reached: disk space, quota, file size or file descriptors. */
function isFull(error: unknown): boolean {
  return error instanceof RequestError && error.code === 'NO_SPACE';
}

/** Also recognizes engine damage that is wrapped in a user-facing error. */
export function isEngineDamage(error: Error | undefined): boolean {
  if (error instanceof StorageError) return error.code === 'ENGINE_DAMAGED';
  return error?.cause instanceof StorageError && error.cause.code === 'ENGINE_DAMAGED';
}
