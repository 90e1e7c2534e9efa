import type { Command } from '../commands/definition.ts';
import { isLoading, withoutRetry } from '../execution/problems.ts';
import type { Reply } from '../protocol/reply.ts';

/**
 * Keeps libraries from repeating writes that were executed. redis-py sends a whole pipeline again if any reply is LOADING,
 * and go-redis if the first one is. So LOADING is sent only if all writes of the pipeline have been refused.
 */
export class RepeatGuard {
  /** The writes of the pipeline that have been or may still be executed. */
  #writes = 0;
  /** Counts the writes whose reply is not yet reserved in the `ReplyQueue`, as in an open transaction. */
  #unassigned = 0;

  get hasWrites(): boolean {
    return this.#writes > 0;
  }

  taken({ access }: Command): void {
    if (access !== 'write') return;
    this.#writes += 1;
    this.#unassigned += 1;
  }

  /** Call when a reply slot is reserved. Returns the number of writes that it covers. */
  opened(): number {
    const writes = this.#unassigned;
    this.#unassigned = 0;
    return writes;
  }

  settled(writes: number, reply: Reply): void {
    if (isLoading(reply)) this.#writes -= writes;
  }

  /** Call when every received command has its reply. */
  endPipeline(): void {
    this.#writes = this.#unassigned;
  }

  /** @param hasUnread whether unparsed commands, possibly writes, are waiting */
  filter(reply: Reply, hasUnread: boolean): Reply {
    return isLoading(reply) && (this.#writes > 0 || hasUnread) ? withoutRetry(reply) : reply;
  }
}
