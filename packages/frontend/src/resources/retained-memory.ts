/**
 * Writes resume when live objects take less than `ACCEPT_BELOW` of the memory limit, and stop again at `REFUSE_AT`. The
 * rest of the limit is for overhead that shows only in the resident size.
 */
const ACCEPT_BELOW = 0.6;
const REFUSE_AT = 0.7;
/**
 * Writes may resume only if the resident size is at most `max(earlier peak, CEILING_MIN * limit)`. The second term lets
 * the process grow a little, because not every new allocation can reuse freed memory.
 */
const CEILING_MIN = 0.9;
const CEILING_MARGIN = 0.01;
/** How long the allocator gets to return freed memory to the system. */
const WAIT_MS = 10_000;

/**
 * The allocator keeps most freed memory for reuse, so a process that was full may stay as large after all its data is
 * deleted. This class lets writes resume in that case, as long as the process grows little beyond its earlier peak. An
 * instance lives from the first refusal of writes until the resident size has fallen.
 */
export class RetainedMemory {
  readonly #limitBytes: number;
  readonly #sinceMs: number;
  #ceilingBytes: number;
  #isReused = false;

  constructor(limitBytes: number, nowMs: number) {
    this.#limitBytes = limitBytes;
    this.#sinceMs = nowMs;
    this.#ceilingBytes = CEILING_MIN * limitBytes;
  }

  /** Whether writes may be accepted again. Call at every memory check while they are refused. */
  mayResume(usedBytes: number, allocatedBytes: number, nowMs: number): boolean {
    if (!this.#isReused) this.#ceilingBytes = Math.max(this.#ceilingBytes, usedBytes);
    const isFree = allocatedBytes < ACCEPT_BELOW * this.#limitBytes && usedBytes <= this.#ceilingBytes;
    if (!isFree || nowMs - this.#sinceMs < WAIT_MS) return false;
    this.#isReused = true;
    return true;
  }

  mayContinue(usedBytes: number, allocatedBytes: number): boolean {
    const limitBytes = this.#limitBytes;
    return allocatedBytes < REFUSE_AT * limitBytes && usedBytes <= this.#ceilingBytes + CEILING_MARGIN * limitBytes;
  }
}
