/** `/holdfast/forward/1`: requests that one member has authorized, and another submits to its replica. */
import {
  type Answers,
  decodeAnswer,
  decodeArray,
  decodeFailure,
  decodeQuery,
  encodeAnswer,
  encodeArray,
  encodeFailure,
  type Failure,
  Fields,
  type Operation,
  type ReplyTarget,
  type RequestIdentity,
  type RequestSink,
} from '@holdfast/protocol';

export const forwardingProtocol = '/holdfast/forward/1';
/** In each direction. */
export const queuedBytesMax = 64 * 1_048_576;
export const congested: Failure = { code: 'OVERLOADED', problem: 'too many requests are being forwarded to a peer' };

export interface ForwardedRequest {
  /** Null for a query. */
  readonly identity: RequestIdentity | null;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly timeoutMs: number;
}

export function encodeRequest(clusterId: string, number: number, request: ForwardedRequest): Uint8Array {
  const { identity: id, operationCode, body, timeoutMs } = request;
  const identity = id && [id.clientId, id.bornMs, id.sequence, id.lowestUnanswered];
  return encodeArray([clusterId, number, operationCode, body, Math.ceil(timeoutMs), identity]);
}

/** @throws for a malformed frame, or one from another cluster or recovery epoch */
export function submitRequest(frame: Uint8Array, clusterId: string, sink: RequestSink, target: ReplyTarget): void {
  const fields = open(frame);
  fields.choice('clusterId', [clusterId]);
  const number = fields.integer('number');
  const operationCode = fields.integer('operationCode');
  const body = fields.bytes('body');
  const timeoutMs = fields.integer('timeoutMs');
  const id = fields.listOrNull('identity');
  if (id === null) {
    sink.submitQuery(decodeQuery(operationCode, body), timeoutMs, target, number);
    return;
  }
  const identity = {
    clientId: id.bytes('clientId'),
    bornMs: id.integer('bornMs'),
    sequence: id.integer('sequence'),
    lowestUnanswered: id.integer('lowestUnanswered'),
  };
  sink.submitWrite(identity, operationCode, body, timeoutMs, target, number);
}

export function encodeReply(number: number, operation: Operation, answer: object): Uint8Array {
  // The encoded answer of an execution omits a long output.
  const output = 'output' in answer && answer.output instanceof Uint8Array ? answer.output : null;
  return encodeArray([number, operation, encodeAnswer(operation, answer as Answers[Operation]), output]);
}

export function encodeRefusal(number: number, failure: Failure): Uint8Array {
  return encodeArray([number, null, encodeFailure(failure)]);
}

/** @throws for a malformed frame */
export function deliverReply(frame: Uint8Array, target: ReplyTarget): void {
  const fields = open(frame);
  const number = fields.integer('number');
  if (fields.skipNull()) {
    target.fail(number, decodeFailure(fields.bytes('failure')));
    return;
  }
  const operation = fields.text('operation') as Operation;
  const answer = decodeAnswer(operation, fields.bytes('answer'));
  target.reply(number, operation, fields.skipNull() ? answer : { ...answer, output: fields.bytes('output') });
}

function open(frame: Uint8Array): Fields {
  return new Fields(decodeArray(frame, 'a forwarding frame'), 'a forwarding frame');
}
