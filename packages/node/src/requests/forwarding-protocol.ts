/** `/holdfast/forward/1`: requests that one member has authorized, and another submits to its replica. */
import {
  type Actor,
  type Answers,
  decodeFailure,
  decodeQuery,
  decodeResponse,
  encodeFailure,
  encodeResponse,
  type Failure,
  limits,
  type Operation,
  parts,
  type ReplyTarget,
  RequestError,
  type RequestIdentity,
  type RequestSink,
  type Scope,
  type WriteSender,
} from '@holdfast/protocol';
import type { Endpoint } from '../rpc/protocol.ts';
import { bytes, bytesOrNull, integer, members, message, nested, orNull, text, textOrNull } from '../rpc/schema.ts';

export const forwardingProtocol: Endpoint = {
  id: '/holdfast/forward/1',
  dialTimeoutMs: 500,
  frameBytesMax: limits.frameBytesMax,
};
/** The limit on a forwarding channel's unsent bytes, in each direction. Nodes with little memory lower it. */
export const FORWARDED_BYTES_MAX = 64 * 1_048_576;
export const congested: Failure = { code: 'OVERLOADED', problem: 'too many requests are being forwarded to a peer' };

export interface ForwardedRequest {
  /** Null for a query. */
  readonly identity: RequestIdentity | null;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly timeoutMs: number;
  /** When a write's timeout began, on the cluster-wide clock that timestamps log entries. */
  readonly sinceLogTimeMs?: number | null | undefined;
  /** Restricts a query to the keys that the client's token may access. */
  readonly scope?: Scope | null | undefined;
  /** How long after `sinceLogTimeMs` the write may still enter the log. */
  readonly validMs?: number | null | undefined;
}

const identity = members<RequestIdentity>({
  clientId: bytes,
  createdMs: integer,
  sequence: integer,
  lowestUnanswered: integer,
  actor: parts.trailing(nested(members<Actor>({ by: text, reason: textOrNull }))),
});
const requestFrame = message(
  'a forwarded request',
  limits.frameBytesMax,
  members({
    clusterId: text,
    number: integer,
    operationCode: integer,
    body: bytes,
    timeoutMs: integer,
    identity: orNull(nested(identity)),
    sinceLogTimeMs: parts.trailing(orNull(integer)),
    scope: parts.trailing(orNull(nested(members<Scope>({ prefix: text, db: integer })))),
    validMs: parts.trailing(orNull(integer)),
  }),
);
/** If `operation` is null, `body` is an encoded failure. */
const replyFrame = message(
  'the reply to a forwarded request',
  limits.frameBytesMax,
  members({
    number: integer,
    operation: textOrNull,
    body: bytes,
    output: parts.trailing(bytesOrNull),
  }),
);

export function encodeRequest(clusterId: string, number: number, request: ForwardedRequest): Uint8Array {
  // Optional fields are positional, so if one is sent, the missing ones before it must be sent as null.
  const { validMs, scope = validMs === undefined ? undefined : null, sinceLogTimeMs = scope && null } = request;
  const timeoutMs = Math.ceil(request.timeoutMs);
  return requestFrame.encode({ ...request, clusterId, number, timeoutMs, sinceLogTimeMs, scope, validMs });
}

/**
 * Decodes a forwarded request and submits it to `sink`.
 * @param sinceMsOf converts the start of a write's timeout to this node's clock. It returns undefined just after a
 *   pause of this process. The write is then refused and must be resent, because only the forwarding node knows whether
 *   its client still waits.
 * @param isOpen whether the forwarding node is still connected. If it has crashed, its client is already failing over.
 * @throws for a malformed frame, or one from another cluster or recovery epoch
 */
export function submitRequest(
  frame: Uint8Array,
  clusterId: string,
  sink: RequestSink,
  target: ReplyTarget,
  sinceMsOf: (sinceLogTimeMs: number) => number | undefined,
  isOpen: () => boolean,
): void {
  const request = requestFrame.decode(frame);
  const { clusterId: expected, number, operationCode, body, timeoutMs, identity } = request;
  if (expected !== clusterId) throw new RequestError({ code: 'WRONG_CLUSTER', expected, actual: clusterId });
  if (identity === null) {
    const query = decodeQuery(operationCode, body);
    const { scope } = request;
    if (scope && 'filter' in query) Object.assign(query.filter, { scope });
    sink.submitQuery(query, timeoutMs, target, number);
  } else {
    const sinceMs = sinceMsOf(request.sinceLogTimeMs ?? 0);
    if (sinceMs === undefined) target.fail(number, { code: 'NOT_READY', problem: 'this node was paused' });
    else {
      const sender = validUntil(sinceMs + (request.validMs ?? 0), isOpen);
      sink.submitWrite(identity, operationCode, body, timeoutMs, { ...target, sinceMs, sender }, number);
    }
  }
}

/** Keeps a write out of the log after `untilMs`, because this node cannot tell whether the client still waits. */
function validUntil(untilMs: number, isOpen: () => boolean): WriteSender {
  return { validity: (nowMs) => (nowMs < untilMs && isOpen() ? untilMs : 'never') };
}

export function encodeReply(number: number, operation: Operation, response: object): Uint8Array {
  // `output` holds the replies to Redis commands. `encodeResponse` may omit a long one, so it is sent separately.
  const output = 'output' in response && response.output instanceof Uint8Array ? response.output : null;
  const body = encodeResponse(operation, response as Answers[Operation]);
  return replyFrame.encode({ number, operation, body, output });
}

export function encodeRefusal(number: number, failure: Failure): Uint8Array {
  return replyFrame.encode({ number, operation: null, body: encodeFailure(failure), output: undefined });
}

/** @throws for a malformed frame */
export function deliverReply(frame: Uint8Array, target: ReplyTarget): void {
  const { number, operation, body, output } = replyFrame.decode(frame);
  if (operation === null) {
    target.fail(number, decodeFailure(body));
    return;
  }
  const response = decodeResponse(operation as Operation, body);
  target.reply(number, operation as Operation, output ? { ...response, output } : response);
}
