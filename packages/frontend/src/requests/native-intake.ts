import {
  type ClientCommand,
  checkReason,
  decodeCommandBody,
  decodeQuery,
  definitionOfCode,
  encodeCommandBody,
  type Failure,
  failureOf,
  invalid,
  isProxyRequest,
  limits,
  type Query,
  type ReplyTarget,
  RequestError,
  type RequestIdentity,
  type RequestOf,
  timeouts,
  type WireRequest,
  type WriteSender,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import { writeCost } from './admission.ts';
import { type AttachedMember, starting } from './attached-member.ts';
import { type FairQueue, isLargeValue } from './fair-queue.ts';
import type { ListenerWrite } from './listener-call.ts';
import type { PauseWatch } from './pause-watch.ts';
import { admit, countCommands, type PreparedWrite, prepare, propose } from './prepared-write.ts';
import { type ProxiedCommand, type ProxiedWrite, type ProxyHandler, respondingAs } from './proxy-ports.ts';
import { Submission, type SubmissionPorts } from './submission.ts';
import type { WriteQueue } from './write-queue.ts';

interface NativeIntakePorts extends SubmissionPorts {
  readonly member: AttachedMember;
  readonly pauses: PauseWatch;
  readonly fairQueue: FairQueue;
  readonly mayHaveUntracked: (user: string) => boolean;
  checkLoginRecord(id: string): void;
  rewrittenBytes(command: ListenerWrite): number;
}

/** A native client numbers and retries its writes itself. */
export interface NativeClient extends Pick<RequestIdentity, 'clientId' | 'createdMs'> {
  readonly principal: Principal;
  readonly extensions?: { readonly proxy?: unknown };
}

const paused: Failure = { code: 'NOT_READY', problem: 'this node was paused for longer than the timeout of the write' };

/** A write that has passed its checks, with what was true of it on arrival. */
interface ReceivedWrite {
  readonly command: ClientCommand;
  readonly identity: RequestIdentity;
  readonly queue: WriteQueue;
  /** Set if the write comes through a proxy. */
  readonly sender: WriteSender | undefined;
  /** How much of its timeout passed before the node read it. */
  readonly lostMs: number;
}

/**
 * Takes one request of the native protocol to the replica. A write is checked, translated if it carries a proxy's Redis
 * commands, waits for its turn if it is slow or large, and finally waits for its connection's share of the window.
 */
export class NativeIntake {
  readonly #ports: NativeIntakePorts;
  readonly #client: NativeClient;
  readonly #wire: WireRequest;
  readonly #target: ReplyTarget;
  readonly #submission: Submission;
  readonly #timeoutMs: number;

  constructor(ports: NativeIntakePorts, client: NativeClient, wire: WireRequest, target: ReplyTarget) {
    this.#ports = ports;
    this.#client = client;
    this.#wire = wire;
    this.#target = target;
    this.#submission = new Submission(ports, client.principal, wire.operationCode, target).native(wire.body);
    this.#submission.isProxied = client.extensions?.proxy !== undefined;
    this.#timeoutMs = Math.min(Math.max(wire.timeoutMs, 1), limits.timeoutMsMax);
  }

  submit(queue: WriteQueue, sender: WriteSender | undefined): void {
    const { operationCode, body } = this.#wire;
    const definition = definitionOfCode(operationCode);
    try {
      if (definition?.kind === 'query') {
        this.#query(admit(this.#submission, definition, decodeQuery(operationCode, body)));
      } else if (definition?.kind === 'write') {
        const command = admit(this.#submission, definition, decodeCommandBody(operationCode, body) as ClientCommand);
        this.#translate(this.#receive(command, queue, sender));
      } else {
        const problem = `operation ${operationCode} is not available to clients`;
        this.#fail({ code: 'NOT_SUPPORTED', problem, reason: 'unknown-operation' });
      }
    } catch (error) {
      this.#fail(failureOf(error));
    }
  }

  #query(query: Query): void {
    const { local, state } = this.#ports.member;
    const { number } = this.#wire;
    const submission = this.#submission;
    if (query.type === 'deletion-report') this.#ports.audit.report(submission.principal, query, state.wallOffsetMs());
    if (isProxyRequest(query) && query.type !== 'redis-get') {
      // Leave this request out of the command metrics, which count the handler's own reads instead.
      submission.commands = 0;
      this.#proxies.respond(this.#client, query, this.#timeoutMs).then(
        (response) => submission.reply(number, query.type, response),
        (error) => this.#fail(failureOf(error)),
      );
    } else local.submitQuery(query, this.#timeoutMs, submission, number);
  }

  /** @throws {RequestError} VALIDATION; NOT_READY if the write timed out while the node was paused */
  #receive(command: ClientCommand, queue: WriteQueue, sender: WriteSender | undefined): ReceivedWrite {
    const { audit, pauses } = this.#ports;
    const { principal, clientId, createdMs } = this.#client;
    const { sequence, lowestUnanswered, reason } = this.#wire;
    const { startedAtMs } = this.#submission;
    if (reason !== undefined) checkReason(reason);
    // A native client lists a filter's matches itself, so this write is the first sign of a deletion by filter.
    if (command.type === 'delete-unchanged') audit.deletionByFilter(principal);
    // Of a proxy's commands, only SESSION.CREATE sends a transaction that stores a session with a user.
    const last = this.#submission.isProxied && command.type === 'txn' ? command.thenDo.at(-1) : undefined;
    if (last?.type === 'store' && last.user !== null) this.#ports.checkLoginRecord(last.id);
    if (sequence < 1 || lowestUnanswered < 1) {
      throw invalid(
        'the write has no sequence number',
        'number writes consecutively from 1 so that retries can be deduplicated',
      );
    }
    if (pauses.delayMs(startedAtMs) >= this.#timeoutMs) throw new RequestError(paused);
    // A native client waits for `timeoutMs` plus a margin. If the write sat unread in the socket for longer than that
    // margin, shorten its timeout by the excess.
    const marginMs = Math.min(timeouts.replyMarginMs, this.#timeoutMs / 4);
    const lostMs = sender ? 0 : Math.max(0, pauses.unreadMs(startedAtMs) - marginMs);
    return { command, identity: { clientId, createdMs, sequence, lowestUnanswered }, queue, sender, lostMs };
  }

  #translate(write: ReceivedWrite): void {
    const { command } = write;
    const translated = isProxyRequest(command) ? this.#proxies.commandOf(this.#client.principal, command) : undefined;
    if (translated instanceof Promise)
      translated.then((given) => this.#skipOrWrite(write, given)).catch((error) => this.#fail(failureOf(error)));
    else this.#skipOrWrite(write, translated);
  }

  /** A retry is never skipped, because its first attempt could then be applied after the reply. */
  #skipOrWrite(write: ReceivedWrite, translated: ProxiedCommand | undefined): void {
    const { command, sender } = write;
    const refresh = command.type === 'store' && isPlainStore(command) ? command : translated?.refresh;
    const done = (isSkipped: boolean): void => {
      try {
        if (isSkipped) this.#submission.skip(this.#wire.number);
        else this.#takeTurn(write, translated);
      } catch (error) {
        this.#fail(failureOf(error));
      }
    };
    const maySkip = this.#wire.isFirstAttempt === true && sender !== undefined && refresh !== undefined;
    if (!maySkip || !this.#ports.member.state.trySkip(refresh, done)) this.#takeTurn(write, translated);
  }

  /** @param translated the command to propose in place of the one that was received */
  #takeTurn(write: ReceivedWrite, translated: ProxiedCommand | undefined): void {
    const { proxies, fairQueue } = this.#ports;
    const { number, sequence, body, reason } = this.#wire;
    const { type } = write.command;
    const command = translated ?? write.command;
    const encoded = translated === undefined ? body : encodeCommandBody(translated);
    this.#ports.member.state.beforeWrite(encoded);
    const prepared = prepare(
      this.#client.principal,
      write.identity,
      command,
      reason,
      encoded,
      number,
      this.#ports.mayHaveUntracked,
    );
    const submission = this.#submission;
    countCommands(submission, command);
    const start: ProxiedWrite['start'] = (onEnd) => {
      const target = translated || onEnd ? respondingAs(type, submission, onEnd, translated?.onFailure) : submission;
      this.#enqueue(write, prepared, target);
    };
    const rewrittenBytes = this.#ports.rewrittenBytes(command);
    if (write.sender !== undefined && proxies !== undefined) {
      proxies.schedule(this.#client, {
        operation: type,
        runKind: translated?.runKind,
        sequence,
        sizeBytes: body.length,
        rewrittenBytes,
        timeoutMs: this.#timeoutMs,
        start,
        handBack: (failure) => this.#target.fail(number, failure),
      });
    } else if (isLargeValue(rewrittenBytes)) {
      fairQueue.addWithTimeout(rewrittenBytes, this.#timeoutMs, start, (failure) => this.#fail(failure));
    } else start();
  }

  #enqueue({ command, queue, sender, lostMs }: ReceivedWrite, prepared: PreparedWrite, target: ReplyTarget): void {
    const { number, body } = this.#wire;
    queue.add({
      operation: command.type,
      sizeBytes: body.length,
      cost: writeCost(body.length),
      timeoutMs: this.#timeoutMs,
      deadlineMs: this.#submission.startedAtMs + this.#timeoutMs,
      target,
      number,
      sender,
      start: (leftMs, started) => propose(this.#ports.member.local, prepared, Math.max(0, leftMs - lostMs), started),
    });
  }

  get #proxies(): ProxyHandler {
    const { proxies } = this.#ports;
    if (proxies === undefined) throw new RequestError(starting);
    return proxies;
  }

  #fail(failure: Failure): void {
    this.#submission.fail(this.#wire.number, failure);
  }
}

/** Whether this is the `store` that a proxy sends for a plain SET. */
function isPlainStore({ user, tags, lifetimeMs, ifAbsent, ifRevision, keepTtl }: RequestOf<'store'>): boolean {
  return user === null && tags.length === 0 && lifetimeMs === null && !ifAbsent && ifRevision === null && !keepTtl;
}
