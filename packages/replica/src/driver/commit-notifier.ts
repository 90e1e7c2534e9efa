import { Threshold } from '@holdfast/base';
import type { LogIndex, Message, NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '../time/clock.ts';

/** The longest delay of an append that carries only a commit index. Watches on followers lag by up to this much. */
const delayMs = new Threshold('replica.commitDelayMs', 5, [1, 5]);

/**
 * Holds back appends without entries: all they carry is a newer commit index, and under load the next append carries it
 * too. That saves a message and its response per peer and batch, and lets the client's reply leave first. A peer that waits
 * for a write of its own, or for a read, gets the commit index at once.
 */
export class CommitNotifier {
  readonly #clock: Clock;
  readonly #send: (messages: readonly Message[]) => void;
  readonly #held = new Map<NodeId, Message>();
  #timer: Timer | undefined;
  /** For each peer, the index range of its forwarded writes that it does not yet know to be committed. */
  readonly #awaited = new Map<NodeId, { first: LogIndex; last: LogIndex }>();

  constructor(clock: Clock, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Records that `peer` is waiting for the commit of the entry at `index`, which it forwarded. */
  await(peer: NodeId, index: LogIndex): void {
    this.#awaited.set(peer, { first: Math.min(this.#awaited.get(peer)?.first ?? index, index), last: index });
  }

  /** Returns the messages to send now, including any held append that its peer now needs. */
  filter(messages: readonly Message[]): readonly Message[] {
    const leaving: Message[] = [];
    for (const message of messages) {
      if (message.type !== 'MsgApp') {
        // A peer can serve its read only once it has applied the read index, so send it the delayed commit index now.
        if (message.type === 'MsgReadIndexResp') this.#release(message.to, leaving);
        leaving.push(message);
      } else if (this.#endsWait(message) || message.entries.length > 0) {
        this.#held.delete(message.to);
        leaving.push(message);
      } else this.#held.set(message.to, message);
    }
    if (this.#held.size > 0) this.#timer ??= this.#clock.after(delayMs.value, () => this.#releaseAll());
    else this.stop();
    return leaving;
  }

  stop(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    this.#held.clear();
  }

  #endsWait({ to, commit }: Message): boolean {
    const awaited = this.#awaited.get(to);
    if (awaited === undefined || commit < awaited.first) return false;
    if (commit >= awaited.last) this.#awaited.delete(to);
    else awaited.first = commit + 1;
    return true;
  }

  #release(peer: NodeId, leaving: Message[]): void {
    const held = this.#held.get(peer);
    if (held === undefined) return;
    this.#held.delete(peer);
    leaving.push(held);
  }

  #releaseAll(): void {
    delayMs.hits += 1;
    const leaving = [...this.#held.values()];
    this.stop();
    this.#send(leaving);
  }
}
