import type { Clock, Logger, Timer } from '@holdfast/base';
import type { Answers, DeletionReportQuery, FailureCode, Operation, Request } from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import { type AuditedDeletion, conditionsOf } from './audited-deletions.ts';

const WINDOW_MS = 10_000;
/** Limits on the refusals logged per window. The limit per token keeps one noisy client from hiding the others. */
const PER_TOKEN_MAX = 10;
const TOTAL_MAX = 100;

/** These operations are not logged: they are the repeated steps of an action whose start is logged. */
const steps: ReadonlySet<Operation> = new Set(['backup-read', 'restore-chunk', 'restore-status']);
/** The only fields of a request that are logged: others may hold data or token verifiers. */
const loggedFields: ReadonlySet<string> = new Set([
  'name',
  'role',
  'prefix',
  'pattern',
  'stayDeletedMs',
  'touchAfterMs',
  'touchAfterPercent',
  'db',
  'validMs',
  'sessionsMax',
  'sizeBytesMax',
  'evictAfterMs',
  'nodeId',
  'oldId',
  'newId',
  'to',
  'forMs',
  'mode',
  'rotate',
]);

/** Logs administrative actions, deletions and refusals to the node's log. Every record has the field `audit`. */
export class AuditLog {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #logged = new Map<string | null, number>();
  /** By token, when its last deletion by filter was logged. */
  readonly #deletionsMs = new Map<string, number>();
  #total = 0;
  #suppressed = 0;
  #window: Timer | undefined;

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  /** @param outcome `ok`, `accepted`, `requested`, or an error code */
  action({ name, address }: Principal, action: string, outcome: string, details = ''): void {
    const fields = { audit: 'action', token: name, address, action, outcome, ...(details !== '' && { details }) };
    this.#log('info', `audit: ${action} by ${name} from ${address}: ${outcome}`, fields);
  }

  /** Logs the outcome of an operation that needs admin access. */
  operation(principal: Principal, request: Request, outcome: string): void {
    // NOT_READY sends the client to another node, which logs the action.
    if (steps.has(request.type) || outcome === 'NOT_READY') return;
    const details = Object.entries(request)
      .filter(([field, value]) => loggedFields.has(field) && typeof value !== 'object')
      .map(([field, value]) => `${field}=${JSON.stringify(value)}`);
    this.action(principal, request.type, outcome, details.join(' '));
  }

  /** @param result the counts, or the code of a failure after which sessions may have been deleted */
  deletion(principal: Principal, { action, user, db }: AuditedDeletion, result: Answers['delete'] | FailureCode): void {
    const isDone = typeof result !== 'string';
    const counts = isDone ? { deleted: result.deleted, more: result.left > 0 || undefined } : {};
    this.action(principal, action, isDone ? 'ok' : result, detailsOf({ user, db, ...counts, tool: principal.tool }));
  }

  /** Logs the end of a deletion by filter, if it names a user, or if a tool may have deleted something. */
  report(principal: Principal, report: DeletionReportQuery, wallOffsetMs: number): void {
    const { filter, hasExceptions, deleted, error } = report;
    const { tool } = principal;
    const isByUser = filter.user !== undefined;
    if (!isByUser && (tool === undefined || (deleted === 0 && error === null))) return;
    const details = { ...conditionsOf(filter, wallOffsetMs), except: hasExceptions || undefined, total: deleted, tool };
    this.action(principal, isByUser ? 'delete-by-user' : 'delete-matching', error ?? 'ok', detailsOf(details));
  }

  /** Logs the start of a deletion by filter. It can take thousands of requests, so each token gets one record per window. */
  deletionByFilter(principal: Principal): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, loggedMs] of this.#deletionsMs) if (nowMs - loggedMs >= WINDOW_MS) this.#deletionsMs.delete(name);
    if (this.#deletionsMs.has(principal.name)) return;
    this.#deletionsMs.set(principal.name, nowMs);
    this.action(principal, 'delete-matching', 'requested');
  }

  /** A failed authentication or authorization. @param token null when the caller is not known */
  refusal(token: string | null, address: string, problem: string): void {
    this.#window ??= this.#clock.after(WINDOW_MS, () => this.flush());
    const count = this.#logged.get(token) ?? 0;
    if (count >= PER_TOKEN_MAX || this.#total >= TOTAL_MAX) {
      this.#suppressed += 1;
      return;
    }
    this.#logged.set(token, count + 1);
    this.#total += 1;
    this.#log('warn', `audit: refused ${address}: ${problem}`, { audit: 'refusal', token, address });
  }

  /** Ends the rate limit's window, and reports how many refusals it left out. */
  flush(): void {
    const count = this.#suppressed;
    if (count > 0) this.#log('warn', `audit: ${count} more refusals were not logged`, { audit: 'suppressed', count });
    this.#window?.cancel();
    this.#window = undefined;
    this.#logged.clear();
    this.#total = 0;
    this.#suppressed = 0;
  }
}

function detailsOf(fields: object): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) => `${field}=${JSON.stringify(value)}`)
    .join(' ');
}
