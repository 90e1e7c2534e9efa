/** Requests that the leader executes, and the effects that it logs in their place. The Redis listener uses them. */

import {
  bytes,
  bytesOrNull,
  choice,
  each,
  integer,
  integerOrNull,
  members,
  nested,
  type Part,
  request,
  response,
  single,
  text,
  trailing,
} from '../../bytes/parts.ts';
import { knownKinds } from '../../collection.ts';
import { decodesVersion, sinceVersion } from '../../machine-versions.ts';
import { systemWrite } from '../definition.ts';
import { type TxnOperation, txnOperation } from '../sessions/txn.ts';
import { assignmentsOf, type UserChange } from '../shared/labels.ts';
import { type CollectionEffect, collectionEffect } from '../shared/member-changes.ts';
import { decodeStoreBody, encodeStoreBody } from '../shared/store-body.ts';
import type { FlushCommand } from './flush.ts';

/** Sent to the leader like any write. The leader logs an `effects` command instead, whose result is the reply. */
export interface ExecuteCommand {
  readonly type: 'execute';
  /** The number of client commands in `input`, for metrics. */
  readonly commands: number;
  /** How many of those commands only read. */
  readonly reads: number;
  /** The encoded Redis commands. */
  readonly input: Uint8Array;
  /** Not encoded. Builds the full input for a retry, if `input` omits script texts that the leader may lack. */
  readonly fallbackInput?: (() => Uint8Array) | undefined;
}

/** An unconditional change of one key. */
export type Effect = SessionEffect | CollectionEffect;
export type SessionEffect = Extract<TxnOperation, { type: 'store' | 'touch' | 'persist' | 'delete' }>;
/** The reasons for a key's change that affect its keyspace notification. */
export type ChangeCause = 'rename_from' | 'rename_to' | 'flush';

export interface Effects {
  readonly operations: readonly Effect[];
  /** `dropped`: a policy kept the commands from creating the key, which it counts. Since state machine version 9. */
  readonly causes: readonly { readonly id: string; readonly cause: ChangeCause | 'dropped' }[];
  /** Not encoded: the leader logs these commands after the effects. */
  readonly flushes?: readonly FlushCommand[] | undefined;
  /** Not encoded. If true, the leader applies no effects, and logs an entry that tells the proposer to retry. */
  readonly isDeferred?: boolean;
  /** Returned to the proposing node. */
  readonly output: Uint8Array;
}

/** The logged changes of an executed request. They are applied atomically, under one revision. */
export interface EffectsCommand extends Omit<Effects, 'flushes' | 'isDeferred'> {
  readonly type: 'effects';
  /**
   * The state revision from which the effects were computed. Without `dependencies`, they apply only at that revision.
   * Null if they depend on no state.
   */
  readonly revision: number | null;
  /**
   * The log index that the leader expected for these effects. At any other index, nothing is applied. Checking
   * `revision` is not enough: if other writes took the place of earlier effects in the log, a different state can have
   * the same revision. Since state machine version 4.
   */
  readonly index?: number;
  /** Present if the effects were computed while earlier entries were unapplied. Since state machine version 4. */
  readonly dependencies?: EffectsDependencies;
}

/** The version of a session that a request read. The expiry is included because a touch does not change the revision. */
export interface KeyRead {
  readonly id: string;
  /** Null: absent or expired. */
  readonly revision: number | null;
  readonly expiresAt: number | null;
}

/** Effects are applied only if all of this holds. */
export interface EffectsDependencies {
  /**
   * The log index just before the round's first entry. A round is a series of requests that the leader executed in
   * order.
   */
  readonly round: number;
  /** The number of earlier effects commands in the round, all of which must have been applied. */
  readonly position: number;
  /** The sessions that were read, except those changed earlier in the round. They must still be unchanged. */
  readonly reads: readonly KeyRead[];
}

export interface EffectsResult {
  /** `retry`: nothing was applied, and the request may be sent again under a new request ID. */
  readonly outcome: 'applied' | 'retry';
  /**
   * Null with `retry`, or for a duplicate request whose output was too long for the deduplication table and is no
   * longer cached.
   */
  readonly output: Uint8Array | null;
}

/** The longest output that is stored in the deduplication table for retries. The limit keeps that table small. */
export const CACHED_OUTPUT_BYTES_MAX = 512;
const cachedOutput: Part<Uint8Array | null> = {
  write: (value, to) => bytesOrNull.write(value !== null && value.length <= CACHED_OUTPUT_BYTES_MAX ? value : null, to),
  read: bytesOrNull.read,
};

/** Asserts that an effect proposed without `execute` changes no collection. Only the leader may compute such changes. */
export function sessionEffect(effect: Effect): SessionEffect {
  if (effect.type === 'collection') throw new Error('a change to a tree was proposed directly');
  return effect;
}

const effect: Part<Effect> = {
  write(value, to) {
    if (value.type !== 'collection') txnOperation.write(value, to);
    else to.push(null, value.kind, value.source, value.pageBytes, encodeStoreBody(value.store));
  },
  read(from, name) {
    if (!from.skipNull()) return txnOperation.read(from, name) as SessionEffect;
    const kind = from.choice('kind', knownKinds());
    const source = from.textOrNull('source');
    const pageBytes = from.integer('pageBytes');
    return collectionEffect(decodeStoreBody(from.bytes('body')), kind, source, pageBytes);
  },
};

const changeCauses = ['rename_from', 'rename_to', 'flush'] as const;
const causesOrDrop = [...changeCauses, 'dropped'] as const;
const cause = single((from, name) =>
  from.choice(name, decodesVersion(sinceVersion.policies) ? causesOrDrop : changeCauses),
);

const keyRead = members<KeyRead>({ id: text, revision: integerOrNull, expiresAt: integerOrNull });

function idsOfEffect(effect: Effect): readonly string[] {
  if (effect.type !== 'collection') return effect.type === 'delete' ? effect.ids : [effect.id];
  return effect.source === null ? [effect.store.id] : [effect.source, effect.store.id];
}

function usersOfEffect(effect: Effect): readonly UserChange[] {
  if (effect.type === 'collection') return assignmentsOf(effect.store);
  return effect.type === 'store' ? assignmentsOf(effect) : [];
}

export const effects = systemWrite({
  type: 'effects',
  code: 143,
  since: sinceVersion.redisExecution,
  grows: true,
  changedIdsOf: ({ operations }: EffectsCommand) => operations.flatMap(idsOfEffect),
  usersOf: ({ operations }) => operations.flatMap(usersOfEffect),
  budget: 'writes',
  isDeletion: false,
  rewrites: false,
  request: request<EffectsCommand>(
    'effects',
    {
      revision: integerOrNull,
      operations: nested(each(effect)),
      causes: nested(each(members({ id: text, cause }))),
      output: bytes,
      index: trailing(integer),
      dependencies: trailing(
        nested(members<EffectsDependencies>({ round: integer, position: integer, reads: each(keyRead) })),
      ),
    },
    // Only the command's size limits the number of items.
    { depthMax: 2, itemsMax: Number.MAX_SAFE_INTEGER },
  ),
  answer: response<EffectsResult>({ outcome: choice('applied', 'retry'), output: cachedOutput }),
});

export const execute = systemWrite({
  type: 'execute',
  code: 142,
  since: sinceVersion.redisExecution,
  usersOf: () => [],
  budget: 'writes',
  isDeletion: false,
  rewrites: false,
  request: request<Omit<ExecuteCommand, 'fallbackInput'>>('execute', {
    commands: integer,
    reads: integer,
    input: bytes,
  }),
  answer: effects.answer,
});
