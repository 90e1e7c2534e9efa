/**
 * A fast path for GET, the most frequent command. Consecutive GETs read one view of the state, bypassing the general
 * command executor.
 */
import { LARGE_READ_BYTES, type Requester } from '@holdfast/frontend';
import {
  type Failure,
  legacyLimits,
  type Operation,
  pooledCopy,
  type QueryView,
  type ReplyTarget,
  RequestError,
  type Session,
  stringHeadBytes,
  type ViewQuery,
} from '@holdfast/protocol';
import { encodeBulk } from '../protocol/encoded-bulk.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { decodeText } from '../values/text-value.ts';
import { typeOf } from '../values/value.ts';
import { replyErrorOf, WRONG_TYPE } from './problems.ts';
import { sliceBytes } from './run.ts';
import { type OnOutcomes, type Outcome, plainCall, type Unit } from './unit.ts';

const absent: Outcome = { reply: null };
const notFound: Failure = { code: 'NOT_FOUND', id: '' };

/** The keys of the commands. Undefined unless all are GETs that count as accesses. */
export function plainGets(units: readonly Unit[]): string[] | undefined {
  return units.every(isPlainGet) ? units.map(keyOf) : undefined;
}

const isPlainGet = (unit: Unit): boolean => plainCall(unit)?.isGet === true && unit.isNoTouch !== true;
const keyOf = ({ calls }: Unit): string => calls[0]?.key ?? '';

/**
 * A query that reads keys from the local replica, and also receives its own result. It reads at least one key, and
 * stops once the values exceed `sliceBytes`.
 */
export class LocalGets implements ViewQuery, ReplyTarget {
  readonly type = 'view';
  readonly stale = false;
  readonly hasFallback = true;
  readonly failureIn = failureIn;
  readonly commands: number;
  readonly ids: readonly string[];
  readonly history: Requester['history'];
  readonly fail: ReplyTarget['fail'];
  readonly #requester: Requester;
  readonly #done: OnOutcomes;

  constructor(requester: Requester, ids: readonly string[], done: OnOutcomes, fail: ReplyTarget['fail']) {
    this.commands = ids.length;
    this.ids = ids;
    this.history = requester.history;
    this.fail = fail;
    this.#requester = requester;
    this.#done = done;
  }

  read(view: QueryView): Outcome[] {
    const outcomes: Outcome[] = [];
    let sizeBytes = 0;
    for (const id of this.ids) {
      const data = view.readValue(id);
      outcomes.push(data === undefined ? { reply: new ReplyError(WRONG_TYPE) } : outcomeOf(data));
      sizeBytes += data?.length ?? 0;
      if (sliceBytes.isExceededBy(sizeBytes)) break;
    }
    return outcomes;
  }

  reply(_number: number, _operation: Operation, response: object): void {
    const outcomes = response as Outcome[];
    for (const outcome of outcomes) this.#requester.service.meter.countLookup(outcome !== absent);
    this.#done(outcomes);
  }
}

/** Makes the request metrics count a single GET of a missing key as NOT_FOUND, as for Holdfast's native protocol. */
function failureIn(response: object): Failure | undefined {
  const outcomes = response as Outcome[];
  return outcomes.length === 1 && outcomes[0] === absent ? notFound : undefined;
}

/**
 * Whether the connection's last read was large, or it has not read yet. If so, its GETs go through `forwardGet` one by
 * one while the local replica is unavailable.
 */
export function mayReadMuch(requester: Requester): boolean {
  return (requester.history.readBytes ?? LARGE_READ_BYTES) >= LARGE_READ_BYTES;
}

/**
 * Reads the first key from a peer, with a native `get`, while the local replica is unavailable. A `LocalGets` query
 * cannot be sent to a peer, and executing GET on the leader would write the value to the Raft log.
 * @param fallBack called if the peer is unavailable too, to try the local replica, which may have recovered
 */
export function forwardGet(
  requester: Requester,
  ids: readonly string[],
  done: OnOutcomes,
  fallBack?: () => void,
): void {
  const { history } = requester;
  const query = { type: 'get', id: ids[0] as string, stale: false, skipsCollection: true } as const;
  requester.send(query, {
    reply(_, __, session) {
      requester.service.meter.countLookup(true);
      const { data } = session as Session;
      history.readBytes = data.length;
      done([{ reply: replyOf(data) }]);
    },
    fail(_, failure) {
      if (fallBack !== undefined && (failure.code === 'NOT_READY' || failure.code === 'NO_QUORUM')) {
        fallBack();
        return;
      }
      if (failure.code === 'NOT_FOUND') {
        requester.service.meter.countLookup(false);
        history.readBytes ??= 0;
      }
      const outcome = { reply: replyToFailedGet(failure) };
      // If the failure is not specific to this key, fail all the GETs, or each would wait for its own timeout.
      const isOfKey = failure.code === 'NOT_FOUND' || failure.code === 'TOO_LARGE';
      done(isOfKey ? [outcome] : ids.map(() => outcome));
    },
  });
}

function replyToFailedGet(failure: Failure): Reply {
  if (failure.code === 'NOT_FOUND') return null;
  // A value that is too large to read must be a collection, for which GET replies WRONGTYPE.
  const isCollection = failure.code === 'TOO_LARGE' && failure.sizeBytes > legacyLimits.valueBytesMax;
  return isCollection ? new ReplyError(WRONG_TYPE) : replyErrorOf(new RequestError(failure), true);
}

export function outcomeOf(data: Uint8Array | null): Outcome {
  return data === null ? absent : { reply: replyOf(data) };
}

/** @param data a view of memory that the node may reuse, so the reply must copy it */
function replyOf(data: Uint8Array): Reply {
  const headBytes = stringHeadBytes(data[0] ?? 0xc0);
  if (headBytes !== undefined) return encodeBulk(data, headBytes) ?? pooledCopy(data.subarray(headBytes));
  // The value is a collection, or was written by a non-Redis client.
  try {
    return typeOf(data) === 'string' ? decodeText(data) : new ReplyError(WRONG_TYPE);
  } catch (error) {
    return replyErrorOf(error, true);
  }
}
