/**
 * Views of LevelDB that are safe while it is written. Its own snapshots are not: a compaction keeps both values of a key
 * for one, may cut between them, and later moves the newer one down alone. A look-up then finds the older one
 * (https://github.com/google/leveldb/issues/320; classic-level has a LevelDB from before the repair).
 *
 * An iterator is frozen too, by holding on to files, of which compactions know nothing. So a view is a snapshot until the
 * database is written, and from then on one iterator, which is slower since its readers take turns.
 */
import type { ClassicLevel } from 'classic-level';
import type { LevelIterator, LevelIteratorOptions, LevelSnapshot } from '../level-port.ts';

export type Leveldb = ClassicLevel<Uint8Array, Uint8Array>;
type Pair = readonly [Uint8Array, Uint8Array];

interface Seeker extends LevelIterator {
  seek(key: Uint8Array): void;
}

const READ_AHEAD_BYTES = 262_144;
/** The one iterator does not know where a range ends: it reads few pairs first, and more as long as they are wanted. */
const FIRST_PAIRS = 16;

export class FrozenViews {
  readonly #leveldb: Leveldb;
  readonly #open = new Set<FrozenView>();

  constructor(leveldb: Leveldb) {
    this.#leveldb = leveldb;
  }

  open(): FrozenView {
    const view: FrozenView = new FrozenView(this.#leveldb, () => this.#open.delete(view));
    this.#open.add(view);
    return view;
  }

  /**
   * To be awaited before each write and flush, which run one at a time. A view that is opened during a write may miss it,
   * but that write stays in the memtable, which is not compacted, until the next.
   */
  async leaveSnapshots(): Promise<void> {
    await Promise.all([...this.#open].map((view) => view.leaveSnapshot()));
  }
}

export class FrozenView implements LevelSnapshot {
  readonly #leveldb: Leveldb;
  readonly #onClosed: () => void;
  readonly #snapshot: ReturnType<Leveldb['snapshot']>;
  /** The same for iterators, which need it only to be made, but would refuse to go on once it is closed. */
  readonly #lent: ReturnType<Leveldb['snapshot']>;
  /** Takes the place of the snapshot. */
  #seeker: Seeker | undefined;
  #lastRead: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(leveldb: Leveldb, onClosed: () => void) {
    this.#leveldb = leveldb;
    this.#onClosed = onClosed;
    this.#snapshot = leveldb.snapshot();
    this.#lent = Object.assign(Object.create(this.#snapshot), { ref() {}, unref() {} });
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#seeker === undefined) return this.#leveldb.get(key, { snapshot: this.#snapshot });
    const [pair] = await this.#readFrom(this.#seeker, key, 1);
    return pair !== undefined && Buffer.compare(pair[0], key) === 0 ? pair[1] : undefined;
  }

  iterator(range: Omit<LevelIteratorOptions, 'snapshot'>): LevelIterator {
    if (this.#isClosed) throw new Error('the view is closed');
    const seeker = this.#seeker;
    if (seeker === undefined) return this.#leveldb.iterator({ ...range, snapshot: this.#lent });
    const { gt, gte = new Uint8Array(0), lt } = range;
    let after = gt;
    let isAtEnd = false;
    let countMax = FIRST_PAIRS;
    return {
      nextv: async (count) => {
        if (isAtEnd) return [];
        const pairs = await this.#readFrom(seeker, after ?? gte, Math.min(count, countMax), after !== undefined);
        const within = lt === undefined ? pairs : pairs.filter(([key]) => Buffer.compare(key, lt) < 0);
        after = within[pairs.length - 1]?.[0];
        isAtEnd = after === undefined;
        countMax *= FIRST_PAIRS;
        return within;
      },
      close: async () => {},
    };
  }

  /** Resolves once LevelDB has forgotten the snapshot: look-ups that are under way still need it. */
  leaveSnapshot(): Promise<void> {
    if (!this.#isClosed) {
      const options = { snapshot: this.#lent, fillCache: false, highWaterMarkBytes: READ_AHEAD_BYTES };
      this.#seeker ??= this.#leveldb.iterator(options);
    }
    return this.#snapshot.close();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#snapshot.close();
    this.#onClosed();
    await this.#lastRead;
    await this.#seeker?.close();
  }

  /** A seek passes over deleted keys on this thread, a read on another: so a scan seeks its last key, not behind it. */
  #readFrom(seeker: Seeker, key: Uint8Array, count: number, isBehind = false): Promise<readonly Pair[]> {
    const read = this.#lastRead.then(async () => {
      seeker.seek(key);
      const pairs = await seeker.nextv(count);
      if (!isBehind || pairs[0] === undefined || Buffer.compare(pairs[0][0], key) !== 0) return pairs;
      return pairs.length > 1 ? pairs.slice(1) : seeker.nextv(count);
    });
    this.#lastRead = read.catch(() => {});
    return read;
  }
}
