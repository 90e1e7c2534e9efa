/** Replies to one connection's commands, and keeps the accounts that depend on a reply. */
import type { RequestService } from '@holdfast/frontend';
import { LateWrite, OutcomeUnknown, replyErrorOf } from '../execution/problems.ts';
import type { Unit } from '../execution/unit.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { ClientSession } from './client-session.ts';
import { CommandMeter, type MeteredCommand } from './command-meter.ts';
import { RepeatGuard } from './repeat-guard.ts';
import type { ReplyQueue } from './reply-queue.ts';

export type Settle = (reply: Reply) => void;

export class Responder {
  readonly meter: CommandMeter;
  readonly repeats = new RepeatGuard();
  /** The number of commands that have no reply yet. */
  pending = 0;
  readonly #session: ClientSession;
  readonly #replies: ReplyQueue;
  readonly #requests: RequestService;
  readonly #discard: () => void;

  /** @param discard drops the commands that have not started */
  constructor(session: ClientSession, replies: ReplyQueue, requests: RequestService, discard: () => void) {
    this.meter = new CommandMeter(session, requests);
    this.#session = session;
    this.#replies = replies;
    this.#requests = requests;
    this.#discard = discard;
  }

  reply(reply: Reply): void {
    this.#replies.add(reply, this.#session.version, this.meter.replied(reply));
  }

  /** Reserves the reply's position before `run` starts, so that the reply precedes the messages that the command causes. */
  await(run: (command: MeteredCommand) => Promise<Reply>, calls?: Unit['calls'], isAlone = false): void {
    const command = this.meter.start(calls);
    const settle = this.open(command, isAlone);
    run(command).then(settle, (error) => settle(replyErrorOf(error, false)));
  }

  /** Reserves the position of the current command's reply, and returns the function that fills it. */
  open(command: MeteredCommand, isAlone = false): Settle {
    const slot = this.#replies.open(this.#session.version, command.queuedBytes + command.receivedBytes);
    const writes = this.repeats.opened();
    const { tracker } = this.#session;
    const requester = tracker && command.calls && this.#session.requester;
    this.pending += 1;
    return (reply) => {
      this.pending -= 1;
      this.repeats.settled(writes, reply);
      if (isAlone) this.restartWait(reply);
      // HELLO replies in the version that it selects.
      if (isAlone) slot.version = this.#session.version;
      if (requester !== undefined)
        slot.condition = tracker?.ownWrites.conditionFor(
          requester,
          command.stats?.name ?? '',
          command.calls ?? [],
          command.hasUnnamedWrites,
        );
      this.#replies.settle(slot, reply, this.meter.replied(reply, command));
      if (!(reply instanceof OutcomeUnknown || reply instanceof LateWrite)) return;
      this.#discard();
      this.#session.close();
    };
  }

  /**
   * Keeps the time of a slow command, such as KEYS, out of the client's wait for later replies, unless it has failed. A
   * client that closes after a long wait is assumed to have timed out, and its pending writes are dropped.
   */
  restartWait(reply?: Reply): void {
    if (!(reply instanceof ReplyError)) this.#session.sender.onProgress(this.#requests.clock.monotonicMs());
  }
}
