import type { Logger } from '@holdfast/base';
import type { ClientApi } from '@holdfast/client';
import type { ClientCommand, Failure, Query, RequestIdentity } from '@holdfast/protocol';

/** Where answers to queries go. The number tells them apart. */
export interface ReplyTarget {
  /** What is in the answer is valid until the turn ends. */
  reply(number: number, operation: string, answer: object): void;
  fail(number: number, failure: Failure): void;
}

/** The Redis port of another node. */
export interface OtherPort {
  /** `host:port` */
  readonly address: string;
  /** The operator has said that all clients reach it there. */
  readonly isAdvertised: boolean;
}

/** The node behind the port. It can be asked at any time, also while the node starts or builds its engine again. */
export interface Subject {
  /** The cluster's secret; undefined: only this machine is served. */
  readonly token: Uint8Array | undefined;
  readonly report: Logger;
  /**
   * A new client that reaches this node without the network. It stays open as long as the node.
   * @throws {RequestError} NOT_READY before the node serves for the first time
   */
  openClient(): ClientApi;
  /** Of the other nodes that serve now. It never fails. */
  readonly otherPorts: () => Promise<readonly OtherPort[]>;
  /** Hands a message to the subscribers of the other nodes, at most once. */
  readonly publishElsewhere: (channel: Uint8Array, message: Uint8Array) => void;
  /** Runs once all that is ready in this turn of the event loop has been read. */
  readonly soon: (run: () => void) => void;
  /** The cluster's time now. */
  readonly timeMs: number;
  /** Hands a write that is within the limits to this node, without a client between. A refusal at once is certain. */
  readonly submitWrite: (
    identity: RequestIdentity,
    command: ClientCommand,
    timeoutMs: number,
    reply: ReplyTarget,
    replyNumber: number,
  ) => void;
  /** Answers a query by this node alone, at once or later, without a client between. */
  readonly submitQuery: (query: Query, timeoutMs: number, reply: ReplyTarget, replyNumber: number) => void;
}
