import type { Logger } from '@holdfast/base';
import { type Answers, type KeyRotationState, problemOf, RequestError } from '@holdfast/protocol';
import {
  describeStorageFailure,
  type Engine,
  type Keyring,
  type Log,
  type MasterKey,
  type SnapshotFiles,
  StorageError,
} from '@holdfast/storage';
import type { Clock } from '../time/clock.ts';
import type { StateKeeper } from './state-keeper.ts';

/**
 * The first delay between checkpoints. They repeat with backoff, because a log file with an old key remains until all
 * its entries are applied and checkpointed.
 */
const RETRY_AFTER_MS = 500;
/**
 * Caps the backoff. The cap is high because retries can last as long as a loss of quorum, and each checkpoint may write
 * the whole state.
 */
const RETRY_AFTER_MS_MAX = 60_000;

export interface KeyRotationPorts {
  readonly name: string;
  readonly keyring?: Keyring | undefined;
  readonly readKeys?: (() => Promise<readonly MasterKey[]>) | undefined;
  readonly log: Log;
  readonly engine: Engine;
  readonly snapshotFiles: SnapshotFiles;
  readonly keeper: StateKeeper;
  readonly clock: Clock;
  readonly report: Logger;
}

/**
 * Re-encrypts this node's data with the newest key of its key file, while the node serves. The log starts a new file,
 * the state is re-encrypted in slices, and a checkpoint releases older log and snapshot files. The older keys are then
 * no longer needed. An interrupted rotation must be started again.
 */
export class KeyRotation {
  readonly #ports: KeyRotationPorts;
  #state: KeyRotationState | null = null;
  #running: Promise<void> | undefined;
  #isStopped = false;
  /** Ends the pause between two attempts. */
  #wake: () => void = () => {};

  constructor(ports: KeyRotationPorts) {
    this.#ports = ports;
  }

  /**
   * Reports the keys in use. With `rotate`, first starts a rotation, unless all data already uses the newest key.
   * @throws {RequestError} VALIDATION if `rotate` is set, but the node does not encrypt or its key file cannot be used
   */
  async report(rotate: boolean): Promise<Answers['keys']> {
    const { name, keyring } = this.#ports;
    if (rotate) await this.#begin();
    const keys = keyring === undefined ? null : { newest: keyring.newest.id, inUse: this.#inUse() };
    return { node: name, keys, rotation: this.#state };
  }

  /** Aborts a running rotation; a later one starts over. Resolves once the log, engine and files are no longer in use. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#wake();
    await this.#running;
  }

  async #begin(): Promise<void> {
    const { name, keyring, readKeys, report } = this.#ports;
    if (keyring === undefined || readKeys === undefined) {
      throw new RequestError({
        code: 'VALIDATION',
        problem: `encryption at rest is not enabled on node ${name}`,
        hint: 'start it with an empty directory, --encryption-key-file and --join to resynchronize from the other members',
      });
    }
    if (!this.#mayStart()) return;
    const keys = await readKeys().catch((error) => {
      throw asValidation(error);
    });
    if (!this.#mayStart()) return;
    const missing = this.#inUse().find((id) => keys.every((key) => key.id !== id));
    if (missing !== undefined) {
      throw new RequestError({
        code: 'VALIDATION',
        problem: `files on node ${name} are encrypted with key ${missing}, which is no longer in its key file`,
        hint: 'put the key back in the key file until holdfast key status shows that no node uses it',
      });
    }
    keyring.replace(keys);
    this.#state = null;
    if (this.#isDone()) return;
    this.#state = { phase: 'log', records: 0, problem: null };
    this.#running = this.#run()
      .catch((error: unknown) => {
        if (this.#isStopped) return;
        const problem = problemOf(error);
        this.#state = { phase: 'failed', records: this.#state?.records ?? 0, problem };
        report('error', 'key rotation failed; run it again', { problem });
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  #mayStart(): boolean {
    return this.#running === undefined && !this.#isStopped;
  }

  async #run(): Promise<void> {
    const { log, engine, keeper } = this.#ports;
    let records = 0;
    log.renewKey();
    this.#state = { phase: 'state', records, problem: null };
    await engine.renewKey((count) => {
      if (this.#isStopped) throw new Error('the node is stopping');
      // Stop early, because an engine that runs out of space must be reopened. The next rotation does the rest.
      if (!keeper.hasSpace) throw new Error('the disk is nearly full; free some disk space, then retry the rotation');
      records = count;
      this.#state = { phase: 'state', records, problem: null };
    });
    this.#state = { phase: 'checkpoint', records, problem: null };
    for (let pauseMs = RETRY_AFTER_MS; !this.#isStopped; pauseMs = Math.min(pauseMs * 2, RETRY_AFTER_MS_MAX)) {
      // Repeated in case there was no space for a new log file.
      log.renewKey();
      if (keeper.hasSpace && (await keeper.checkpoint())) await engine.forgetOlderKeys();
      if (this.#isDone()) break;
      await this.#pause(pauseMs);
    }
    this.#state = { phase: 'done', records, problem: null };
  }

  async #pause(lengthMs: number): Promise<void> {
    if (this.#isStopped) return;
    await new Promise<void>((resolve) => {
      const timer = this.#ports.clock.after(lengthMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  #isDone(): boolean {
    const newest = this.#ports.keyring?.newest.id;
    return this.#inUse().every((id) => id === newest);
  }

  #inUse(): string[] {
    const { log, engine, snapshotFiles } = this.#ports;
    return [...new Set([...log.keyIds, ...engine.keyIds, ...snapshotFiles.keyIds])];
  }
}

function asValidation(error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  return new RequestError(
    { code: 'VALIDATION', problem: describeStorageFailure(error.failure), hint: error.hint },
    { cause: error },
  );
}
