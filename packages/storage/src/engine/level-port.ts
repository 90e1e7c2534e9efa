/**
 * The subset of abstract-level 3 that an engine needs, as provided by classic-level, memory-level and others. With
 * `permanence`, batches must survive a restart atomically and in order, though the last ones may be lost.
 */
export interface LevelDatabase {
  readonly status: string;
  readonly supports: {
    readonly getSync?: boolean;
    readonly explicitSnapshots?: boolean;
    /** False when nothing outlives the process. */
    readonly permanence?: boolean;
    /** True if `put` copies its value, so that the caller may reuse the buffer. Not in abstract-level. */
    readonly copiesValues?: boolean;
    /**
     * True if writes of data blocks (keys that begin with `ff fe`) are durable before any later write of another key.
     * Not in abstract-level.
     */
    readonly ordersBlocks?: boolean;
    readonly additionalMethods?: Readonly<Record<string, boolean>>;
  };
  open(): Promise<void>;
  close(): Promise<void>;
  getSync(key: Uint8Array, options: LevelEncoding | undefined): Uint8Array | undefined;
  get(key: Uint8Array, options: LevelEncoding & { readonly snapshot: LevelSnapshot }): Promise<Uint8Array | undefined>;
  batch(): LevelBatch;
  iterator(options: LevelIteratorOptions): LevelIterator;
  snapshot(): LevelSnapshot;
  clear(options: LevelEncoding): Promise<void>;
  /** Resolves when all that was written before would survive a power cut. Not in abstract-level; modules may add it. */
  flush?(): Promise<void>;
  /** Verifies the database's files. Not in abstract-level. */
  scrub?(pause: () => Promise<void>): Promise<void>;
  /** The remaining methods are specific to classic-level. */
  compactRange?(start: Uint8Array, end: Uint8Array, options: LevelEncoding): Promise<void>;
  approximateSize?(start: Uint8Array, end: Uint8Array, options: LevelEncoding): Promise<number>;
  getProperty?(name: string): string;
}

export interface LevelEncoding {
  readonly keyEncoding: 'view';
  readonly valueEncoding: 'view';
}

export interface LevelBatch {
  put(key: Uint8Array, value: Uint8Array, options: LevelEncoding | undefined): unknown;
  del(key: Uint8Array, options: LevelEncoding | undefined): unknown;
  write(options?: { readonly sync?: boolean }): Promise<void>;
}

export interface LevelIteratorOptions extends LevelEncoding {
  readonly gte?: Uint8Array;
  readonly gt?: Uint8Array;
  readonly lt?: Uint8Array;
  readonly limit?: number;
  readonly snapshot?: LevelSnapshot;
  readonly fillCache?: boolean;
  readonly highWaterMarkBytes?: number;
}

export interface LevelIterator {
  nextv(size: number): Promise<readonly (readonly [Uint8Array, Uint8Array])[]>;
  close(): Promise<void>;
}

export interface LevelSnapshot {
  close(): Promise<void>;
}

export const views: LevelEncoding = { keyEncoding: 'view', valueEncoding: 'view' };
