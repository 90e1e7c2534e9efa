/**
 * Which keys have changed in the Redis, as it tells clients that keep copies (CLIENT TRACKING, Redis 6 and later). It names
 * every key on the connection on which it also answers, so that nothing is missed as long as that connection lives.
 */
import { ReplyError } from '@holdfast/redis/values';
import type { SourceReply } from './reply-reader.ts';
import type { SourceAddress } from './source-address.ts';
import { type LinkOptions, SourceLink } from './source-link.ts';

/** Beyond so many keys that wait, to compare all of them costs less than to remember each. */
const waitingMax = 1_000_000;

export class ChangeNotices {
  /** Names as one character for each byte, the first change first. */
  readonly #waiting = new Set<string>();
  #link: SourceLink | undefined;
  /** Not every change is known by name: all keys must be compared. */
  isAllToBeCompared = false;

  private constructor() {}

  /** Undefined: this Redis tells no changes. @throws {SourceUnreachable | RequestError} */
  static async open(
    source: SourceAddress,
    prefix: Buffer,
    options: Pick<LinkOptions, 'caFile'>,
  ): Promise<ChangeNotices | undefined> {
    const notices = new ChangeNotices();
    const link = await SourceLink.open(source, { ...options, onPush: (items) => notices.#take(items) });
    notices.#link = link;
    try {
      await link.ask(['HELLO', 3]);
      await link.ask(['CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', prefix]);
      return notices;
    } catch (error) {
      link.close();
      if (error instanceof ReplyError) return undefined;
      throw error;
    }
  }

  /** Keys that have changed and were not taken yet. */
  get size(): number {
    return this.#waiting.size;
  }

  /**
   * Resolves when all that the Redis acknowledged before is known here. It tells the changes of one turn of its loop after
   * the replies of that turn; so the second answer comes behind those of the turn of the first.
   * @throws {SourceUnreachable}
   */
  async settle(): Promise<void> {
    await this.#link?.ask(['PING']);
    await this.#link?.ask(['PING']);
  }

  /** The keys that have waited longest. */
  take(count: number): Buffer[] {
    const keys: Buffer[] = [];
    for (const name of this.#waiting) {
      if (keys.length === count) break;
      this.#waiting.delete(name);
      keys.push(Buffer.from(name, 'latin1'));
    }
    return keys;
  }

  giveBack(keys: readonly Buffer[]): void {
    for (const key of keys) this.#waiting.add(key.toString('latin1'));
  }

  /** A comparison of all keys begins: what was told before is part of it. */
  beginAnew(): void {
    this.#waiting.clear();
    this.isAllToBeCompared = false;
  }

  close(): void {
    this.#link?.close();
  }

  #take([kind, keys]: readonly SourceReply[]): void {
    if (String(kind) !== 'invalidate') return;
    // No names: a whole database was emptied.
    if (!Array.isArray(keys) || this.#waiting.size + keys.length > waitingMax) {
      this.#waiting.clear();
      this.isAllToBeCompared = true;
      return;
    }
    if (this.isAllToBeCompared) return;
    for (const key of keys as readonly SourceReply[]) {
      if (Buffer.isBuffer(key)) this.#waiting.add(key.toString('latin1'));
    }
  }
}
