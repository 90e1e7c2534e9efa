import { viewOf } from '@holdfast/base';
import { type EndCause, type EventCursor, endCauses, isBefore } from '@holdfast/protocol';
import { historyKey } from '../engine/keys.ts';
import { hashId } from '../hash.ts';
import { PackReader } from '../pack-reader.ts';
import { PackWriter } from '../pack-writer.ts';

/** An ended session, or a restore, which has no user and no ID. Its position is the same on every node. */
export interface Ending extends EventCursor {
  readonly endedAt: number;
  readonly cause: EndCause;
  readonly user: string | null;
  readonly id: string;
  readonly device: string | null;
  readonly createdAt: number | null;
  readonly lastAccessedAt: number | null;
  /** Stored from state machine version 10, after the fields that release 0.10.0 reads. */
  readonly details?: EndingDetails | undefined;
}

interface EndingDetails {
  readonly by: string | null;
  readonly reason: string | null;
  readonly addresses: readonly string[];
}

/** Each ending begins with its size (16 bits) and its user's hash (32 bits), so that a search decodes only matches. */
const HEAD_BYTES = 6;
/** In place of a user's hash, marks an ending that concerns every user. */
const EVERY_USER = 0;
/** The size of a page's Bloom filter, with which a search skips about 15 of 16 pages. */
const FILTER_BYTES = 256;
const reader = new PackReader();

/** Consecutive endings that are stored under one key, held in memory in their stored encoding. It only grows. */
export class HistoryPage {
  readonly key: Uint8Array;
  /** The size at which the page was last handed to a checkpoint. */
  writtenBytes = 0;
  firstRevision = 0;
  lastRevision = 0;
  #firstOrder = 0;
  #lastOrder = 0;
  /** The latest time at which one of its sessions ended. */
  endedAtMax = 0;
  readonly #bytes: PackWriter;
  /** One bit for each user's hash. */
  readonly #filter = new Uint8Array(FILTER_BYTES);
  #concernsEveryUser = false;

  constructor(key: Uint8Array, capacityBytes: number) {
    this.key = key;
    this.#bytes = new PackWriter(capacityBytes);
  }

  /** Copies a stored page. */
  static load(key: Uint8Array, value: Uint8Array): HistoryPage {
    const page = new HistoryPage(key.slice(), value.length);
    page.#bytes.append(value);
    page.writtenBytes = value.length;
    const { bytes, view } = page.#bytes;
    for (let at = 0; at < value.length; at += HEAD_BYTES + view.getUint16(at)) {
      reader.open(bytes, at + HEAD_BYTES);
      page.#note(view.getInt32(at + 2), reader.integer(), reader.integer(), reader.integer());
    }
    return page;
  }

  /** A page that is not stored yet, with endings from another node. */
  static copyOf(contents: Uint8Array): HistoryPage {
    const { revision, order } = positionAt(contents, 0);
    const page = HistoryPage.load(historyKey(revision, order), contents);
    page.writtenBytes = 0;
    return page;
  }

