/**
 * Replays a log on a state that has lost sessions. Without them, their commands would fail, all later revisions would
 * shift, and conditional writes to other keys would be refused. So a placeholder stands in for a lost session from the
 * first command that names it, and is dropped after the replay.
 */
import {
  type Answers,
  affectedUsers,
  type BatchCommand,
  type ClientCommand,
  type Command,
  decodeBatch,
  type Effect,
  encodeBatch,
  encodeCommandBody,
  encodeValue,
} from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { nameOf } from '../clients/client-record.ts';
import { bornAheadMs } from '../clients/client-table.ts';
import { hashId } from '../hash.ts';
import type { LoaderOptions } from '../machine-loader.ts';
import type { MachineState } from '../machine-state.ts';
import { RecordStore } from '../records/record-store.ts';
import { UserRosters } from '../records/user-rosters.ts';
import type { RestoreState } from '../restore/restore-state.ts';
import { SessionMachine } from '../session-machine.ts';
import type { TableStore } from '../tables/table-store.ts';
import type { LogEntry, Reply, SessionMachineOptions, SessionRecord } from '../types.ts';
import { isRoutine, type LoggedWrite, loggedWrite, namedIds, unwrapped } from './logged-writes.ts';
import type { Salvage } from './snapshot-salvage.ts';

interface Opened {
  readonly machine: SessionMachine;
  readonly state: MachineState;
  readonly store: TableStore;
  readonly hashBytes: SessionMachineOptions['hashBytes'];
}

export class LossyReplay {
  readonly machine: SessionMachine;
  /** Lost sessions that the log names. Whatever is stored under these IDs is wrong. */
  readonly touchedIds = new Set<string>();
  /** Those of them that were not lost themselves: copied from a lost one, or created despite a lost tombstone. */
  readonly derivedIds = new Set<string>();
  /** Writes to other keys whose outcome may differ from the one that was acknowledged. */
  readonly uncertainWrites: LoggedWrite[] = [];
  /** A restore was committed without its sessions, which were lost. */
  hasLostRestore = false;
  readonly #opened: Opened;
  readonly #salvage: Salvage;
  /** The restore whose upload is lost, and the revision that it had reserved. */
  readonly #emptied: { readonly restore: RestoreState | null; readonly revision: number } | undefined;
  #lastCompleted: RestoreState | null;
  /** No client that was born later can have been in the checkpoint. */
  readonly #bornMsMax: number;

  private constructor(opened: Opened, salvage: Salvage) {
    const { restore } = opened.state;
    this.machine = opened.machine;
    this.#opened = opened;
    this.#salvage = salvage;
    this.#bornMsMax = opened.state.logTimeMs + bornAheadMs;
    this.#emptied = salvage.restore === 'emptied' ? { restore, revision: restore?.revision ?? 0 } : undefined;
    this.#lastCompleted = restore?.phase === 'done' ? restore : null;
  }

  static isNeededAfter({ lostHashes, unidentified, tombstones, restore, survivingClients }: Salvage): boolean {
    if (survivingClients !== undefined) return true;
    return lostHashes.size > 0 || unidentified > 0 || tombstones > 0 || restore === 'emptied';
  }

  /** @param engine holds the salvaged state */
  static async open(engine: Engine, options: SessionMachineOptions, salvage: Salvage): Promise<LossyReplay> {
    let loaded: Pick<Opened, 'state' | 'store'> | undefined;
    const loader: LoaderOptions = {
      ...options,
      onLoaded: (state, store) => {
        loaded = { state, store };
      },
    };
    const machine = await SessionMachine.open(engine, loader);
    if (loaded === undefined) throw new Error('the engine holds no checkpoint');
    return new LossyReplay({ ...loaded, machine, hashBytes: options.hashBytes }, salvage);
  }

