/** Holds data that can be read or computed again. */
export interface Cache {
  readonly sizeBytes: number;
  /** Sets the size limit. An equal or lower limit also asks the cache to free unused memory, ideally to the OS. */
  resize(sizeBytesMax: number): void;
}

/** The node's memory budget, as seen by components that hold no client buffers. */
export interface MemoryPressure {
  /** Whether memory is so short that writes that add data must be refused. */
  readonly isExhausted: boolean;
  /** Scales the size limits of queues, such as replication queues. At most 1. */
  readonly queueScale: number;
  /** Reports an allocation of about this size, so that memory use is also checked during long synchronous work. */
  allocated(sizeBytes: number): void;
  /** Lets the memory budget resize the cache, up to `sizeBytesMax`. @returns a function that unregisters the cache */
  addCache(cache: Cache, sizeBytesMax: number): () => void;
}
