/** A constant number of visitors whose sessions pass through the life cycle of a web session. */
import { randomBytes, randomUUID } from 'node:crypto';
import type { Client } from '@holdfast/client';
import { Choice } from '../../../e2e/src/workload.ts';

const ttlMs = 86_400_000;
/** A visitor leaves by shortening the TTL, so the share of expiries is independent of the rate and the run's length. */
const leavingTtlMs = 5_000;
const text = randomBytes(3 * 2 ** 20).toString('base64');

const stages = ['anonymous', 'logged-in', 'regenerated'] as const;

interface Visitor {
  id: string;
  stage: (typeof stages)[number] | 'absent';
}

export class Visitors {
  readonly #client: Client;
  readonly #count: number;
  readonly #choice = new Choice(1);
  /** Those without a request in flight. */
  readonly #idle: Visitor[] = [];

  constructor(client: Client, count: number) {
    this.#client = client;
    this.#count = count;
  }

  /** Creates all sessions, evenly spread over the stages. */
  async load(inFlight: number): Promise<void> {
    const work = async (): Promise<void> => {
      while (this.#idle.length < this.#count) {
        const visitor: Visitor = { id: randomUUID(), stage: stages[this.#idle.length % stages.length] ?? 'anonymous' };
        this.#idle.push(visitor);
        await this.#store(visitor);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, work));
  }

  /** Sends one request for a random visitor. @throws {Error} also if a live session is missing */
  async request(): Promise<void> {
    const at = this.#choice.index(this.#idle.length);
    const visitor = this.#idle[at];
    const last = this.#idle.pop();
    if (visitor === undefined || last === undefined) throw new Error('more requests in flight than visitors');
    if (last !== visitor) this.#idle[at] = last;
    try {
      if ((await this.#send(visitor)) === undefined) throw new Error(`session ${visitor.id} is missing`);
    } catch (error) {
      visitor.stage = 'absent';
      throw error;
    } finally {
      this.#idle.push(visitor);
    }
  }

  #send(visitor: Visitor): Promise<object | undefined> {
    const percent = this.#choice.index(100);
    if (visitor.stage === 'absent' || percent < 15) return this.#advance(visitor);
    if (percent < 25) return this.#client.patch(visitor.id, { set: { cart: this.#text(100), seenAt: Date.now() } });
    return percent < 40 ? this.#client.touch(visitor.id) : this.#client.getRaw(visitor.id);
  }

  #advance(visitor: Visitor): Promise<object | undefined> {
    const { id, stage } = visitor;
    switch (stage) {
      case 'absent':
        visitor.stage = 'anonymous';
        visitor.id = randomUUID();
        return this.#store(visitor);
      case 'anonymous':
        visitor.stage = 'logged-in';
        return this.#store(visitor);
      case 'logged-in':
        visitor.stage = 'regenerated';
        visitor.id = randomUUID();
        return this.#client.regenerate(id, visitor.id);
      case 'regenerated':
        visitor.stage = 'absent';
        return this.#client.touch(id, { ttlMs: leavingTtlMs });
    }
  }

  /** About 512 bytes, and two sessions per user. */
  #store({ id, stage }: Visitor): Promise<object> {
    const data = {
      cookie: { originalMaxAge: ttlMs, httpOnly: true, path: '/' },
      csrf: this.#text(32),
      profile: this.#text(292),
      cart: this.#text(100),
      seenAt: Date.now(),
    };
    const user = `user-${this.#choice.index(Math.ceil(this.#count / 3))}`;
    return this.#client.store(id, data, stage === 'anonymous' ? { ttlMs } : { ttlMs, user });
  }

  #text(length: number): string {
    const start = this.#choice.index(text.length - length);
    return text.slice(start, start + length);
  }
}
