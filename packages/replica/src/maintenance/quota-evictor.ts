import { evictOldest, Threshold } from '@holdfast/base';
import { filtersOfScope, type ListItem, limits } from '@holdfast/protocol';
import { logicalBytes, type Quota, quotaBytesOf, type SessionMachine } from '@holdfast/sessions';
import type { SystemCommands } from '../writes/system-commands.ts';

const COMMAND_TIMEOUT_MS = 5_000;
/** Eviction commands proposed at once. A single one would fall behind the many writes that clients have in flight. */
const COMMANDS_IN_FLIGHT = 4;
/** A search keeps at most this many eviction candidates, or a tenth of the quota's sessions if that is more. */
const candidatesMax = new Threshold('replica.evictionCandidatesMax', 100_000, [1, 4]);
/** To bound memory, a long ID counts as several candidates: `ceil(id.length / CANDIDATE_ID_LENGTH)`. */
const CANDIDATE_ID_LENGTH = 64;

export interface EvictorPorts {
  readonly commands: SystemCommands;
  readonly isLeader: () => boolean;
  /** The time on the cluster's shared clock. */
  readonly nowMs: () => number;
}

/**
 * Evicts sessions for one quota. Finding the oldest sessions takes a scan. If the scan began only once the quota was
 * full, usage could grow so far during it that writes are refused. So `search` finds candidates ahead of time, and
 * `evict` takes from them. The two may run concurrently.
 */
export class QuotaEvictor {
  readonly #machine: SessionMachine;
  readonly #quota: Readonly<Quota>;
  readonly #ports: EvictorPorts;
  /** The IDs of the sessions to evict, with the least recently used last. */
  #candidates: string[] = [];
  #found = 0;

  constructor(machine: SessionMachine, quota: Readonly<Quota>, ports: EvictorPorts) {
    this.#machine = machine;
    this.#quota = quota;
    this.#ports = ports;
  }

  get isRunningLow(): boolean {
    return this.#candidates.length < 0.75 * this.#found;
  }

  get hasCandidates(): boolean {
    return this.#candidates.length > 0;
  }

  /** @returns whether the search found enough candidates to justify its scans */
  async search(): Promise<boolean> {
    const [machine, quota] = [this.#machine, this.#quota];
    const nowMs = this.#ports.nowMs();
    // Ages count from the time at which a session becomes evictable, `evictAfterMs` after its last use.
    const lastUsedMs = Math.floor(nowMs) - (quota.limits.evictAfterMs ?? 0);
    const weigh = (id: string) => Math.ceil(id.length / CANDIDATE_ID_LENGTH);
    const found: { readonly id: string; readonly usedMs: number }[] = [];
    await evictOldest<ListItem>(
      {
        visit: async (add) => {
          for (const filter of filtersOfScope(quota.limits)) {
            await machine.count({ ...filter, accessedBefore: lastUsedMs + 1 }, nowMs, (id, head) => {
              if (quota.mayEvict(head, nowMs)) add(lastUsedMs - head.lastAccessedAt, weigh(id));
            });
          }
        },
        olderThan: (ageMs) => this.#list(Math.floor(lastUsedMs - ageMs) + 1, nowMs),
        ageOf: ({ metadata }) => lastUsedMs - metadata.lastAccessedAt,
        weightOf: ({ id }) => weigh(id),
        remove: async (items) => {
          for (const { id, metadata } of items) found.push({ id, usedMs: metadata.lastAccessedAt });
          return items.length;
        },
      },
      (total) => (candidatesMax.isExceededBy(total) ? Math.max(candidatesMax.value, quota.sessions / 10) : total),
    );
    this.#candidates = found.sort((left, right) => right.usedMs - left.usedMs).map(({ id }) => id);
    this.#found = found.length;
    return found.length > quota.sessions / 20;
  }

  /** Evicts until usage is down to 90% of the quota, or the candidates run out. */
  async evict(): Promise<void> {
    while (this.#ports.isLeader()) {
      const ids = this.#take(COMMANDS_IN_FLIGHT * limits.idsPerCommandMax);
      if (ids.length === 0) return;
      const commands: Promise<void>[] = [];
      while (ids.length > 0) commands.push(this.#propose(ids.splice(0, limits.idsPerCommandMax)));
      await Promise.all(commands);
    }
  }

  /** Takes enough of the oldest candidates to bring usage down to 90% of the quota. */
  #take(countMax: number): string[] {
    const nowMs = this.#ports.nowMs();
    const ids: string[] = [];
    let { sessions, sizeBytes } = this.#quota.excess;
    let takenBytes = 0;
    while ((sessions > 0 || sizeBytes > 0) && ids.length < countMax && takenBytes < limits.batchBytesMax) {
      const id = this.#candidates.pop();
      if (id === undefined) break;
      const record = this.#machine.get(id);
      if (record === undefined || !this.#quota.mayEvict(record, nowMs)) continue;
      ids.push(id);
      takenBytes += id.length;
      sessions -= 1;
      sizeBytes -= quotaBytesOf(id, logicalBytes(record));
    }
    return ids;
  }

  async #propose(ids: readonly string[]): Promise<void> {
    const { prefix, db } = this.#quota.limits;
    for (let rest = ids; rest.length > 0;) {
      const command = { type: 'evict', prefix, db, ids: rest } as const;
      const { left } = await this.#ports.commands.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });
      rest = rest.slice(rest.length - left);
    }
  }

  async *#list(accessedBefore: number, nowMs: number): AsyncGenerator<readonly ListItem[]> {
    for (const scopeFilter of filtersOfScope(this.#quota.limits)) {
      const filter = { ...scopeFilter, accessedBefore };
      let cursor: string | null = null;
      do {
        if (!this.#ports.isLeader()) return;
        const page = await this.#machine.list({ filter, limit: limits.listLimitMax, cursor }, nowMs);
        yield page.items.filter(({ metadata }) => this.#quota.mayEvict(metadata, nowMs));
        cursor = page.cursor;
      } while (cursor !== null);
    }
  }
}
