/** The steps that the writes of all listeners share, from their checks to the replica. */
import {
  type ClientCommand,
  definitionOf,
  encodeCommandBody,
  failureOf,
  operationCodes,
  type ReplyTarget,
  type Request,
  type RequestIdentity,
  type RequestSink,
  sessionEffect,
} from '@holdfast/protocol';
import { accessOf, authorize, type ClientDefinition } from '../authorization/authorize.ts';
import { scopedIdentity } from '../authorization/scoped-identity.ts';
import { type Confinement, confinementOf, scopedCommand } from '../authorization/scoped-users.ts';
import type { Principal } from '../principal.ts';
import { withActor } from './actor.ts';
import { auditedDeletionOf } from './audited-deletions.ts';
import type { ListenerWrite } from './listener-call.ts';
import type { Submission } from './submission.ts';

/** A write that has been checked and authorized. */
export interface PreparedWrite {
  readonly identity: RequestIdentity;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly number: number;
  /** Set if the write affects only some of a user's sessions, which must be listed first. */
  readonly scoped: Confinement | undefined;
}

/**
 * Never throws. A scoped write first lists the affected users' sessions. The timeout includes that step, because it
 * counts from `target.sinceMs`.
 */
export function propose(sink: RequestSink, write: PreparedWrite, timeoutMs: number, target: ReplyTarget): void {
  const { identity, operationCode, body, number, scoped } = write;
  if (scoped !== undefined) {
    scopedCommand(sink, scoped, operationCode, body, timeoutMs)
      .then((command) =>
        sink.submitWrite(identity, operationCodes[command.type], encodeCommandBody(command), timeoutMs, target, number),
      )
      .catch((error) => target.fail(number, failureOf(error)));
    return;
  }
  try {
    sink.submitWrite(identity, operationCode, body, timeoutMs, target, number);
  } catch (error) {
    target.fail(number, failureOf(error));
  }
}

export function prepare(
  principal: Principal,
  identity: RequestIdentity,
  command: ListenerWrite,
  reason: string | undefined,
  body: Uint8Array,
  number: number,
  mayHaveUntracked: (user: string) => boolean,
): PreparedWrite {
  const { scope } = principal;
  return {
    identity: withActor(scope === undefined ? identity : scopedIdentity(scope, identity), principal, command, reason),
    operationCode: operationCodes[command.type],
    body,
    number,
    scoped: isClientCommand(command) ? confinementOf(command, scope, mayHaveUntracked) : undefined,
  };
}

/** @throws {RequestError} VALIDATION, TOO_LARGE, FORBIDDEN; NO_QUORUM if the node lacks a quorum to verify the token */
export function admit<R extends Request>(submission: Submission, definition: ClientDefinition, request: R): R {
  definition.check?.(request);
  const authorized = authorize(submission.principal, definition, request);
  if (accessOf(definition, request) === 'admin') submission.audited = request;
  else if (definition.kind === 'write') submission.deletion = auditedDeletionOf(submission.principal, request);
  else if (request.type === 'redis-get') submission.gets = request;
  return authorized;
}

export function countCommands(submission: Submission, command: ListenerWrite): void {
  if (command.type === 'effects') submission.commands = command.operations.length;
  if (command.type !== 'execute') return;
  submission.commands = command.commands;
  submission.reads = command.reads;
}

export function isClientCommand(command: ListenerWrite): command is ClientCommand {
  return definitionOf(command.type).kind === 'write';
}

/** Translates a listener's write into equivalent client commands, so that the same validation and authorization apply. */
export function operationsOf(command: ListenerWrite): readonly ClientCommand[] {
  if (command.type === 'refresh') return [{ type: 'touch', id: command.id, ttlMs: command.ttlMs }];
  if (command.type === 'effects') return command.operations.map(sessionEffect);
  return command.type === 'execute' || command.type === 'flush' ? [] : [command];
}
