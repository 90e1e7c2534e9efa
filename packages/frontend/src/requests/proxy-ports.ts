/** The interfaces through which a node's request service serves Redis proxies. */
import type {
  EffectsCommand,
  ExecuteCommand,
  Failure,
  FlushCommand,
  Operation,
  ProxyQuery,
  ProxyWrite,
  Refresh,
  RefreshCommand,
  ReplyTarget,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { RequestDescription } from './recorder.ts';

/** The internal write commands into which Redis commands are translated for the Raft leader. */
export type RedisCommand = ExecuteCommand | EffectsCommand | RefreshCommand | FlushCommand;

/** The proxy queries that go to `ProxyHandler`: all but `redis-get`, which the replica answers. */
export type HandledQuery = Exclude<ProxyQuery, { type: 'redis-get' }>;

export interface ProxyConnection {
  readonly principal: Principal;
}

/**
 * Classifies a batch of Redis commands by its first script's SHA-1, or else its first command's name, so that its
 * execution time can be predicted from earlier batches of that kind.
 */
interface RunKind {
  readonly name: string;
  readonly script: string | undefined;
  /** The size of the batch's result, if the leader has reported it. */
  readonly resultBytes?: number | undefined;
}

export type ProxiedCommand = RedisCommand & {
  readonly runKind?: RunKind | undefined;
  /** Set if a policy may let the command be skipped. */
  readonly refresh?: Refresh | undefined;
  readonly onFailure?: (failure: Failure) => void;
};

/** A proxy's authorized write, to be scheduled. */
export interface ProxiedWrite {
  readonly operation: string;
  readonly runKind: RunKind | undefined;
  readonly sequence: number;
  readonly sizeBytes: number;
  /** The size of the stored sessions that the write will rewrite. */
  readonly rewrittenBytes?: number;
  readonly timeoutMs: number;
  /** @param onEnd gets the response, or nothing if the write fails */
  start(onEnd?: (response?: object) => void): void;
  /** Refuses the write. The metrics count no error, because the proxy sends the write again. */
  handBack(failure: Failure): void;
}

/**
 * Handles the requests of proxies. The request service has authorized each request, but not the Redis commands inside
 * it.
 */
export interface ProxyHandler {
  /**
   * The command to propose in place of a write.
   * @throws {RequestError} VALIDATION, FORBIDDEN
   */
  commandOf(principal: Principal, write: ProxyWrite): ProxiedCommand | Promise<ProxiedCommand>;
  /** Starts a write, queuing it first if needed to throttle slow and large writes, or refuses it through `handBack`. */
  schedule(connection: ProxyConnection, write: ProxiedWrite): void;
  respond(connection: ProxyConnection, query: HandledQuery, timeoutMs: number): Promise<object>;
  /**
   * The commands' names, first key and script of the encoded batch `units`, for the slow log. Undefined if decoding it
   * would stall the node.
   */
  subjectOf(
    principal: Principal,
    units: Uint8Array,
  ): Pick<RequestDescription, 'operation' | 'id' | 'script'> | undefined;
  onClose(connection: ProxyConnection): void;
}

/** Wraps `target` so that the response to an internal command arrives under the client's original operation `type`. */
export function respondingAs(
  type: Operation,
  target: ReplyTarget,
  onEnd?: (response?: object) => void,
  onFailure?: (failure: Failure) => void,
): ReplyTarget {
  return {
    sinceMs: target.sinceMs,
    sender: target.sender,
    reply(number, _operation, response) {
      target.reply(number, type, response);
      onEnd?.(response);
    },
    fail(number, failure) {
      onFailure?.(failure);
      target.fail(number, failure);
      onEnd?.();
    },
  };
}
