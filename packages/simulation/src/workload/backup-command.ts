/** The process in which the product's backup or restore sequence runs, with a simulated disk and clock. */
import type { BackupClient, RestoreHost } from '@holdfast/backup/core';
import { type Request, RequestError } from '@holdfast/protocol';
import { MemoryDisk } from '@holdfast/storage';
import type { Machine } from '../cluster/machine.ts';
import { SimulatedEngine } from '../disk/simulated-engine.ts';
import { newCounts } from '../world/counts.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ClientProcess } from './native-client.ts';

const DEFAULT_TIMEOUT_MS = 5_000;
const never = new Promise<never>(() => {});

export class BackupCommand {
  /** Resolves when the process is killed. The promise of its backup or restore then never settles. */
  readonly killed: Promise<'killed'>;
  readonly client: BackupClient;
  readonly #world: World;
  readonly #random: Random;
  readonly #process: ClientProcess;
  readonly #onStep: () => void;
  readonly #stepMsMax: number;
  #onKilled = (): void => {};
  #isAlive = true;

  /** @param onStep called before each request and each read of the backup */
  constructor(world: World, machines: readonly Machine[], random: Random, onStep: () => void) {
    this.#world = world;
    this.#random = random;
    this.#process = new ClientProcess(world, machines);
    this.#onStep = onStep;
    this.#stepMsMax = random.pick([3, 20, 60]);
    this.killed = new Promise((resolve) => {
      this.#onKilled = () => resolve('killed');
    });
    this.client = { execute: this.#execute as BackupClient['execute'], close: async () => this.kill() };
  }

  kill(): void {
    if (this.#isAlive) this.#process.close();
    this.#isAlive = false;
    this.#onKilled();
  }

  /** Waits for a random time, so that client requests interleave with the command. */
  async step(): Promise<void> {
    if (this.#isAlive) this.#onStep();
    await this.#sleep(this.#random.between(0, this.#stepMsMax));
  }

  hostOf(restoreId: string): RestoreHost {
    const yieldTurn = (): Promise<void> => this.#sleep(1);
    return {
      sleep: (durationMs, signal) =>
        new Promise((resolve) => {
          const end = (): void => {
            signal?.removeEventListener('abort', end);
            resolve();
          };
          signal?.addEventListener('abort', end);
          if (signal?.aborted) end();
          void this.#sleep(durationMs).then(end);
        }),
      yieldTurn,
      chunkBytes: this.#random.pick([512, 2_048, 65_536]),
      newRestoreId: () => restoreId,
      openScratchEngine: async () => {
        const ports = { disk: new MemoryDisk().mount(), directory: '/scratch', delay: yieldTurn, counts: newCounts() };
        const engine = await SimulatedEngine.open(ports);
        return { engine, close: () => engine.close() };
      },
    };
  }

  readonly #execute = async (request: Request, options?: { readonly timeoutMs?: number }): Promise<object> => {
    // Add no random delay before these pipelined requests, because it would reorder them.
    if (request.type === 'restore-chunk' || request.type === 'backup-read') this.#onStep();
    else await this.step();
    if (!this.#isAlive) return never;
    const outcome = await this.#process.call(request, options?.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    this.#world.trace.line('operator', () => `${request.type}: ${outcome.ok ? 'ok' : JSON.stringify(outcome.failure)}`);
    await this.#sleep(request.type === 'backup-read' ? this.#random.between(0, this.#stepMsMax) : 0);
    if (!outcome.ok) throw new RequestError(outcome.failure);
    return outcome.answer;
  };

  async #sleep(durationMs: number): Promise<void> {
    await this.#world.scheduler.sleep(durationMs);
    if (!this.#isAlive) await never;
  }
}
