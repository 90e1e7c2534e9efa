import { Threshold } from '@holdfast/base';
import {
  type BatchCommand,
  type Command,
  decodeBatch,
  type Failure,
  type RequestIdentity,
  sinceVersion,
  withDecodersOf,
} from '@holdfast/protocol';
import type { ConfState, LogIndex, Term } from '@holdfast/raft';
import type { ClientTable } from './clients/client-table.ts';
import { type CommandRunner, decodeOrFailure } from './commands/command-runner.ts';
import { type Context, refused } from './commands/context.ts';
import { retryExecution } from './commands/effects-command.ts';
import { deferral, EntryBudget } from './commands/entry-budget.ts';
import type { EventLog } from './events/event-log.ts';
import { hashId } from './hash.ts';
import { GROUP_LENGTH } from './records/record-store.ts';
import { afterEntry, beforeEntry } from './restore/restore-commands.ts';
import type { Restores } from './restore/restores.ts';
import type { Applied, ApplyObserver, LogEntry, Reply } from './types.ts';
import { refuseAbove } from './versions.ts';

/** After this much work within a log entry, memory is freed before the next command. No reply depends on this value. */
const freeAfterBytes = new Threshold('sessions.tidyAfterBytes', 4 * 1_048_576, [1, 8_192]);

/** Lets the recovery of damaged data skip or replace a logged command. @param workBytes the entry's work so far */
export type CommandFilter = (
  logged: BatchCommand,
  decoded: Command,
  workBytes: number,
  run: (command: Command | Failure, identity: RequestIdentity | undefined) => Reply,
) => Reply;

interface ApplierParts {
  readonly context: Context;
  readonly runner: CommandRunner;
  readonly clients: ClientTable;
  readonly events: EventLog;
  readonly restores: Restores;
  /** Frees memory by evicting cached records. No command may be running. */
  readonly memory: { freeMemory(): void };
  readonly observer: ApplyObserver | undefined;
  readonly erasedIndex: LogIndex;
}

/**
 * Applies log entries in order: advances log time, expires state such as idle clients and abandoned restores, and runs
 * the commands, deduplicating those with a request identity.
 */
export class EntryApplier {
  readonly #parts: ApplierParts;
  #isApplying = false;

  constructor(parts: ApplierParts) {
    this.#parts = parts;
  }

  /** Whether an entry is partly applied. It stays true after an entry has failed. */
  get isApplying(): boolean {
    return this.#isApplying;
  }

  /** @throws {RequestError} if the entry is damaged or needs a newer release. The node must then stop. */
  apply(entry: LogEntry, revisionMax: number, filter?: CommandFilter): Applied {
    return withDecodersOf(this.#parts.context.state.version, () => this.#apply(entry, revisionMax, filter));
  }

  #apply({ index, term, payload }: LogEntry, revisionMax: number, filter?: CommandFilter): Applied {
    this.#checkNext(index);
    if (payload.length === 0) {
      this.#advance(index, term);
      return { index, header: undefined, commands: [], replies: [], workBytes: 0 };
    }
    const { context, clients, events, memory, observer, erasedIndex } = this.#parts;
    const { state, times, versions, work } = context;
    const { header, commands } = decodeBatch(payload, versions.max);
    // All are decoded before one is run: an unknown command must not leave half an entry applied.
    const decoded = commands.map((command) => this.#decode(command));
    const timeMs = Math.max(state.logTimeMs, header.timeMs);
    context.history.beginEntry(timeMs);
    if (state.version >= sinceVersion.eventDetails) events.dropOld(timeMs);
    times.timeMs = timeMs;
    state.logTimeMs = timeMs;
    clients.forgetIdle(timeMs);
    beforeEntry(context, commands.length);
    this.#isApplying = true;
    const replies: Reply[] = [];
    const budget = new EntryBudget(work);
    const observe = observer?.(
      index,
      state,
      (id) => context.records.evictAndGet(id, hashId(id))?.revision,
      (id) => context.tombstones.get({ id, idHash: hashId(id) }, timeMs),
    );
    let freedAtBytes = 0;
    for (const logged of commands) {
      if (state.revision >= revisionMax) break;
      const next = replies.length;
      if (next % GROUP_LENGTH === 0) context.records.prefetch(decoded.slice(next, next + GROUP_LENGTH).map(idHashOf));
      const command = decoded[next];
      if (command === undefined) throw new Error('a command was lost in decoding');
      const reply =
        filter === undefined || !('type' in command)
          ? this.#run(command, logged.identity, budget, index)
          : filter(logged, command, work.bytes, (other, identity) => this.#run(other, identity, budget, index));
      replies.push(reply);
      observe?.(command, logged.identity, reply);
      if (freeAfterBytes.isReachedBy(work.bytes - freedAtBytes)) {
        memory.freeMemory();
        freedAtBytes = work.bytes;
      }
    }
    afterEntry(context, events, revisionMax);
    if (index <= erasedIndex) {
      context.history.erase();
      events.erasedRevision = state.revision;
    }
    memory.freeMemory();
    this.#isApplying = false;
    this.#advance(index, term);
    return { index, header, commands, replies, workBytes: work.bytes };
  }

  applyConfChange(index: LogIndex, term: Term, conf: ConfState): void {
    this.#checkNext(index);
    this.#parts.context.state.members.applyConf(conf);
    this.#advance(index, term);
  }

  #run(command: Command | Failure, identity: RequestIdentity | undefined, budget: EntryBudget, index: LogIndex): Reply {
    const { context, runner, clients } = this.#parts;
    let run = (): Reply => runner.run(command, index, identity?.actor);
    if ('type' in command && budget.defers(command, identity)) {
      if (command.type !== 'effects' || command.revision === null) return refused(deferral);
      // The leader computed these writes from an earlier state, so they would be stale if deferred. Reply `retry`, so
      // that the request is executed again under a new ID. Cache that reply, or a duplicate with the old ID could still
      // be applied.
      run = retryExecution;
    }
    return identity === undefined ? run() : clients.once(identity, context.times.timeMs, run);
  }

  /** Refuses a command that needs a newer state machine version, although no correct leader proposes one. */
  #decode({ operationCode, body }: BatchCommand): Command | Failure {
    const { state, versions } = this.#parts.context;
    const needed = versions.ofCommand(operationCode, body);
    return refuseAbove(state.version, needed) ?? decodeOrFailure(this.#parts.context, operationCode, body);
  }

  #checkNext(index: LogIndex): void {
    const { appliedIndex } = this.#parts.context.state;
    if (this.#parts.restores.isMoving) throw new Error(`entry ${index} while a restore is not finished`);
    if (index !== appliedIndex + 1) throw new Error(`entry ${index} cannot follow applied entry ${appliedIndex}`);
  }

  #advance(index: LogIndex, term: Term): void {
    const { state } = this.#parts.context;
    state.appliedIndex = index;
    state.appliedTerm = term;
  }
}

function idHashOf(command: Command | Failure): number {
  return 'type' in command && 'id' in command ? hashId(command.id) : 0;
}
