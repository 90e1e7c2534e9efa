/**
 * Searches the cluster's event history for application writes to the imported keys. They mean that the application has
 * switched to Holdfast: Redis is out of date, and importing from it could restore deleted sessions.
 */
import { formatTime } from '@holdfast/base';
import {
  type EventCursor,
  HOUSEKEEPING_TAG,
  invalid,
  isBefore,
  KeyPattern,
  type PolicyKeys,
  RECOVERY_REVISION_GAP,
  RequestError,
  type SessionEvent,
} from '@holdfast/protocol';
import { type ClusterClient, currentPosition, ignoring, listSessions, requestOptions } from '../cluster-client.ts';
import { covers, keyWithin, overlap, type Scope, scopeOf } from '../scope.ts';
import { type Checkpoint, writeCheckpoint } from './checkpoints.ts';
import { hasImportedExpiry, isUnmodified, isUnmodifiedCollection, markerOf } from './marker.ts';

const WRITTEN_MAX = 100_000;
const HISTORY_LOST =
  "the cluster's event history is incomplete: keys that an application deleted there may be imported again";
const USED_ON_BOTH_SIDES =
  'an application already writes these keys in Holdfast, so later changes to them in Redis, logouts included, are not ' +
  'copied: stop the instances that still use Redis';

interface Replay {
  readonly end: EventCursor;
  /** The kinds of events that compaction has removed. Touch events are retained separately, and usually dropped first. */
  readonly lost: 'nothing' | 'touches' | 'changes';
}

export class ApplicationWrites {
  readonly #client: ClusterClient;
  readonly #scope: Scope;
  readonly #warn: (message: string) => void;
  readonly #written = new Set<string>();
  /**
   * Keys, by ID, that Redis still had after an application wrote them in Holdfast. A full sync checks whether Redis has
   * deleted them since. It needs this list because the write may have removed the tag that marks a session as imported.
   */
  readonly onBothSides = new Map<string, Buffer>();
  position: EventCursor;
  /** Describes the first application write during this run. */
  change: string | undefined;

  constructor(client: ClusterClient, scope: Scope, warn: (message: string) => void, position: EventCursor) {
    this.#client = client;
    this.#scope = scope;
    this.#warn = warn;
    this.position = position;
  }

  /** Whether an application wrote or deleted this session during this run, as of the last `poll`. */
  has(id: string): boolean {
    return this.#written.has(id);
  }

