/**
 * GET, the most frequent command, needs no execution: its reply is the stored value. So a run of GETs becomes one
 * `redis-get` query, on a node as in a proxy.
 */
import { type Answers, pooledCopy, RequestError, stringHeadBytes } from '@holdfast/protocol';
import { encodeBulk } from '../protocol/encoded-bulk.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { decodeText } from '../values/text-value.ts';
import { typeOf } from '../values/value.ts';
import { isOwnFault, replyErrorOf, WRONG_TYPE } from './problems.ts';
import { failed } from './run-dispatcher.ts';
import { plainCall, type Run, type Unit } from './unit.ts';

/** A run that has only GETs. */
export interface Gets {
  readonly run: Run;
  readonly ids: readonly string[];
  /** Executes the run like any other, if the query reads none of its keys, as for a collection. */
  readonly execute: () => void;
}

/** The keys of the commands. Undefined unless all are GETs that count as accesses. */
export function plainGets(units: readonly Unit[]): string[] | undefined {
  return units.every(isPlainGet) ? units.map(keyOf) : undefined;
}

const isPlainGet = (unit: Unit): boolean => plainCall(unit)?.isGet === true && unit.isNoTouch !== true;
const keyOf = ({ calls }: Unit): string => calls[0]?.key ?? '';

/**
 * Reads the GETs of one connection, or a single GET of each of several. The query stops at a key that would delay other
 * connections, such as a large one. The GETs that it leaves are then read one by one.
 */
export function readGets(batch: readonly Gets[]): void {
  const first = batch[0] as Gets;
  const isShared = batch.length > 1;
  const { requester } = first.run;
  const ids = isShared ? batch.map(({ ids }) => ids[0] as string) : first.ids;
  const settle = (values: Answers['redis-get']['values']): void => {
    for (const [at, gets] of batch.entries()) {
      if (at < values.length) deliver(gets.run, isShared ? values.slice(at, at + 1) : values);
      else if (isShared) readGets([gets]);
      else gets.execute();
    }
  };
  requester.send(
    { type: 'redis-get', ids, isPipeline: first.ids.length > 1, history: isShared ? undefined : requester.history },
    {
      reply: (_number, _operation, response) => settle((response as Answers['redis-get']).values),
      fail(_number, failure) {
        const error = new RequestError(failure);
        // One bad key must not fail the others. A node of 0.11.0 also refuses this query if a peer forwards it.
        if (isOwnFault(error) || failure.code === 'FORBIDDEN') settle([]);
        else for (const { run } of batch) run.done(failed(run.units, error));
      },
    },
    isShared ? batch.slice(1).map(({ run }) => run.requester) : undefined,
  );
}

function deliver({ requester: { service, history }, done }: Run, values: Answers['redis-get']['values']): void {
  if (values.length === 1 && values[0]) history.readBytes = values[0].length;
  for (const data of values) service.meter.countLookup(data !== null);
  done(values.map((data) => ({ reply: data && replyOf(data) })));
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
