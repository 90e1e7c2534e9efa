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
  /** Those without a position among the replies yet, as in an open transaction. */
  #unassigned = 0;

  get hasWrites(): boolean {
    return this.#writes > 0;
  }

  taken({ access }: Command): void {
    if (access !== 'write') return;
    this.#writes += 1;
    this.#unassigned += 1;
  }

  /** Returns the number of writes that the reply which was opened last stands for. */
  opened(): number {
    const writes = this.#unassigned;
    this.#unassigned = 0;
    return writes;
  }

  settled(writes: number, reply: Reply): void {
    if (isLoading(reply)) this.#writes -= writes;
  }

  /** All that the client has sent is answered. */
  endPipeline(): void {
    this.#writes = this.#unassigned;
  }

  /** @param hasUnread commands are waiting that may be writes */
  filter(reply: Reply, hasUnread: boolean): Reply {
    return isLoading(reply) && (this.#writes > 0 || hasUnread) ? withoutRetry(reply) : reply;
  }
}
