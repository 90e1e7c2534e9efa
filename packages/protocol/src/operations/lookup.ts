/** Looks up the codes and properties of operations in their definitions. */

import { excerpt } from '../bytes/text.ts';
import { invalid } from '../errors.ts';
import type { Query as QueryDefinition, SystemWrite, Write } from './definition.ts';
import { scopedDelete, scopedWrite } from './internal/scoped.ts';
import { type ProxyQuery, proxyQueries } from './proxy/queries.ts';
import { type ProxyWrite, proxyWrites } from './proxy/writes.ts';
import type { UserChange } from './shared/labels.ts';
import {
  type ClientCommand,
  type ClusterQuery,
  type Command,
  clusterQueries,
  type OperationType,
  type Query,
  queries,
  type Request,
  systemWrites,
  writes,
} from './table.ts';

type AnyRequest = { readonly type: string };
/** A definition without its request and response types. This is safe, because callers select it by `request.type`. */
export type AnyDefinition =
  Write<AnyRequest, unknown> | QueryDefinition<AnyRequest, unknown> | SystemWrite<AnyRequest, unknown>;

const definitions = [...writes, ...queries, ...systemWrites] as unknown as readonly AnyDefinition[];
const byCode: (AnyDefinition | undefined)[] = [];
for (const definition of definitions) byCode[definition.code] = definition;
const byType = new Map(definitions.map((definition) => [definition.type, definition]));

export const operationCodes = Object.fromEntries(definitions.map(({ type, code }) => [type, code])) as {
  readonly [T in OperationType]: number;
};

export function definitionOfCode(operationCode: number): AnyDefinition | undefined {
  return byCode[operationCode];
}

/** @throws {RequestError} VALIDATION for an unknown type, which plain JavaScript callers can pass */
export function definitionOf(type: string): AnyDefinition {
  const definition = byType.get(type);
  if (definition !== undefined) return definition;
  throw invalid(`unknown request type ${excerpt(String(type))}`, 'use the name of a supported operation');
}

/** The definition of a write, by a client or the cluster. */
export function definitionOfWrite(command: ClientCommand): Write<AnyRequest, unknown>;
export function definitionOfWrite(command: Command): Exclude<AnyDefinition, { kind: 'query' }>;
export function definitionOfWrite({ type }: Command): AnyDefinition {
  return definitionOf(type);
}

export function operationOf(operationCode: number): OperationType | undefined {
  return byCode[operationCode]?.type as OperationType | undefined;
}

/** A write that clients may send. */
export function isClientCommandCode(operationCode: number): boolean {
  return byCode[operationCode]?.kind === 'write';
}

export function isQueryCode(operationCode: number): boolean {
  return byCode[operationCode]?.kind === 'query';
}

/** Whether a request is a write, by a client or the cluster. Writes go through the log. */
export function isWrite(request: Request | Command): request is Command {
  return definitionOf(request.type).kind !== 'query';
}

/** Deletions end sessions and free space, so they are refused last. */
export function isDeletion(operation: string): boolean {
  const definition = byType.get(operation);
  return definition?.kind !== 'query' && definition?.isDeletion === true;
}

/** What a command may do to users' sessions. A command that wraps another for a token's scope must be unwrapped first. */
export function usersOf(command: Command): readonly UserChange[] {
  return definitionOfWrite(command).usersOf(command);
}

/** Whether a write may add data, and so needs free disk space. */
export function needsSpace(operationCode: number): boolean {
  const definition = byCode[operationCode];
  return definition?.kind !== 'query' && definition?.grows === true;
}

/**
 * The first state machine version that can run a command. Returns 1 if the code is not a command's; other checks refuse
 * that.
 */
export function versionNeededBy(operationCode: number, body: Uint8Array): number {
  const definition = byCode[operationCode];
  if (definition === undefined || definition.kind === 'query') return 1;
  const isScoped = operationCode === scopedWrite.code || operationCode === scopedDelete.code;
  try {
    if (isScoped) {
      const wrapped = scopedWrite.request.decode(body, definition.type);
      return Math.max(definition.since, versionNeededBy(wrapped.operationCode, wrapped.body));
    }
    if (definition.sinceOf === undefined) return definition.since;
    return definition.sinceOf(definition.request.decode(body, definition.type));
  } catch {
    // A malformed body is reported when it is decoded for execution.
    return definition.since;
  }
}

/** The ids of sessions that a client's command names, for callers that keep writes on one session in order. */
export function idsOf(command: ClientCommand): readonly string[] {
  const definition = definitionOf(command.type);
  return definition.kind === 'write' ? (definition.idsOf?.(command) ?? []) : [];
}

/**
 * The bytes that a response occupies in the cluster's cache for retries; 0 for operations with small responses. They
 * count towards `limits.clientKeptBytesMax`.
 */
export function cachedBytesOf(operation: Command['type'], response: object): number {
  const definition = definitionOf(operation);
  return definition.kind === 'write' ? (definition.kept?.bytesOf(response) ?? 0) : 0;
}

/** An upper bound on the size of a command's cached response; undefined if unknown in advance, as for `take`. */
export function cachedBytesMaxOf(command: Command): number | undefined {
  const definition = definitionOf(command.type);
  return definition.kind === 'write' && definition.kept !== undefined ? definition.kept.bytesMaxOf(command) : 0;
}

const clusterTypes: ReadonlySet<string> = new Set(clusterQueries.map(({ type }) => type));

/** Whether a query is about the cluster, not about what it stores. */
export function isClusterQuery(query: Query): query is ClusterQuery {
  return clusterTypes.has(query.type);
}

const proxyTypes: ReadonlySet<string> = new Set([...proxyWrites, ...proxyQueries].map(({ type }) => type));

/** Whether this is one of the operations designed for Redis proxies. */
export function isProxyRequest(request: AnyRequest): request is ProxyWrite | ProxyQuery {
  return proxyTypes.has(request.type);
}

/** Whether the response must reflect every write acknowledged before the request. */
export function isLinearizable(query: Query): boolean {
  const definition = definitionOf(query.type);
  return definition.kind === 'query' && definition.isLinearizable(query);
}

/** Whether a node serves the query at any time, even while not ready or lacking a quorum. */
export function isAlwaysServed(query: Query): boolean {
  const definition = definitionOf(query.type);
  return definition.kind === 'query' && definition.isAlwaysServed === true;
}

/** Whether a healthy node responds promptly: true for writes and for queries defined with `isQuick`. */
export function isQuick(operation: Request['type']): boolean {
  const definition = definitionOf(operation);
  return definition.kind === 'query' ? definition.isQuick === true : true;
}
