/** The limits that depend on the version of the cluster or of the client. */
import {
  type Answers,
  checkLegacyLimits,
  decodeCommandBody,
  encodeResponse,
  type Failure,
  FRAME_HEAD_BYTES,
  failureOf,
  legacyLimits,
  type Operation,
  type Query,
  REPLY_HEAD_BYTES,
  tooLarge,
} from '@holdfast/protocol';

/** Returns a failure if the write exceeds the smaller size limits that apply before state machine version 3. */
export function legacyWriteFailure(operationCode: number, body: Uint8Array): Failure | undefined {
  const { idBytesMax, commandBytesMax } = legacyLimits;
  if (body.length <= idBytesMax) return undefined;
  return failureIn(() => {
    checkLegacyLimits(decodeCommandBody(operationCode, body));
    if (body.length > commandBytesMax) throw tooLarge('the command', body.length, commandBytesMax);
  });
}

export function legacyQueryFailure(query: Query): Failure | undefined {
  return failureIn(() => checkLegacyLimits(query));
}

function failureIn(check: () => void): Failure | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return failureOf(error);
  }
}

/**
 * Encodes a response for a client with this frame limit. A list or watch page can exceed the limit only if it holds a
 * single oversized item. That item is then sent without its data, so that the client can reach the next page.
 * @throws {RequestError} TOO_LARGE for any other oversized response
 */
export function encodeResponseWithin(frameBytesMax: number, operation: Operation, response: object): Uint8Array {
  const body = encodeResponse(operation, response as Answers[Operation]);
  if (body.length <= frameBytesMax - FRAME_HEAD_BYTES - REPLY_HEAD_BYTES) return body;
  if (operation === 'list') {
    const page = response as Answers['list'];
    return encodeResponse(operation, { ...page, items: page.items.map((item) => ({ ...item, data: null })) });
  }
  if (operation === 'watch') {
    const page = response as Answers['watch'];
    return encodeResponse(operation, { ...page, events: page.events.map((event) => ({ ...event, data: null })) });
  }
  throw tooLarge('the response', body.length, frameBytesMax);
}
