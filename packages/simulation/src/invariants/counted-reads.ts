import { type Command, decodeBatch, decodeCommandBody, operationCodes } from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import { type Applied, isLive, type LogEntry, type SessionMachine, type SessionRecord } from '@holdfast/sessions';
import { StorageError } from '@holdfast/storage';
import { Violation } from './violation.ts';

/** Entries between checks. Checks are sparse, because reading a session loads it into the cache under test. */
const CHECK_EVERY = 3;
const RECENT_SESSIONS = 16;

interface Total {
  readonly index: LogIndex;
  readonly count: number;
  readonly lastAccessedAt: number;
}

interface ReadSession {
  readonly id: string;
  readonly createdRevision: number;
  /** The session's access statistics after each log entry that updates them. */
  readonly totals: Total[];
}

/** Checks that on every node, a session's `accessCount` is the sum of its `access` commands in the log. */
export class CountedReads {
  readonly #byKey = new Map<string, ReadSession>();
  readonly #sessions: ReadSession[] = [];
  /** The IDs of the requests seen so far, so that a retry is not counted twice. */
  readonly #requests = new Set<string>();
  /**
   * The IDs of sessions created by `regenerate`, whose access count may start above zero. The same is true of all
   * sessions created up to `#inheritedRevision`, for example by a restore.
   */
  readonly #regenerated = new Set<string>();
  #inheritedRevision = 0;
  #index: LogIndex = 0;
  #revision = 0;

  applied(nodeId: NodeId, machine: SessionMachine, entry: LogEntry, applied: Applied, revisionBefore: number): void {
    if (entry.index > this.#index) {
      // A gap in revisions means that entries were applied offline, as in a recovery, so this check missed their
      // accesses.
      if (revisionBefore !== this.#revision) this.#inheritedRevision = revisionBefore;
      this.#note(entry, applied, machine.revision);
      this.#index = entry.index;
      this.#revision = machine.revision;
    }
    if (entry.index % CHECK_EVERY !== 0 || machine.restores.isMoving) return;
    const turn = entry.index / CHECK_EVERY + nodeId;
    const { length } = this.#sessions;
    const session = this.#sessions[length - 1 - (turn % (turn % 2 === 0 ? length : Math.min(length, RECENT_SESSIONS)))];
    try {
      if (session !== undefined) this.#check(nodeId, machine, session, machine.get(session.id));
    } catch (error) {
      // Ignore storage errors here, because the engine also reports them to the node.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  #note({ index, payload }: LogEntry, { replies }: Applied, revision: number): void {
    const { commands = [] } = payload.length > 0 ? decodeBatch(payload) : {};
    for (const [i, { operationCode, body, identity }] of commands.entries()) {
      if (replies[i]?.ok !== true) continue;
      if (operationCode === operationCodes['restore-commit']) this.#inheritedRevision = revision;
      if (![operationCodes.access, operationCodes.regenerate, operationCodes.txn].includes(operationCode)) continue;
      const request = identity && `${identity.clientId.join()} ${identity.sequence}`;
      if (request !== undefined && this.#requests.has(request)) continue;
      if (request !== undefined) this.#requests.add(request);
      this.#noteCommand(index, decodeCommandBody(operationCode, body));
    }
  }

  #noteCommand(index: LogIndex, command: Command): void {
    if (command.type === 'regenerate') this.#regenerated.add(command.newId);
    if (command.type === 'txn')
      for (const part of [...command.thenDo, ...command.elseDo]) this.#noteCommand(index, part);
    if (command.type !== 'access') return;
    for (const { id, createdRevision, count, lastAccessedAt } of command.accesses) {
      const key = `${createdRevision} ${id}`;
      const session = this.#byKey.get(key) ?? { id, createdRevision, totals: [] };
      const last = session.totals.at(-1);
      if (last === undefined) this.#sessions.push(session);
      this.#byKey.set(key, session);
      const latestMs = Math.max(last?.lastAccessedAt ?? 0, lastAccessedAt);
      session.totals.push({ index, count: (last?.count ?? 0) + count, lastAccessedAt: latestMs });
    }
  }

  #check(nodeId: NodeId, machine: SessionMachine, session: ReadSession, record: SessionRecord | undefined): void {
    if (record === undefined || !isLive(record, machine.logTimeMs)) return;
    const { id, createdRevision, accessCount, lastAccessedAt } = record;
    // The record may belong to a later session with the same ID.
    const totals = this.#byKey.get(`${createdRevision} ${session.id}`)?.totals ?? [];
    const expected = totals.findLast(({ index }) => index <= machine.appliedIndex) ?? { count: 0, lastAccessedAt: 0 };
    const mayHaveMore = createdRevision <= this.#inheritedRevision || this.#regenerated.has(id);
    const isRight = mayHaveMore ? accessCount >= expected.count : accessCount === expected.count;
    if (isRight && lastAccessedAt >= expected.lastAccessedAt) return;
    throw new Violation(
      'counted reads',
      `at entry ${machine.appliedIndex} node ${nodeId} has ${accessCount} reads of ${JSON.stringify(id)}, the last at ${lastAccessedAt}; the log has ${expected.count}, the last at ${expected.lastAccessedAt}`,
    );
  }
}