  get first(): EventCursor {
    return { revision: this.firstRevision, order: this.#firstOrder };
  }

  get sizeBytes(): number {
    return this.#bytes.length;
  }

  /** A view, which later endings do not change. */
  get contents(): Uint8Array {
    return this.#bytes.contents;
  }

  /** The size fits into 16 bits, because the limits of an ID, a user, the tags and an actor add up to under 47 KiB. */
  add(ending: Ending): void {
    const to = this.#bytes;
    const start = to.extend(HEAD_BYTES);
    to.integer(ending.revision);
    to.integer(ending.endedAt);
    to.integer(ending.order);
    to.integer(endCauses.indexOf(ending.cause));
    to.textOrNull(ending.user);
    to.text(ending.id);
    to.textOrNull(ending.device);
    to.integerOrNull(ending.createdAt);
    to.integerOrNull(ending.lastAccessedAt);
    if (ending.details !== undefined) writeDetails(to, ending.details);
    to.view.setUint16(start, to.length - start - HEAD_BYTES);
    const userHash = ending.user === null ? EVERY_USER : hashId(ending.user);
    to.view.setInt32(start + 2, userHash);
    this.#note(userHash, ending.revision, ending.endedAt, ending.order);
  }

  /** Whether a position lies between those of the first and the last ending, inclusive. */
  spans(position: EventCursor): boolean {
    const last = { revision: this.lastRevision, order: this.#lastOrder };
    return !isBefore(position, this.first) && !isBefore(last, position);
  }

  mayConcern(userHash: number): boolean {
    return this.#concernsEveryUser || ((this.#filter[byteOf(userHash)] ?? 0) & bitOf(userHash)) !== 0;
  }

  /** Frees unused capacity, once no more endings are added. */
  close(): void {
    this.#bytes.trim();
  }

  #note(userHash: number, revision: number, endedAt: number, order: number): void {
    this.#filter[byteOf(userHash)] = (this.#filter[byteOf(userHash)] ?? 0) | bitOf(userHash);
    this.#concernsEveryUser ||= userHash === EVERY_USER;
    if (this.firstRevision === 0) this.#firstOrder = order;
    this.firstRevision ||= revision;
    this.lastRevision = revision;
    this.#lastOrder = order;
    this.endedAtMax = Math.max(this.endedAtMax, endedAt);
  }
}

/** The endings in a page's contents that concern this user, or all without one, oldest first. */
export function endingsOf(contents: Uint8Array, user: string | undefined): Ending[] {
  const view = viewOf(contents);
  const userHash = user === undefined ? undefined : hashId(user) | 0;
  const endings: Ending[] = [];
  for (let at = 0; at < contents.length; at += HEAD_BYTES + view.getUint16(at)) {
    const hash = view.getInt32(at + 2);
    if (userHash !== undefined && hash !== userHash && hash !== EVERY_USER) continue;
    reader.open(contents, at + HEAD_BYTES);
    const ending = readEnding(reader, at + HEAD_BYTES + view.getUint16(at));
    if (user === undefined || ending.user === user || ending.user === null) endings.push(ending);
  }
  return endings;
}

/** Views of the runs of consecutive endings in a page's contents whose positions are selected, oldest first. */
export function runsOf(contents: Uint8Array, isSelected: (position: EventCursor) => boolean): Uint8Array[] {
  const view = viewOf(contents);
  const runs: Uint8Array[] = [];
  let start = 0;
  for (let at = 0, end = 0; at < contents.length; at = end) {
    end = at + HEAD_BYTES + view.getUint16(at);
    if (isSelected(positionAt(contents, at))) continue;
    if (start < at) runs.push(contents.subarray(start, at));
    start = end;
  }
  if (start < contents.length) runs.push(contents.subarray(start));
  return runs;
}

function positionAt(contents: Uint8Array, at: number): EventCursor {
  reader.open(contents, at + HEAD_BYTES);
  const revision = reader.integer();
  reader.skip();
  return { revision, order: reader.integer() };
}

function byteOf(userHash: number): number {
  return (userHash >>> 3) % FILTER_BYTES;
}

function bitOf(userHash: number): number {
  return 1 << (userHash & 7);
}

function writeDetails(to: PackWriter, { by, reason, addresses }: EndingDetails): void {
  to.textOrNull(by);
  to.textOrNull(reason);
  to.array(addresses.length);
  for (const address of addresses) to.text(address);
}

function readDetails(from: PackReader): EndingDetails {
  const [by, reason] = [from.textOrNull(), from.textOrNull()];
  return { by, reason, addresses: Array.from({ length: from.array() }, () => from.text()) };
}

/** @param end the offset at which the ending ends */
function readEnding(from: PackReader, end: number): Ending {
  // The properties must be in the order of `add`.
  return {
    revision: from.integer(),
    endedAt: from.integer(),
    order: from.integer(),
    // A later release may have stored a cause that this one lacks.
    cause: endCauses[from.integer()] ?? 'deleted',
    user: from.textOrNull(),
    id: from.text(),
    device: from.textOrNull(),
    createdAt: from.integerOrNull(),
    lastAccessedAt: from.integerOrNull(),
    details: from.at < end ? readDetails(from) : undefined,
  };
}
