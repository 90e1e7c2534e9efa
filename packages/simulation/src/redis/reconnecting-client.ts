import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import { isRefusal, isUnknownOutcome, type Resp, type RespClient } from './resp-client.ts';
import type { RedisTarget } from './simulated-target.ts';

/** `fail`: nothing was written. `info`: the outcome is unknown. Any other error is returned in `reply`. */
export type RedisOutcome = { readonly reply: Resp } | 'fail' | 'info';

/** One request at a time, on a connection that is opened again when necessary. */
export class ReconnectingClient {
  readonly #world: World;
  readonly #target: RedisTarget;
  #client: RespClient | undefined;

  constructor(world: World, target: RedisTarget) {
    this.#world = world;
    this.#target = target;
  }

  /** Several commands run as a transaction. */
  async send(...commands: readonly (readonly string[])[]): Promise<RedisOutcome> {
    if (this.#client?.isClosed !== false) this.#client = this.#target.connect();
    const client = this.#client;
    if (client.isClosed) return 'fail';
    const { counts } = this.#world;
    counts.operations += 1;
    const sent = commands.length === 1 ? commands : [['MULTI'], ...commands, ['EXEC']];
    const replies = await Promise.all(sent.map((command) => client.send(...command)));
    const reply = replies.at(-1);
    // A refusal to queue a command comes before the EXECABORT that it causes.
    const error = replies.flat().find((item) => item instanceof Error);
    if (reply === undefined || (error !== undefined && isUnknownOutcome(error))) {
      this.#client = undefined;
      return 'info';
    }
    // The server could not verify the connection's token. As in Redis, a long command then gets a protocol error.
    if (/^(NOAUTH|ERR Protocol error: unauthenticated)/.test(error?.message ?? '')) {
      if (client.isAuthenticated) throw new Violation('errors are true', `${error?.message} after a successful AUTH`);
      client.end();
      this.#client = undefined;
      return 'fail';
    }
    if (error !== undefined && isRefusal(error)) return 'fail';
    counts.redisAcknowledged += 1;
    return { reply };
  }

  async read(...command: readonly string[]): Promise<Resp> {
    for (; ; await this.#target.sleep(100)) {
      const outcome = await this.send(command);
      if (typeof outcome !== 'string') return outcome.reply;
    }
  }
}
