import {
  type Answers,
  type Failure,
  type GroupTotals,
  isRequestError,
  type Operation,
  RequestError,
  type RequestOf,
  type Session,
  type SessionMetadata,
  type StateQuery,
} from '@holdfast/protocol';
import {
  expiryAfterTouch,
  isLive,
  metadataOf,
  requireNativeData,
  type SessionMachine,
  type SessionRecord,
} from '@holdfast/sessions';
import type { UncountedReads } from '../maintenance/access-counter.ts';
import type { ReadCounter } from '../maintenance/read-counter.ts';
import type { Sweeper } from '../maintenance/sweeper.ts';
import type { Backups } from '../state/backups.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import { mayHaveExpired } from './clock-lag.ts';
import { ExpiryWaits } from './expiry-waits.ts';
import type { LeaseReads } from './lease-reads.ts';
import { memberPage } from './member-page.ts';
import type { PageQueue } from './page-queue.ts';
import { asFailure, asReadFailure, COMMAND_TIMEOUT_MS, isEngineFailure } from './read-failures.ts';
import type { ReadPacer } from './read-pacer.ts';
import { isSessionQuery, type SessionQuery, type WaitingRead } from './read-rounds.ts';
import type { ViewReads, ViewWaits } from './view-reads.ts';
import type { Watches } from './watches.ts';

const notReplicated: Failure = { code: 'NOT_READY', problem: 'the first read of a session could not be replicated' };

export interface QueriesPorts {
  readonly machine: () => SessionMachine;
  readonly sweeper: Sweeper;
  readonly commands: SystemCommands;
  readonly accesses: ReadCounter;
  readonly leases: Pick<LeaseReads, 'count' | 'askLeader'>;
  readonly views: ViewReads;
  readonly pacer: ReadPacer;
  readonly pages: Readonly<Record<'scans' | 'users', PageQueue>>;
  readonly watches: Watches;
  readonly backups: Backups;
  /** This node's estimate of log time, the cluster-wide clock that timestamps entries. */
  readonly nowMs: () => number;
  readonly notReady: () => Failure | undefined;
  readonly engineStats: () => Promise<Record<string, number | string>>;
  readonly keys: (rotate: boolean) => Promise<Answers['keys']>;
}

