import { Threshold } from '@holdfast/base';
import { type Command, type CommandType, type Failure, limits, type RequestIdentity } from '@holdfast/protocol';
import type { WorkMeter } from './work-meter.ts';

export const entryWorkBytes = new Threshold('sessions.entryWorkBytes', limits.entryWorkBytesMax, [1_024, 16_384]);

/**
 * The reply to a command that did not run because its log entry's work budget was spent. It is not cached, and the
 * proposer retries.
 */
export const deferral: Failure = {
  code: 'OVERLOADED',
  problem: 'earlier writes in the same batch changed too much data',
};

/**
 * The work budget that each command uses. Deletions have their own, so that other writes cannot starve a logout.
 * `exempt` commands are never deferred: administration does bounded work, and a node has few internal commands in
 * flight.
 */
const accounts: { readonly [T in CommandType]: 'writes' | 'deletions' | 'exempt' } = {
  store: 'writes',
  touch: 'writes',
  refresh: 'writes',
  persist: 'writes',
  patch: 'writes',
  save: 'writes',
  increment: 'writes',
  regenerate: 'writes',
  take: 'writes',
  txn: 'writes',
  'load-members': 'writes',
  'scoped-write': 'writes',
  effects: 'writes',
  execute: 'writes',
  'redis-write': 'writes',
  'redis-set': 'writes',
  'redis-expire': 'writes',
  'redis-flush': 'writes',
  'redis-begin-flush': 'writes',
  'restore-copy': 'writes',
  delete: 'deletions',
  'delete-by-user': 'deletions',
  'delete-unchanged': 'deletions',
  'revoke-sessions': 'deletions',
  'scoped-delete': 'deletions',
  'restore-begin': 'exempt',
  'restore-chunk': 'exempt',
  'restore-commit': 'exempt',
  'restore-drop': 'exempt',
  'backup-hold': 'exempt',
  'backup-release': 'exempt',
  'create-token': 'exempt',
  'revoke-token': 'exempt',
  'set-quota': 'exempt',
  'quota-baseline': 'exempt',
  flush: 'exempt',
  evict: 'exempt',
  expire: 'exempt',
  reclaim: 'exempt',
  access: 'exempt',
  'allocate-member': 'exempt',
  'update-member': 'exempt',
  'set-version': 'exempt',
  'set-wall-offset': 'exempt',
  mark: 'exempt',
};

/** Defers a log entry's commands once its work budget is spent. The first command always runs. */
export class EntryBudget {
  readonly #work: WorkMeter;
  #deletionBytes = 0;
  /** The work meter's value when the previous command began, if that command was a deletion. */
  #deletionFrom: number | undefined;
  #deferredClients: Set<string> | undefined;

  constructor(work: WorkMeter) {
    this.#work = work;
    work.beginEntry();
  }

  /** Must be called before each command, in order. */
  defers({ type }: Command, identity: RequestIdentity | undefined): boolean {
    const { bytes, isEnforced } = this.#work;
    this.#deletionBytes += bytes - (this.#deletionFrom ?? bytes);
    const account = accounts[type];
    this.#deletionFrom = account === 'deletions' ? bytes : undefined;
    if (!isEnforced || account === 'exempt' || !entryWorkBytes.isReachedBy(bytes)) return false;
    const client = identity?.clientId.join() ?? '';
    this.#deferredClients ??= new Set();
    // A deletion must not overtake a write of its own client.
    const mayPass = account === 'deletions' && !this.#deferredClients.has(client);
    if (mayPass && !entryWorkBytes.isReachedBy(this.#deletionBytes)) return false;
    this.#deferredClients.add(client);
    return true;
  }
}
