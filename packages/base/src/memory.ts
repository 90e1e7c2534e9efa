/** Holds data that can be read or computed again. */
export interface Cache {
  readonly sizeBytes: number;
  /** Sets its limit. Unless the limit grows, the cache also returns unused memory, if possible to the system. */
  resize(sizeBytesMax: number): void;
}

/** The part of the node's memory budget that caches and internal queues use. */
export interface MemoryPressure {
  /** Writes that add data must be refused. */
  readonly isExhausted: boolean;
  /** Scales the size limits of queues whose contents cannot be dropped, such as replication queues. At most 1. */
  readonly queueScale: number;
  /** Reports an allocation of about this size, so that memory use is also checked during long synchronous work. */
  allocated(sizeBytes: number): void;
  /** Lets the memory budget resize the cache, up to `sizeBytesMax`. @returns a function that unregisters the cache */
  addCache(cache: Cache, sizeBytesMax: number): () => void;
}
