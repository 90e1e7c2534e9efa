/** Holds data that can be read or computed again. */
export interface Cache {
  readonly sizeBytes: number;
  /** Sets its limit. Unless the limit grows, the cache also returns unused memory, if possible to the system. */
  resize(sizeBytesMax: number): void;
}

/** The node's memory budget, as seen by components that hold no client buffers. */
export interface MemoryPressure {
  /** Writes that add data must be refused. */
  readonly isExhausted: boolean;
  /** At most 1. Multiplies the limits of queues that the budget cannot empty, such as those of replication. */
  readonly queueScale: number;
  /** Call after about this much was allocated, so that the budget is also checked within a turn of the event loop. */
  allocated(sizeBytes: number): void;
  /** The budget sizes the cache from now on, up to `sizeBytesMax`. @returns a function that ends this */
  addCache(cache: Cache, sizeBytesMax: number): () => void;
}
