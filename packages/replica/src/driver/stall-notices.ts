import { type Message, NONE, type RawNode } from '@holdfast/raft';
import type { HeartbeatPauses } from './heartbeat-pauses.ts';

/** Added to a follower's election timeout when its leader warns that it is about to block. */
const GRACE_TICKS = 40;
/**
 * A leader repeats its warning for this many ticks. No ticks fire while its event loop is blocked, so even a slow write
 * is executed, appended and applied before the count runs out.
 */
const NOTICE_TICKS = 10;

/**
 * Lets a leader warn its followers before it blocks its event loop for a bulk write or a long read. The notice is a
 * number of ticks for followers to skip, sent in the otherwise unused `rejectHint` of heartbeats. Skipping is safe in
 * Raft. A crash still starts an election at once, because the broken connection makes followers forget the leader.
 */
export class StallNotices {
  readonly #raft: RawNode;
  readonly #heartbeats: HeartbeatPauses;
  /** The term in which the notice was sent or received. */
  #term = 0;
  #ticksLeft = 0;

  constructor(raft: RawNode, heartbeats: HeartbeatPauses) {
    this.#raft = raft;
    this.#heartbeats = heartbeats;
  }

  get isActive(): boolean {
    return this.#ticksLeft > 0 && this.#term === this.#raft.term && this.#raft.lead !== NONE;
  }

  /** Whether this leader may block now. A promise means that followers are being warned: call again once it resolves. */
  request(): boolean | Promise<void> {
    if (!this.#raft.isLeader) return false;
    const wasActive = this.isActive;
    this.#term = this.#raft.term;
    this.#ticksLeft = NOTICE_TICKS;
    return wasActive || this.#heartbeats.pause();
  }

  /** Call on any node before a long read. Resolves once a leader's warning to its followers has been sent. */
  announce(): Promise<void> {
    const sent = this.request();
    return sent instanceof Promise ? sent : this.#heartbeats.pause();
  }

  attachTo(message: Message): Message {
    return message.type === 'MsgHeartbeat' && this.isActive ? { ...message, rejectHint: GRACE_TICKS } : message;
  }

  /** Reads the leader's stall warning from a heartbeat. Call after Raft has processed the message. */
  receive({ type, term, rejectHint }: Message): void {
    if (type !== 'MsgHeartbeat' || term !== this.#raft.term) return;
    this.#term = term;
    this.#ticksLeft = Math.min(rejectHint, GRACE_TICKS);
  }

  /** Returns whether the leader's stall warning was in effect during this tick. */
  tick(): boolean {
    if (!this.isActive) return false;
    this.#ticksLeft -= 1;
    return true;
  }
}
