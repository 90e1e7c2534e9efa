import type { Client } from '@holdfast/client';
import type { Subject } from '@holdfast/redis';
import { atTurnEnd } from '@holdfast/transport';
import type { NodeConfig } from '../config.ts';
import { type CurrentNode, starting } from './current-node.ts';

/** Elections end within it, so that they are no more than a slow reply. Clients of Redis are patient for as long. */
const TIMEOUT_MS = 3_000;

/** This node as its Redis port sees it, through all its lives. */
export class RedisSubject implements Subject {
  readonly token: Uint8Array | undefined;
  readonly report: NodeConfig['log'];
  readonly soon = atTurnEnd;
  readonly #current: CurrentNode;

  constructor({ token, log }: NodeConfig, current: CurrentNode) {
    this.token = token;
    this.report = log;
    this.#current = current;
  }

  readonly otherPorts: Subject['otherPorts'] = async () => this.#current.member?.redisPeers.otherPorts() ?? [];

  readonly publishElsewhere: Subject['publishElsewhere'] = (channel, message) =>
    this.#current.member?.redisPeers.publish(channel, message);

  get timeMs(): number {
    return this.#current.member?.timeMs ?? Date.now();
  }

  readonly submitQuery: Subject['submitQuery'] = (query, timeoutMs, reply, replyNumber) => {
    const { member } = this.#current;
    if (member === undefined) reply.fail(replyNumber, starting().failure);
    else member.submitQuery(query, timeoutMs, reply, replyNumber);
  };

  readonly submitWrite: Subject['submitWrite'] = (identity, command, timeoutMs, reply, replyNumber) => {
    const { member } = this.#current;
    if (member === undefined) reply.fail(replyNumber, starting().failure);
    else member.submitWrite(identity, command, timeoutMs, reply, replyNumber);
  };

  /** Writes go through this node, not to the leader: then it has seen what it answered, and need not ask to go on from it. */
  openClient(): Client {
    const { node } = this.#current;
    if (node === undefined) throw starting();
    return node.client({ timeoutMs: TIMEOUT_MS, leaderWrites: false });
  }
}
