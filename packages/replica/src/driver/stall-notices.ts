import { type Message, NONE, type RawNode } from '@holdfast/raft';
import type { HeartbeatPauses } from './heartbeat-pauses.ts';

/** Added to the election timeout of a follower that has received a notice. */
const GRACE_TICKS = 40;
/** A leader repeats its notice for this many ticks, enough to execute, append and apply a write. Any stall is one tick. */
const NOTICE_TICKS = 10;

/**
 * Lets a leader warn its followers before it blocks its event loop for a bulk write or a long read. The notice
 * travels in the otherwise unused `rejectHint` of heartbeats, and followers skip that many ticks. Raft is safe under any
 * delay of ticks. A crash still starts an election at once, because the broken connection makes followers forget the
 * leader.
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

  /** See `LeaderView.requestStall`. */
  request(): boolean | Promise<void> {
    if (!this.#raft.isLeader) return false;
    const wasActive = this.isActive;
    this.#term = this.#raft.term;
    this.#ticksLeft = NOTICE_TICKS;
    return wasActive || this.#heartbeats.pause();
  }

  /** Call on any node before a long read. Resolves after the turn in which a leader's notice has been sent. */
  announce(): Promise<void> {
    const sent = this.request();
    return sent instanceof Promise ? sent : this.#heartbeats.pause();
  }

  attachTo(message: Message): Message {
    return message.type === 'MsgHeartbeat' && this.isActive ? { ...message, rejectHint: GRACE_TICKS } : message;
  }

  /** Called after Raft has processed the message. */
  receive({ type, term, rejectHint }: Message): void {
    if (type !== 'MsgHeartbeat' || term !== this.#raft.term) return;
    this.#term = term;
    this.#ticksLeft = Math.min(rejectHint, GRACE_TICKS);
  }

  /** Returns whether a notice was in effect during this tick. */
  tick(): boolean {
    if (!this.isActive) return false;
    this.#ticksLeft -= 1;
    return true;
  }
}
