/** A log with every kind of write, and with refusals, retries and revisions that clients have read. */
import {
  AccessRows,
  type Command,
  type Effect,
  encodeCommandBody,
  encodeValue,
  operationCodes,
  type RequestIdentity,
  verifierOf,
} from '@holdfast/protocol';
import type { Random } from '../../../test-kit/src/random.ts';
import { addition, additions, edit, effects } from '../../sessions/test/collection-harness.ts';
import { type Driven, type Request, store } from '../../sessions/test/harness.ts';

export class SessionTraffic {
  timeMs = 1_000;
  readonly #random: Random;
  readonly #node: Driven;
  readonly #ids: string[] = [];
  /** Most recent last. */
  readonly #used: string[] = [];
  readonly #sent: Request[] = [];
  /** By ID: the revision that a client has read. */
  readonly #read = new Map<string, number>();
  readonly #sessions: number;
  #values = 0;

  constructor(random: Random, node: Driven, sessions: number) {
    this.#sessions = sessions;
    this.#random = random;
    this.#node = node;
  }

  populate(): void {
    for (const [prefix, evictAfterMs] of [
      ['q:', null],
      ['e:', 100],
    ] as const) {
      this.#node.done(this.timeMs, {
        type: 'set-quota',
        prefix,
        db: 0,
        sessionsMax: 5,
        sizeBytesMax: null,
        evictAfterMs,
      });
    }
    while (this.#ids.length < this.#sessions)
      this.#apply(Array.from({ length: 200 }, () => this.#store(this.#newId())));
  }

  async run(entries: number): Promise<void> {
    const random = this.#random;
    for (let entry = 0; entry < entries; entry += 1) {
      this.timeMs += random.below(40);
      const count = 1 + random.below(4);
      if (random.chance(0.2)) this.#apply(this.#round(count));
      else if (random.chance(0.85)) this.#apply(Array.from({ length: count }, () => this.#command()));
      else if (random.chance(0.25)) this.#node.apply(this.timeMs, random.pick(this.#sent.slice(-30)));
      else this.#node.apply(this.timeMs, await this.#maintenance());
    }
  }

  /** What a leader proposes by itself. */
  async #maintenance(): Promise<Command> {
    const { machine } = this.#node;
    const id = this.#id();
    const read = { id, createdRevision: machine.get(id)?.createdRevision ?? 1, count: 1, lastAccessedAt: this.timeMs };
    return this.#random.pick<Command>([
      { type: 'reclaim', pages: 2 },
      { type: 'expire', ids: await machine.dueIds(this.timeMs, 50) },
      { type: 'access', accesses: AccessRows.of([read]) },
      { type: 'refresh', id, ttlMs: 60_000 },
      { type: 'evict', prefix: 'e:', db: 0, ids: [`e:${this.#random.below(10)}`, `e:${this.#random.below(10)}`] },
      machine.version < 5 ? { type: 'mark' } : { type: 'set-wall-offset', wallOffsetMs: this.timeMs },
    ]);
  }

  #apply(commands: readonly Command[]): void {
    const requests = commands.map((command) => {
      const sequence = this.#sent.length + 1;
      const clientId = new Uint8Array(16).fill(this.#random.below(3));
      const identity: RequestIdentity = {
        clientId,
        createdMs: 0,
        sequence,
        lowestUnanswered: Math.max(1, sequence - 8),
      };
      this.#sent.push({ command, identity });
      return { command, identity };
    });
    this.#node.applyAll(this.timeMs, requests);
  }

  #command(): Command {
    const random = this.#random;
    const id = this.#id();
    const set = [{ field: 'role', value: encodeValue(this.#value()) }];
    const user = this.#user();
    // Sometimes a neighbor, which a shifted revision would match.
    const revision = Math.max(1, this.#revisionOf(id) + random.pick([0, 0, 0, 0, -1, 1]));
    const userLimit = { sessions: 2, whenFull: random.pick(['reject', 'drop-oldest'] as const) };
    const saved = { ownChanges: [], set, unset: [], ttlMs: null, lifetimeMs: null, labels: null };
    const save = (policy: 'merge' | 'reject'): Command => {
      return { type: 'save', id, baseRevision: this.#revisionOf(id), policy, ...saved };
    };
    const scoped = (inner: Command) => {
      return {
        prefix: 's',
        db: 0,
        users: [],
        operationCode: operationCodes[inner.type],
        body: encodeCommandBody(inner),
      };
    };
    const token = { name: `t${random.below(3)}`, role: 'app', prefix: null, db: null, validMs: null } as const;
    const members = [{ name: encodeValue('role'), value: encodeValue(this.#value()), score: 0 }];
    return random.pick<() => Command>([
      () => this.#store(id),
      () => this.#store(this.#newId()),
      () => this.#store(`q:${random.below(10)}`),
      () => store(`e:${random.below(10)}`, { data: encodeValue(this.#value()), ttlMs: 60_000 }),
      () => ({ ...this.#store(id), ifRevision: revision }),
      () => ({ ...this.#store(id), ifAbsent: true }),
      () => ({ ...this.#store(this.#newId()), userLimit }),
      () => save('merge'),
      () => save('merge'),
      () => save('reject'),
      () => ({ type: 'patch', id, ifRevision: random.pick([null, revision]), set, unset: [] }),
      () => ({ type: 'touch', id, ttlMs: random.pick([null, 100, 86_400_000]) }),
      () => ({ type: 'persist', id }),
      () => ({ type: 'increment', id, field: 'visits', by: 1, create: true, ttlMs: null }),
      () => ({ type: 'regenerate', id, newId: this.#newId() }),
      () => ({ type: 'take', id }),
      () => ({ type: 'delete', ids: [id] }),
      () => ({ type: 'delete-by-user', user }),
      () => ({ type: 'scoped-delete', ...scoped({ type: 'revoke-sessions', user, prefix: 's' }) }),
      () => ({ type: 'scoped-write', ...scoped(this.#store(id)) }),
      () => ({ type: 'create-token', ...token, ...verifierOf(random.bytes(16)) }),
      () => ({ type: 'revoke-token', name: token.name }),
      () => ({ type: 'delete-unchanged', sessions: [{ id, revision }] }),
      () => ({
        type: 'load-members',
        id,
        ifRevision: revision,
        kind: 'hash',
        base: null,
        ttlMs: null,
        tags: [],
        members,
      }),
      () => ({
        type: 'txn',
        guards: [random.chance(0.5) ? { type: 'revision', id, revision } : { type: 'exists', id }],
        thenDo: [this.#store(this.#id())],
        elseDo: [{ type: 'delete', ids: [this.#id()] }],
      }),
    ])();
  }

  /** What a leader logs for Redis commands: a pipelined round, or an exclusive one. */
  #round(count: number): Command[] {
    const { machine, log } = this.#node;
    const isExclusive = this.#random.chance(0.3);
    const ids = new Set(Array.from({ length: isExclusive ? 1 : count }, () => this.#id()));
    return [...ids].map((id, position) => {
      const record = machine.get(id);
      const isLive = record !== undefined && (record.expiresAt ?? Infinity) > this.timeMs;
      const read = { id, revision: isLive ? record.revision : null, expiresAt: isLive ? record.expiresAt : null };
      const change: Effect =
        isLive && record.collectionBytes > 0
          ? edit(id, 'hash', id, [addition('hash', this.#value(), 1)])
          : this.#random.pick([
              this.#store(id),
              edit(id, 'hash', null, additions('hash', 20)),
              { type: 'delete', ids: [id] },
            ]);
      const guard = !isExclusive && { dependencies: { round: log.nextIndex - 1, position, reads: [read] } };
      return { ...effects(change), revision: machine.revision, index: log.nextIndex, ...guard };
    });
  }

  #store(id: string): ReturnType<typeof store> {
    const padding = '.'.repeat(this.#random.chance(0.03) ? 1_500 : 100);
    return store(id, { data: encodeValue({ role: this.#value(), padding }), user: this.#user() });
  }

  /** A client may hold an earlier read, even of an earlier session with this ID. */
  #revisionOf(id: string): number {
    const current = this.#node.machine.get(id)?.revision;
    if (current !== undefined && (!this.#read.has(id) || this.#random.chance(0.7))) this.#read.set(id, current);
    return this.#read.get(id) ?? 1;
  }

  /** One write in four goes to a session that was used just before. */
  #id(): string {
    const id = this.#random.pick(
      this.#used.length > 0 && this.#random.chance(0.25) ? this.#used.slice(-20) : this.#ids,
    );
    this.#used.push(id);
    return id;
  }

  #newId(): string {
    const id = `s${this.#ids.length}`;
    this.#ids.push(id);
    this.#used.push(id);
    return id;
  }

  #user(): string {
    return `u${this.#random.below(this.#sessions / 2)}`;
  }

  #value(): string {
    this.#values += 1;
    return `v${this.#values}`;
  }
}
