/** Encodes, decodes and validates request and response bodies. A command has the same bytes in frames and in the log. */

import { RequestError, tooLarge, unsupportedFormat } from '../errors.ts';
import { checkData } from '../limits/check-client.ts';
import { checkText } from '../limits/check-values.ts';
import { legacyLimits, limits } from '../limits/limits.ts';
import { definitionOf, definitionOfCode } from './lookup.ts';
import type { Answers, Command, CommandType, Operation, Query, SystemResults } from './table.ts';

/**
 * Encodes a command. Checks only that it fits its encoding and size limit; see `checkCommand` for the rest.
 * @throws {RequestError} TOO_LARGE
 */
export function encodeCommandBody(command: Command): Uint8Array {
  const body = definitionOf(command.type).request.encode(command);
  checkSize(body);
  return body;
}

/**
 * Decodes the body of a command. Session data in the result is a view on `body`. Types are checked here, limits by
 * `checkCommand`.
 * @throws {RequestError} UPGRADE_REQUIRED for a code this version does not know; VALIDATION; TOO_LARGE
 */
export function decodeCommandBody(operationCode: number, body: Uint8Array): Command {
  const definition = definitionOfCode(operationCode);
  checkSize(body);
  if (definition === undefined || definition.kind === 'query') {
    // An unknown command in the log must never be skipped.
    throw unsupportedFormat(`operation ${operationCode} is not a command this version knows`);
  }
  return definition.request.decode(body, `the ${definition.type} command`) as Command;
}

/**
 * Refuses a command that is invalid or exceeds a limit.
 * @throws {RequestError} VALIDATION, TOO_LARGE; the message names the value, the limit and the next step
 */
export function checkCommand(command: Command): void {
  definitionOf(command.type).check?.(command);
}

export function encodeQuery(query: Query): Uint8Array {
  return definitionOf(query.type).request.encode(query);
}

/**
 * Decodes the body of a query. Types are checked here, limits by `checkQuery`.
 * @throws {RequestError} NOT_SUPPORTED for a code this version does not know; VALIDATION
 */
export function decodeQuery(operationCode: number, body: Uint8Array): Query {
  const definition = definitionOfCode(operationCode);
  if (definition?.kind !== 'query') {
    const problem = `operation ${operationCode} is not a query this version knows`;
    throw new RequestError({ code: 'NOT_SUPPORTED', problem });
  }
  return definition.request.decode(body, `the ${definition.type} query`) as Query;
}

export function checkQuery(query: Query): void {
  definitionOf(query.type).check?.(query);
}

/**
 * Refuses a request that a cluster before state machine version 3 does not accept.
 * @throws {RequestError} TOO_LARGE, VALIDATION
 */
export function checkLegacyLimits(request: Command | Query): void {
  const { idBytesMax, valueBytesMax, restoreChunkBytesMax } = legacyLimits;
  const definition = definitionOf(request.type);
  if (definition.kind === 'system write') return;
  for (const id of definition.idsOf?.(request) ?? []) checkText(id, 'the session id', idBytesMax);
  if ('filter' in request && request.filter.prefix) checkText(request.filter.prefix, 'the prefix', idBytesMax);
  if (request.type === 'watch' && request.filter.id) checkText(request.filter.id, 'the session id', idBytesMax);
  if (request.type === 'store') checkData(request.data, valueBytesMax);
  if (request.type === 'txn') for (const part of [...request.thenDo, ...request.elseDo]) checkLegacyLimits(part);
  if (request.type === 'restore-chunk' && request.chunk.length > restoreChunkBytesMax) {
    throw tooLarge('the chunk', request.chunk.length, restoreChunkBytesMax);
  }
}

type AnyResponses = Answers & SystemResults;

export function encodeResponse<O extends Operation | CommandType>(operation: O, response: AnyResponses[O]): Uint8Array {
  return definitionOf(operation).answer.encode(response);
}

/**
 * Decodes the response to `operation`; a session's `data` is a view on `body`.
 * @throws {RequestError} VALIDATION; UPGRADE_REQUIRED for an unknown operation in a transaction
 */
export function decodeResponse<O extends Operation | CommandType>(operation: O, body: Uint8Array): AnyResponses[O] {
  return definitionOf(operation).answer.decode(body, `the answer to ${operation}`) as AnyResponses[O];
}

function checkSize(body: Uint8Array): void {
  if (body.length > limits.commandBytesMax) throw tooLarge('the command', body.length, limits.commandBytesMax);
}
