import type { Cache, MemoryPressure } from '@holdfast/base';
import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';

const STEP_MS = 5;
/** Emptying the cache ends after this many attempts that free nothing, since a backup or snapshot may pin sessions. */
const IDLE_STEPS_MAX = 20;

export interface SessionCachePorts {
  readonly clock: Clock;
  readonly memory: MemoryPressure | undefined;
  readonly machine: () => SessionMachine;
  readonly isReady: () => boolean;
  /** Starts writing the changes to the engine, if that is possible. */
  readonly checkpoint: () => void;
  readonly isCheckpointing: () => boolean;
}

/**
 * Lets the memory budget size the session cache. Lowering the limit alone returns no memory to the OS, because the
 * remaining sessions are spread over all of the allocator's slabs. So the cache is emptied, and then refills in new
 * slabs.
 */
export class SessionCache implements Cache {
  readonly #ports: SessionCachePorts;
  #sizeBytesMax: number | undefined;
  #timer: Timer | undefined;
  #leave: (() => void) | undefined;

  constructor(ports: SessionCachePorts) {
    this.#ports = ports;
  }

  get sizeBytes(): number {
    return this.#ports.machine().memory.usedBytes;
  }

  get isEmptying(): boolean {
    return this.#timer !== undefined;
  }

  start(): void {
    this.#leave = this.#ports.memory?.addCache(this, this.#ports.machine().memory.budgetBytes);
  }

  stop(): void {
    this.#leave?.();
    this.#timer?.cancel();
  }

  resize(sizeBytesMax: number): void {
    const shrinks = sizeBytesMax <= (this.#sizeBytesMax ?? 0);
    this.#sizeBytesMax = sizeBytesMax;
    if (this.#timer !== undefined) return;
    // Empty the cache in a later turn, because the memory budget may call this while a session is being read.
    if (shrinks) this.#timer = this.#ports.clock.after(0, () => this.#empty());
    else this.applyLimit();
  }

  /** Call when the state machine has been replaced. */
  applyLimit(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#sizeBytesMax !== undefined) this.#ports.machine().cache.resize(this.#sizeBytesMax);
  }

  #empty(): void {
    if (this.#ports.isReady()) this.#ports.machine().cache.retire();
    this.#evict(Number.POSITIVE_INFINITY, 0, false);
  }

  #evict(beforeBytes: number, idleSteps: number, hasCheckpoint: boolean): void {
    const { clock, machine, isReady, checkpoint, isCheckpointing } = this.#ports;
    const leftBytes = isReady() ? machine().cache.evictRetired() : 0;
    if (leftBytes === 0 || idleSteps > IDLE_STEPS_MAX) {
      this.applyLimit();
      return;
    }
    // Changed sessions can be evicted only once written. Start a new checkpoint, as a running one may miss some.
    const begins = !hasCheckpoint && !isCheckpointing();
    if (begins) checkpoint();
    const idle = leftBytes < beforeBytes || isCheckpointing() ? 0 : idleSteps + 1;
    this.#timer = clock.after(STEP_MS, () => this.#evict(leftBytes, idle, hasCheckpoint || begins));
  }
}