  apply(entry: LogEntry): void {
    if (entry.payload.length === 0) {
      this.machine.apply(entry);
      return;
    }
    const { header, commands } = decodeBatch(entry.payload);
    const decoded = commands.map(({ operationCode, body }) => unwrapped(operationCode, body));
    const named = new Set<string>();
    const adapted = commands.map((command, i) => this.#adapt(command, decoded[i], named));
    this.#catchUp(decoded[0]);
    const mayNameRestored = decoded.map((command) => this.#mayNameRestored(command));
    const underLimit = decoded.map((command) => this.#sessionsUnderLimit(command));
    const isChanged = adapted.some((command, i) => command !== commands[i]);
    const { replies } = this.machine.apply(isChanged ? { ...entry, payload: encodeBatch(header, adapted) } : entry);
    for (const [i, command] of decoded.entries()) {
      if (command === undefined || isRoutine(command)) continue;
      const others = underLimit[i];
      const mayDiffer = others !== undefined || mayNameRestored[i] || this.#mayBeRepeat(commands[i]);
      if (!mayDiffer && !this.#isUncertain(command, replies[i])) continue;
      const write = loggedWrite(entry.index, command);
      this.uncertainWrites.push({ ...write, ids: [...new Set([...write.ids, ...(others ?? [])])] });
    }
  }

  /** Call after each entry, once its restore is applied. A backup's version of a lost or deleted session is outdated. */
  async afterEntry(): Promise<void> {
    const { state } = this.#opened;
    const { restore } = state;
    if (restore?.phase !== 'done' || restore === this.#lastCompleted) return;
    this.#lastCompleted = restore;
    if (restore === this.#emptied?.restore) {
      this.hasLostRestore = true;
      state.revision = Math.max(state.revision, this.#emptied.revision);
    }
    const { lostHashes, hasLostTombstone } = this.#salvage;
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await this.machine.list({ filter: {}, limit: 1_000, cursor, withData: false });
      for (const { id } of page.items) {
        const idHash = hashId(id);
        if (lostHashes.has(idHash)) this.touchedIds.add(id);
        else if (hasLostTombstone(idHash) && this.machine.get(id)?.revision === restore.revision) this.#derive(id);
      }
      cursor = page.cursor;
    } while (cursor !== null);
  }

  /** Without the record of its client, a retry is applied again, and a long-lived client's write is refused. */
  #mayBeRepeat(command: BatchCommand | undefined): boolean {
    const { survivingClients } = this.#salvage;
    if (survivingClients === undefined || command?.identity === undefined) return false;
    const { bornMs, clientId } = command.identity;
    return bornMs <= this.#bornMsMax && !survivingClients.has(nameOf(clientId));
  }

  /**
   * A per-user limit that misses a lost session admits a login that was refused, or keeps a session that was dropped.
   * @returns the user's sessions; undefined unless the command has such a limit
   */
  #sessionsUnderLimit(command: Command | undefined): string[] | undefined {
    if (command === undefined || command.type === 'delete-by-user' || command.type === 'revoke-sessions')
      return undefined;
    const users = affectedUsers(command as ClientCommand).filter((user) => this.#salvage.repairedUsers.has(user));
    if (users.length === 0) return undefined;
    const rosters = new UserRosters(this.#opened.store.tables.rosters);
    return users.flatMap((user) => rosters.get(user).ids);
  }

  /** After a lost restore, any session that is missing may have been in the backup. */
  #mayNameRestored(command: Command | undefined): boolean {
    if (!this.hasLostRestore || command === undefined || isRoutine(command)) return false;
    return namedIds(command).some((id) => this.machine.get(id) === undefined);
  }

  /** @param named the IDs in the earlier commands of the entry, which are not applied yet; it is extended */
  #adapt(logged: BatchCommand, command: Command | undefined, named: Set<string>): BatchCommand {
    if (command === undefined) return logged;
    if (command.type === 'restore-chunk' && command.restoreId === this.#emptied?.restore?.id) {
      return { ...logged, body: encodeCommandBody({ ...command, chunk: new Uint8Array(0) }) };
    }
    const revision = ('ifRevision' in command ? command.ifRevision : null) ?? 1;
    // A sweep removes only what has expired.
    const expiresAt = command.type === 'expire' ? 0 : null;
    const effects = command.type === 'effects' ? command.operations : [];
    const sources = new Set(effects.map((effect) => (effect.type === 'collection' ? effect.source : null)));
    for (const id of namedIds(command)) {
      // The leader changed a collection that it had, so a missing one is lost even if its hash is unknown.
      const isLost = this.#salvage.lostHashes.has(hashId(id)) || (sources.has(id) && !named.has(id));
      if (isLost) this.#standIn(id, revision, expiresAt);
      named.add(id);
    }
    if (command.type === 'regenerate' && this.touchedIds.has(command.id)) this.#derive(command.newId);
    if (command.type !== 'effects') return logged;
    const operations = command.operations.map((effect) => this.#adaptEffect(effect));
    // Placeholders, and the revisions that follow them, differ from what the leader read.
    const guard = command.dependencies && { dependencies: { ...command.dependencies, reads: [] } };
    if (guard === undefined && operations.every((effect, i) => effect === command.operations[i])) return logged;
    return { ...logged, body: encodeCommandBody({ ...command, operations, ...guard }) };
  }

  /** A change to the members of a lost collection would be refused, with all other effects of its command. */
  #adaptEffect(effect: Effect): Effect {
    if (effect.type !== 'collection' || effect.source === null || !this.touchedIds.has(effect.source)) return effect;
    this.#derive(effect.store.id);
    return { ...effect.store, data: encodeValue({}) };
  }

  #derive(id: string): void {
    if (!this.touchedIds.has(id)) this.derivedIds.add(id);
    this.touchedIds.add(id);
  }

  /** A command on a placeholder may have had no effect. Redis effects state the revision that the state should have. */
  #catchUp(first: Command | undefined): void {
    const { state } = this.#opened;
    // A deferral has no operations, and states a revision that never occurs.
    if (first?.type === 'effects' && !isRoutine(first)) state.revision = Math.max(state.revision, first.revision ?? 0);
  }

  #isUncertain(command: Command, reply: Reply | undefined): boolean {
    const ids = namedIds(command);
    const lost = ids.filter((id) => this.touchedIds.has(id)).length;
    if (lost > 0 && lost === ids.length) return false;
    if (reply?.ok !== true || ('outcome' in reply.answer && reply.answer.outcome === 'retry')) return true;
    // A deletion by user takes no revision if all its sessions are lost, so later revision checks can fail wrongly.
    if (command.type === 'delete-unchanged') return (reply.answer as Answers['delete-unchanged']).changed > 0;
    if (command.type !== 'txn') return false;
    const { succeeded } = reply.answer as Answers['txn'];
    return lost > 0 || (!succeeded && command.guards.some(({ type }) => type === 'revision'));
  }

  #standIn(id: string, revision: number, expiresAt: number | null): void {
    const { state, store, hashBytes } = this.#opened;
    const idHash = hashId(id);
    if (this.touchedIds.has(id) || this.machine.get(id) !== undefined) return;
    this.touchedIds.add(id);
    const data = encodeValue({});
    const placeholder: SessionRecord = {
      id,
      idHash,
      shard: idHash % state.counters.shards,
      data,
      dataHash: hashBytes(data, 0) >>> 0,
      sizeBytes: data.length,
      collectionBytes: 0,
      createdAt: state.logTimeMs,
      lastAccessedAt: state.logTimeMs,
      accessCount: 0,
      expiresAt,
      ttlMs: null,
      lifetimeMs: null,
      user: null,
      tags: [],
      labelsHash: 0,
      createdRevision: 1,
      revision,
      fieldsRevision: 1,
      fields: [],
      fieldsHash: 0,
    };
    state.counters.add(placeholder);
    new RecordStore(store.tables.sessions, state).put(placeholder);
  }
}
