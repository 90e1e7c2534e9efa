/** GET and unconditional SET, the most frequent commands: each is one request, and needs no `Keyspace`. */
import type { Requester } from '@holdfast/frontend';
import {
  type Failure,
  legacyLimits,
  passingCopy,
  RequestError,
  type Session,
  type SessionEffect,
  type StateView,
  storeCommand,
} from '@holdfast/protocol';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { decodeText, encodeText, textIn } from '../values/text-value.ts';
import { typeOf } from '../values/value.ts';
import { replyErrorOf, wrongType } from './problems.ts';
import { sliceBytes } from './run.ts';
import { type Outcome, plainCall, type Unit } from './unit.ts';

/** Undefined unless all units are unconditional SETs. */
export function plainStores(units: readonly Unit[]): SessionEffect[] | undefined {
  const stores: SessionEffect[] = [];
  for (const unit of units) {
    const call = plainCall(unit);
    const set = call?.plainSet;
    if (call === undefined || set === undefined) return undefined;
    stores.push(storeCommand(call.key, encodeText(set.value), set.ttlMs === undefined ? {} : { ttlMs: set.ttlMs }));
  }
  return stores;
}

export function setString(requester: Requester, store: SessionEffect, done: (reply: Reply) => void): void {
  requester.send(store, {
    reply: () => done(ok),
    fail: (_, failure) => done(replyErrorOf(new RequestError(failure), false)),
  });
}

export function getString(requester: Requester, id: string, done: (reply: Reply) => void): void {
  const query = { type: 'get', id, stale: false, skipsCollection: true } as const;
  requester.send(query, {
    reply(_, __, session) {
      requester.service.meter.countLookup(true);
      done(replyOf((session as Session).data, passingCopy));
    },
    fail(_, failure) {
      if (failure.code === 'NOT_FOUND') requester.service.meter.countLookup(false);
      done(replyToFailedGet(failure));
    },
  });
}

function replyToFailedGet(failure: Failure): Reply {
  if (failure.code === 'NOT_FOUND') return null;
  // Only a collection can be too large to read.
  const isCollection = failure.code === 'TOO_LARGE' && failure.sizeBytes > legacyLimits.valueBytesMax;
  return isCollection ? new ReplyError(wrongType) : replyErrorOf(new RequestError(failure), true);
}

/** Reads the first units, at least one. Undefined unless all are GETs. */
export function plainGets(units: readonly Unit[], view: StateView): Outcome[] | undefined {
  if (!units.every((unit) => plainCall(unit)?.isGet === true)) return undefined;
  const outcomes: Outcome[] = [];
  let sizeBytes = 0;
  for (const { calls } of units) {
    const found = view.read(calls[0]?.key ?? '', true);
    calls[0]?.requester.service.meter.countLookup(found !== null);
    const data = found?.data;
    outcomes.push({ reply: found === null ? null : data === undefined ? new ReplyError(wrongType) : replyOf(data) });
    sizeBytes += data?.length ?? 0;
    if (sliceBytes.isExceededBy(sizeBytes)) break;
  }
  return outcomes;
}

/** @param copy needed if `data` is the node's own memory, which it may reuse */
function replyOf(data: Uint8Array, copy?: (bytes: Uint8Array) => Uint8Array): Reply {
  const text = textIn(data);
  if (text !== undefined) return copy?.(text) ?? text;
  // A hash, a set, or what another program has stored.
  try {
    return typeOf(data) === 'string' ? decodeText(data) : new ReplyError(wrongType);
  } catch (error) {
    return replyErrorOf(error, true);
  }
}