/** Answers queries from the applied state. The caller has made sure that the state is recent enough. */
export class Queries {
  readonly #ports: QueriesPorts;
  readonly #expiries: ExpiryWaits;
  readonly #viewWaits: ViewWaits = {
    forExpiry: (read, found) => this.#expiries.hold(read, found),
    forCounts: (read, nowMs) => this.#awaitCounts(read, nowMs),
  };

  constructor(ports: QueriesPorts) {
    this.#ports = ports;
    this.#expiries = new ExpiryWaits({ ...ports, resume: (...resumed) => this.#afterTime(...resumed) });
  }

  prepare(reads: readonly WaitingRead[]): void {
    const ids: string[] = [];
    for (const { query } of reads) {
      if (isSessionQuery(query)) ids.push(query.id);
      else if (query.type === 'view' && query.ids?.length === 1) ids.push(query.ids[0] as string);
    }
    this.#ports.machine().prefetch(ids, reads[0]?.query.type !== 'view');
  }

  /** @param nowMs estimated log time, read after the query arrived */
  serve(read: WaitingRead, nowMs: number): void {
    const { query } = read;
    if (isSessionQuery(query)) this.#lookUp(read, query.id, () => this.#serveSession(read, query, nowMs));
    else if (query.type === 'view') this.#ports.views.serve(read, query, nowMs, this.#viewWaits);
    else if (query.type === 'watch') this.#ports.watches.submit(query, read.target, read.number);
    else this.#serveOther(read, query, nowMs);
  }

  serveLocally(read: WaitingRead): void {
    const { query } = read;
    const { nowMs, views } = this.#ports;
    if (isSessionQuery(query)) this.#lookUp(read, query.id, () => this.#serveStale(read, query));
    else if (query.type === 'view') views.serve(read, query, nowMs());
    else this.serve(read, nowMs());
  }

  #serveStale(read: WaitingRead, query: SessionQuery): void {
    const record = this.#ports.machine().get(query.id);
    const nowMs = this.#ports.nowMs();
    // Only a stale read may judge expiry by this node's own clock, since it promises no consistency.
    if (record !== undefined && !isLive(record, nowMs)) notFound(read, query.id);
    else this.#respondWithSession(read, query, record, nowMs);
  }

  /**
   * Session totals for each group of IDs. First removes the sessions expired by `sweepUntilMs`, if given, but does not
   * wait for a mass expiry to finish.
   */
  async totals(groupOf: (id: string) => number, sweepUntilMs?: number): Promise<ReadonlyMap<number, GroupTotals>> {
    const { sweeper, machine } = this.#ports;
    try {
      if (sweepUntilMs !== undefined) await sweeper.catchUp(sweepUntilMs);
      return await machine().census.totals(groupOf);
    } catch (error) {
      throw new RequestError(asReadFailure(error));
    }
  }

  #lookUp(read: WaitingRead, id: string, serve: () => void): void {
    const { pacer } = this.#ports;
    if (pacer.isBehind)
      pacer.lookUp(
        read,
        id,
        () => this.#serveSafely(read, serve),
        () => this.#lookUp(read, id, serve),
      );
    else this.#serveSafely(read, serve);
  }

  #serveOther(read: WaitingRead, query: OtherQuery, nowMs: number): void {
    const serve = (): Promise<void> =>
      this.#execute(query, nowMs).then(
        (response) => read.target.reply(read.number, query.type, response),
        (error) => read.target.fail(read.number, query.type === 'cleanup' ? asFailure(error) : asReadFailure(error)),
      );
    // The sessions of one user are found without a scan, and must not wait behind slow scans.
    if (query.type === 'list') this.#ports.pages[query.filter.user === undefined ? 'scans' : 'users'].add(read, serve);
    else void serve();
  }

  /** Fails the read with a retryable error if its lookup finds the engine damaged. The engine itself stops the node. */
  #serveSafely(read: WaitingRead, serve: () => void): void {
    try {
      serve();
    } catch (error) {
      if (!isEngineFailure(error) && !isRequestError(error)) throw error;
      read.target.fail(read.number, asFailure(error));
    }
  }

  #serveSession(read: WaitingRead, query: SessionQuery, nowMs: number): void {
    const { accesses, leases } = this.#ports;
    const machine = this.#ports.machine();
    const record = machine.get(query.id);
    if (read.leaseTerm !== undefined) {
      if (record !== undefined && mayHaveExpired(record, nowMs)) {
        leases.askLeader(read);
        return;
      }
      if (read.isCounted !== true) leases.count();
    }
    if (record !== undefined && !isLive(record, Math.max(nowMs, machine.logTimeMs))) {
      const found = { ids: [query.id], isAheadOfLog: isLive(record, machine.logTimeMs), nowMs };
      if (!this.#expiries.hold(read, found)) notFound(read, query.id);
    } else if (countsAccess(query) && !read.isCounted && record !== undefined && accesses.isFirstRead(record)) {
      accesses.count(record, nowMs);
      this.#awaitCounts(read, nowMs);
    } else this.#respondWithSession(read, query, record, nowMs);
  }

  /**
   * Delays an evictable session's first read until its read count is replicated, and then reruns it. Otherwise a quota
   * could evict the session as never read, although a client has seen it.
   */
  #awaitCounts(read: WaitingRead, nowMs: number): void {
    const { accesses, notReady } = this.#ports;
    void accesses.replicateFirstReads().then((isApplied) => {
      const failure = isApplied ? notReady() : notReplicated;
      if (failure === undefined) this.serve({ ...read, isCounted: true }, nowMs);
      else read.target.fail(read.number, failure);
    });
  }

  #afterTime(read: WaitingRead, mayWait: boolean, notBeforeMs: number): void {
    const { query } = read;
    const machine = this.#ports.machine();
    const nowMs = Math.max(notBeforeMs, machine.logTimeMs);
    if (query.type === 'view') {
      const waits: ViewWaits = {
        forExpiry: (again, found) => (mayWait || found.isAheadOfLog) && this.#expiries.hold(again, found),
      };
      // The first run has counted its reads of the other keys.
      this.#ports.views.serve({ ...read, isCounted: true }, query, nowMs, waits);
    }
    if (!isSessionQuery(query)) return;
    this.#serveSafely(read, () => this.#respondWithSession(read, query, machine.get(query.id), nowMs));
  }

  #respondWithSession(read: WaitingRead, query: SessionQuery, record: SessionRecord | undefined, nowMs: number): void {
    const { machine, accesses, pacer } = this.#ports;
    if (record === undefined || !isLive(record, machine().logTimeMs)) {
      notFound(read, query.id);
      return;
    }
    const { id } = query;
    if (query.type === 'meta') {
      read.target.reply(read.number, 'meta', metadataWith(record, accesses.pending(record)));
      return;
    }
    // If this read is being rerun, its first run already raised the session's read count. Count it again only if the
    // session shows no reads, for example because it was recreated meanwhile.
    const mustCount = countsAccess(query) && (read.isCounted !== true || accesses.isFirstRead(record));
    if (query.type === 'read-members') {
      if (mustCount) accesses.count(record, nowMs);
      read.target.reply(read.number, 'read-members', memberPage(machine(), record, query));
      return;
    }
    if (query.type === 'touch-due') {
      const isDue = isTouchDue(record, query, nowMs);
      const isAccess = !isDue && (query.user ?? record.user) === record.user;
      if (isAccess) accesses.see(record, nowMs);
      // A full counter drops the access, but the caller still needs its time, to decide on a write.
      const { count, lastAccessedAt } = accesses.pending(record);
      const uncounted = { count, lastAccessedAt: Math.max(lastAccessedAt, isAccess ? nowMs : 0) };
      read.target.reply(read.number, 'touch-due', { isDue, metadata: metadataWith(record, uncounted) });
      return;
    }
    const sizeBytes = record.data.length + record.collectionBytes;
    if (pacer.mustWait(sizeBytes)) {
      const isStale = 'stale' in query && query.stale;
      pacer.postpone(read, sizeBytes, () => (isStale ? this.serveLocally(read) : this.serve(read, nowMs)), id);
      return;
    }
    pacer.spend(sizeBytes);
    if (mustCount) accesses.count(record, nowMs);
    const pending = accesses.pending(record);
    // Clients take the cluster's time from the access time of a `get`, so it is current even if no access is counted.
    const metadata = metadataWith(
      record,
      countsAccess(query) ? pending : { count: pending.count, lastAccessedAt: nowMs },
    );
    const session: Session = {
      id,
      data: requireNativeData(record, machine().readPage),
      metadata,
    };
    read.target.reply(read.number, 'get', session);
  }

  async #execute(query: OtherQuery, nowMs: number): Promise<Answers[Operation]> {
    const { machine, sweeper, backups, engineStats, keys } = this.#ports;
    switch (query.type) {
      case 'keys':
        return keys(query.rotate);
      case 'list-tokens':
        return { items: machine().tokens.list() };
      case 'list-quotas':
        return { items: machine().quotas.list() };
      case 'list-policies':
        return { items: machine().policies.list(nowMs) };
      case 'time':
        return { logTimeMs: nowMs, wallOffsetMs: machine().wallOffsetMs };
      case 'cleanup':
        return this.#cleanup(nowMs);
      case 'backup-begin':
        await sweeper.sweep(nowMs);
        return backups.begin(query.since);
      case 'backup-read':
        return backups.read(query.backupId, query.number);
      case 'backup-end':
        return backups.end(query.backupId);
      case 'restore-status':
        return machine().restores.outcome(query.restoreId, query.backup, query.withSalvage, query.backupTimeMs);
      case 'list':
        return this.#list(query, nowMs);
      case 'count': {
        // Whole databases are counted from running totals, which include expired sessions that are not yet swept. If
        // any remain, add a condition that always holds. That forces a scan, which skips them.
        const isSwept = await sweeper.catchUp(nowMs);
        const { filter } = query;
        const count = await machine().count(isSwept ? filter : { ...filter, sizeBytesMin: filter.sizeBytesMin ?? 0 });
        return query.withRestore ? { count, awaitsRestore: machine().restores.recordsMisses } : { count };
      }
      case 'stats': {
        await sweeper.sweep(nowMs);
        return { ...machine().stats(), backendStats: await engineStats() };
      }
    }
  }

  /** If a listed session has expired by `nowMs`, logs an entry that makes the expiry final, and lists again. */
  async #list(query: RequestOf<'list'>, nowMs: number): Promise<Answers['list']> {
    const { machine, commands } = this.#ports;
    let hasExpired = false;
    const page = await machine().list(query, undefined, (_id, { expiresAt }) => {
      hasExpired ||= expiresAt !== null && expiresAt <= nowMs;
    });
    if (!hasExpired) return page;
    await commands.passTime(COMMAND_TIMEOUT_MS);
    return machine().list(query);
  }

  async #cleanup(nowMs: number): Promise<Answers['cleanup']> {
    const { sweeper, commands } = this.#ports;
    const removed = await sweeper.sweep(nowMs);
    const end = { type: 'expire', ids: [], endsCleanup: true } as const;
    const { removedSinceLastCleanup } = await commands.run(end, { timeoutMs: COMMAND_TIMEOUT_MS });
    return { removed, removedSinceLastCleanup };
  }
}

type OtherQuery = Exclude<StateQuery, SessionQuery | RequestOf<'watch'>>;

function countsAccess(query: SessionQuery): boolean {
  return (query.type === 'get' || query.type === 'read-members') && query.noTouch !== true;
}

/** @param nowMs log time */
function isTouchDue(record: SessionRecord, { ttlMs, skipBelow }: RequestOf<'touch-due'>, nowMs: number): boolean {
  const sliding = ttlMs ?? record.ttlMs;
  if (sliding !== record.ttlMs) return true;
  const expiresAt = expiryAfterTouch(record, sliding, nowMs);
  if (sliding === null || expiresAt === null || record.expiresAt === null) return false;
  return expiresAt - record.expiresAt >= skipBelow * sliding;
}

/** The stored metadata, plus the access statistics that this node has not yet replicated. */
function metadataWith(record: SessionRecord, uncounted: UncountedReads): SessionMetadata {
  const metadata = metadataOf(record);
  metadata.lastAccessedAt = Math.max(metadata.lastAccessedAt, uncounted.lastAccessedAt);
  metadata.accessCount += uncounted.count;
  return metadata;
}

function notFound(read: WaitingRead, id: string): void {
  read.target.fail(read.number, { code: 'NOT_FOUND', id });
}