  /**
   * @throws {RequestError} NOT_READY once after the cluster is recovered from quorum loss, to force a full sync;
   *   VALIDATION if applications have written more than `WRITTEN_MAX` keys
   */
  async poll(): Promise<void> {
    const { end, lost } = await this.#replay(this.position, (event) => {
      this.change ??= describe(event);
      this.#warn(USED_ON_BOTH_SIDES);
      this.#written.add(event.id);
      if (this.#written.size > WRITTEN_MAX) throw alreadyInUse(this.change);
    });
    if (lost === 'changes') this.#warn(HISTORY_LOST);
    const isRecovered = end.revision - this.position.revision > RECOVERY_REVISION_GAP / 2;
    this.position = end;
    if (isRecovered) {
      throw new RequestError({
        code: 'NOT_READY',
        problem: 'a quorum recovery may have discarded imported keys, so all keys must be compared again',
      });
    }
  }

  /** @throws {RequestError} VALIDATION if an application has written since an earlier import of these keys */
  async refuseAfterCutover(newestFirst: readonly Checkpoint[]): Promise<void> {
    const checked: Scope[] = [];
    for (const checkpoint of newestFirst) {
      const { scope } = checkpoint;
      const isSuperseded = checked.some((newer) => covers(newer, scope) || covers(newer, this.#scope));
      if (isSuperseded || !overlap(scope, this.#scope)) continue;
      const change = checkpoint.change ?? (await this.#findChange(checkpoint));
      if (change !== undefined) {
        // Save the finding, so that later imports are refused even after the event has been compacted.
        if (covers(this.#scope, scope)) await writeCheckpoint(this.#client, { ...checkpoint, change });
        throw alreadyInUse(change);
      }
      checked.push(scope);
    }
  }

  async #findChange(checkpoint: Checkpoint): Promise<string | undefined> {
    const { scope, source, position, isOpen } = checkpoint;
    let change: string | undefined;
    const { lost } = await this.#replay(position, (event) => {
      // If an import before version 0.2 was interrupted, its own updates and deletions look like an application's.
      const isAmbiguous = source === undefined && isOpen && event.type !== 'touch' && hasImportedExpiry(event.metadata);
      if (!isAmbiguous && keyWithin(scope, event.id) !== undefined) change ??= describe(event);
    });
    if (lost !== 'nothing') change ??= await this.#findModifiedSession(checkpoint);
    if (lost === 'changes' && change === undefined) {
      if (await this.#mayHavePolicy()) throw unknownLogouts();
      this.#warn(HISTORY_LOST);
    }
    return change;
  }

  /** A policy declares that keys are sessions. A scoped token cannot list the policies. */
  async #mayHavePolicy(): Promise<boolean> {
    const query = { type: 'list-policies' } as const;
    const policies = await ignoring('FORBIDDEN', this.#client.execute<'list-policies'>(query, requestOptions));
    const overlaps = ({ pattern, db }: PolicyKeys): boolean =>
      overlap(scopeOf(db, new KeyPattern(pattern, db).prefix), this.#scope);
    return policies?.items.some(overlaps) ?? true;
  }

  /** Scans the sessions for an application's write, for when the events were compacted. It cannot detect deletions. */
  async #findModifiedSession({ scope, position }: Checkpoint): Promise<string | undefined> {
    for await (const items of listSessions(this.#client, {}, true)) {
      for (const { id, data, metadata } of items) {
        if (keyWithin(scope, id) === undefined || keyWithin(this.#scope, id) === undefined) continue;
        const isModified =
          markerOf(metadata) === undefined
            ? metadata.revision >= position.revision
            : !isUnmodifiedCollection(metadata) && (data === null || !isUnmodified({ id, data, metadata }));
        if (isModified) return describe({ type: 'update', id, timeMs: metadata.lastAccessedAt });
      }
    }
    return undefined;
  }

  /** Visits the application writes from `start` up to now. */
  async #replay(start: EventCursor, visit: (event: SessionEvent) => void, touches = true): Promise<Replay> {
    const end = await currentPosition(this.#client);
    for (let from = start; isBefore(from, end);) {
      const query = { type: 'watch', from, filter: { touches }, waitMs: 0 } as const;
      const page = await ignoring('COMPACTED', this.#client.execute<'watch'>(query, requestOptions));
      if (page === undefined) return touches ? this.#replay(from, visit, false) : { end, lost: 'changes' };
      for (const event of page.events) {
        if (isApplicationWrite(event) && keyWithin(this.#scope, event.id) !== undefined) visit(event);
      }
      from = page.next;
    }
    return { end, lost: touches ? 'nothing' : 'touches' };
  }
}

function isApplicationWrite({ type, metadata }: SessionEvent): boolean {
  if ((type === 'create' || type === 'update') && isUnmodifiedCollection(metadata)) return false;
  return type === 'create'
    ? !hasImportedExpiry(metadata)
    : type !== 'expire' && !metadata.tags.includes(HOUSEKEEPING_TAG);
}

function alreadyInUse(change: string): Error {
  return invalid(
    `an application already uses these keys in Holdfast: ${change}`,
    'the data in Redis is now out of date; --again imports anyway, and restores keys that were deleted in Holdfast unless they have a policy',
  );
}

function unknownLogouts(): Error {
  return invalid(
    "the cluster's event history does not reach back to the last import, so this one could undo logouts",
    'if no application has used these sessions in Holdfast yet, add --again',
  );
}

function describe({ type, id, timeMs }: Pick<SessionEvent, 'type' | 'id' | 'timeMs'>): string {
  const verb = { create: 'created', update: 'changed', delete: 'deleted', touch: 'extended', expire: 'expired' }[type];
  return `${id} was ${verb} ${formatTime(timeMs)}`;
}
