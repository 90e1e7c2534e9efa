/**
 * The binary encoding of Raft messages. A frame carries one event loop turn's messages for one channel to a peer:
 *
 * ```
 * header   kind u8 · version u8 · messages u16 · recovery epoch u32 · log time f64 · wall clock f64 · head bytes u32 ·
 *          promised term f64 · promised index f64 · status u8 · noted index f64 · [time term f64]
 * message  type u8 · flags u8 · entries u16 · to u32 · from u32 · vote u32 · term, logTerm, index, commit, rejectHint,
 *          context f64 · [snapshot] · entry headers (term f64, index f64, type u8, data bytes u32)
 * data     of all entries, in order
 * ```
 * Entry data is passed on as it is, never copied; decoded entries are views of the frame. Indices and terms are f64:
 * exact for every safe integer, and one instruction to read.
 */
import type { DiskState } from '@holdfast/protocol';
import type { ConfState, Entry, EntryType, LogIndex, Message, MessageType, SnapshotMeta, Term } from '@holdfast/raft';
import type { Promised } from './members/peer-memory.ts';
import type { ResourceStatus } from './writes/store-gate.ts';

export type PeerErrorCode =
  /** The peer sent bytes that are invalid in this version's protocol. */
  | 'MALFORMED'
  /** The peer's identity is wrong, or it is not a member. */
  | 'NOT_A_MEMBER'
  /** Either side refused the connection or request; the message says why. */
  | 'REFUSED'
  /** The peer cannot serve a snapshot now. */
  | 'BUSY'
  /** A transfer or connection made no progress within its timeout. */
  | 'STALLED'
  | 'CLOSED';

export class PeerError extends Error {
  override readonly name = 'PeerError';
  readonly code: PeerErrorCode;
  constructor(code: PeerErrorCode, problem: string, options?: ErrorOptions) {
    super(problem, options);
    this.code = code;
  }
}

export interface PeerFrameHeader {
  /** Raised by each disaster recovery (`holdfast recover`). Members of an older epoch are refused. */
  readonly epoch: number;
  /** The sender's log time: the cluster-wide clock that timestamps entries and decides expiry. */
  readonly logTimeMs: number;
  /**
   * The term of the last leader that `logTimeMs` was synchronized with. The default, 0, means that `logTimeMs` may come
   * from wall clocks alone.
   */
  readonly timeTerm?: Term;
  /** The sender's wall clock. The leader gradually adjusts log time toward the median of the voters' wall clocks. */
  readonly wallMs: number;
  /** The term and log index that the sender has durably acknowledged, if it reports them. */
  readonly promised?: Promised;
  /** The state of the sender's disk space and memory. Default: sufficient. */
  readonly resources?: ResourceStatus;
  /** The sender durably knows all membership changes up to this index. Default 0. */
  readonly notedIndex?: LogIndex;
}

/** The maximum size of a frame header. */
export const FRAME_HEADER_BYTES = 61;
/** The offset of the optional time term, and so the size of a header without it. */
const TIME_TERM_AT = 53;
const FRAME_KIND = 1;
const FRAME_VERSION = 2;
const MESSAGE_BYTES = 64;
const ENTRY_BYTES = 21;
const SNAPSHOT_BYTES = 25;
const FLAG_REJECT = 1;
const FLAG_SNAPSHOT = 2;
/** Limits of one frame, far above what a node sends in one event loop iteration. */
export const MESSAGES_PER_FRAME_MAX = 4_096;
const ENTRIES_PER_MESSAGE_MAX = 65_535;
const CONF_IDS_MAX = 4_096;
const NODE_ID_MAX = 0xffff_ffff;
/** The header's status byte holds an index into this list, plus the flags below. */
const diskStates = ['ok', 'low', 'full'] as const satisfies DiskState[];
const FLAG_REFUSES_STORES = 4;
const FLAG_LACKS_MEMORY = 8;
/** Set in the status byte if the header has a time term. */
const FLAG_TIME_TERM = 16;
const healthyStatus: ResourceStatus = { disk: 'ok', refusesStores: false };

/** Never renumber: old and new versions meet during an upgrade. Node-local message types have no code. */
const messageCodes: Partial<Record<MessageType, number>> = {
  MsgProp: 1,
  MsgApp: 2,
  MsgAppResp: 3,
  MsgVote: 4,
  MsgVoteResp: 5,
  MsgPreVote: 6,
  MsgPreVoteResp: 7,
  MsgSnap: 8,
  MsgHeartbeat: 9,
  MsgHeartbeatResp: 10,
  MsgReadIndex: 11,
  MsgReadIndexResp: 12,
  MsgTransferLeader: 13,
  MsgTimeoutNow: 14,
  MsgLease: 15,
  MsgLeaseResp: 16,
};
const messageTypes: (MessageType | undefined)[] = [];
for (const [type, code] of Object.entries(messageCodes)) messageTypes[code] = type as MessageType;
const entryTypes: readonly (EntryType | undefined)[] = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2'];
const noEntries: readonly Entry[] = [];
const noMessages: readonly Message[] = [];

export function encodedMessageBytes(message: Message): number {
  let size = headBytes(message);
  for (const entry of message.entries) size += entry.data.length;
  return size;
}

function headBytes(message: Message): number {
  const size = MESSAGE_BYTES + ENTRY_BYTES * message.entries.length;
  return message.snapshot === undefined ? size : size + SNAPSHOT_BYTES + 4 * confIds(message.snapshot.conf);
}

function confIds(conf: ConfState): number {
  return conf.voters.length + conf.votersOutgoing.length + conf.learners.length + conf.learnersNext.length;
}

/**
 * Encodes one frame as parts for `Channel.send`: all headers first, then the data of the entries, uncopied.
 * @throws {RangeError} for a caller's bug: a node-local message, or an ID, term or count out of range
 */
export function encodeMessages(header: PeerFrameHeader, messages: readonly Message[]): Uint8Array[] {
  if (messages.length > MESSAGES_PER_FRAME_MAX) throw new RangeError(`${messages.length} messages in one frame`);
  if (header.epoch > 0xffff_ffff) throw new RangeError(`epoch ${header.epoch} cannot be encoded`);
  const { timeTerm = 0 } = header;
  const headerBytes = timeTerm === 0 ? TIME_TERM_AT : FRAME_HEADER_BYTES;
  let size = headerBytes;
  for (const message of messages) size += headBytes(message);
  // Use Node's buffer pool, since a separate allocation would cost more than the encoding. Every byte is written below.
  const { buffer, byteOffset } = Buffer.allocUnsafe(size);
  const head = new Uint8Array(buffer, byteOffset, size);
  const view = new DataView(buffer, byteOffset, size);
  const parts: Uint8Array[] = [head];
  view.setUint8(0, FRAME_KIND);
  view.setUint8(1, FRAME_VERSION);
  view.setUint16(2, messages.length);
  view.setUint32(4, header.epoch);
  view.setFloat64(8, header.logTimeMs);
  view.setFloat64(16, header.wallMs);
  view.setUint32(24, size);
  view.setFloat64(28, checkedCount(header.promised?.term ?? 0));
  view.setFloat64(36, checkedCount(header.promised?.index ?? 0));
  view.setUint8(44, encodeStatus(header.resources ?? healthyStatus) + (timeTerm === 0 ? 0 : FLAG_TIME_TERM));
  view.setFloat64(45, checkedCount(header.notedIndex ?? 0));
  if (timeTerm !== 0) view.setFloat64(TIME_TERM_AT, checkedCount(timeTerm));
  let at = headerBytes;
  for (const message of messages) at = writeMessage(view, at, message, parts);
  return parts;
}

function writeMessage(view: DataView, start: number, message: Message, parts: Uint8Array[]): number {
  const code = messageCodes[message.type];
  if (code === undefined || message.responses.length > 0) throw new RangeError(`${message.type} never leaves a node`);
  if (message.entries.length > ENTRIES_PER_MESSAGE_MAX) throw new RangeError(`${message.entries.length} entries`);
  const snapshot = message.snapshot;
  view.setUint8(start, code);
  view.setUint8(start + 1, (message.reject ? FLAG_REJECT : 0) | (snapshot === undefined ? 0 : FLAG_SNAPSHOT));
  view.setUint16(start + 2, message.entries.length);
  view.setUint32(start + 4, checkedNodeId(message.to));
  view.setUint32(start + 8, checkedNodeId(message.from));
  view.setUint32(start + 12, checkedNodeId(message.vote));
  view.setFloat64(start + 16, checkedCount(message.term));
  view.setFloat64(start + 24, checkedCount(message.logTerm));
  view.setFloat64(start + 32, checkedCount(message.index));
  view.setFloat64(start + 40, checkedCount(message.commit));
  view.setFloat64(start + 48, checkedCount(message.rejectHint));
  view.setFloat64(start + 56, checkedCount(message.context));
  let at = start + MESSAGE_BYTES;
  if (snapshot !== undefined) at = writeSnapshot(view, at, snapshot);
  for (const entry of message.entries) {
    view.setFloat64(at, checkedCount(entry.term));
    view.setFloat64(at + 8, checkedCount(entry.index));
    view.setUint8(at + 16, entryTypes.indexOf(entry.type));
    view.setUint32(at + 17, entry.data.length);
    at += ENTRY_BYTES;
    if (entry.data.length > 0) parts.push(entry.data);
  }
  return at;
}

function writeSnapshot(view: DataView, start: number, snapshot: SnapshotMeta): number {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = snapshot.conf;
  if (confIds(snapshot.conf) > CONF_IDS_MAX) throw new RangeError('too many members in a snapshot');
  view.setFloat64(start, checkedCount(snapshot.index));
  view.setFloat64(start + 8, checkedCount(snapshot.term));
  view.setUint16(start + 16, voters.length);
  view.setUint16(start + 18, votersOutgoing.length);
  view.setUint16(start + 20, learners.length);
  view.setUint16(start + 22, learnersNext.length);
  view.setUint8(start + 24, autoLeave ? 1 : 0);
  let at = start + SNAPSHOT_BYTES;
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    for (const id of ids) {
      view.setUint32(at, checkedNodeId(id));
      at += 4;
    }
  }
  return at;
}

function checkedNodeId(id: number): number {
  if (!Number.isInteger(id) || id < 0 || id > NODE_ID_MAX) throw new RangeError(`node id ${id} cannot be encoded`);
  return id;
}

function checkedCount(value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} cannot be encoded`);
  return value;
}

/** The decoder's offsets in a frame: `at` in the headers, and `dataAt` in the entry data that follows them. */
interface Cursor {
  readonly frame: Uint8Array;
  readonly view: DataView;
  readonly headEnd: number;
  at: number;
  dataAt: number;
}

/**
 * Decodes one frame. Entry data is returned as views of `frame`. Lengths are checked before anything is allocated.
 * @throws {PeerError} MALFORMED
 */
export function decodeMessages(frame: Uint8Array): { header: Required<PeerFrameHeader>; messages: readonly Message[] } {
  const hasTimeTerm = ((frame[44] ?? 0) & FLAG_TIME_TERM) !== 0;
  const headerBytes = hasTimeTerm ? FRAME_HEADER_BYTES : TIME_TERM_AT;
  if (frame.length < headerBytes) throw malformed('the frame is shorter than its header');
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  if (view.getUint8(0) !== FRAME_KIND) throw malformed(`frame kind ${view.getUint8(0)}`);
  if (view.getUint8(1) !== FRAME_VERSION) throw malformed(`frame version ${view.getUint8(1)}`);
  const messageCount = view.getUint16(2);
  const headEnd = view.getUint32(24);
  if (messageCount > MESSAGES_PER_FRAME_MAX || headEnd > frame.length)
    throw malformed('the message count or length is out of range');
  const header = {
    epoch: view.getUint32(4),
    logTimeMs: view.getFloat64(8),
    timeTerm: hasTimeTerm ? count(view, TIME_TERM_AT) : 0,
    wallMs: view.getFloat64(16),
    promised: { term: count(view, 28), index: count(view, 36) },
    resources: decodeStatus(view.getUint8(44) & ~FLAG_TIME_TERM),
    notedIndex: count(view, 45),
  };
  if (!Number.isFinite(header.logTimeMs) || !Number.isFinite(header.wallMs)) throw malformed('invalid timestamp');
  const cursor: Cursor = { frame, view, headEnd, at: headerBytes, dataAt: headEnd };
  const messages: Message[] = [];
  for (let i = 0; i < messageCount; i++) messages.push(readMessage(cursor));
  if (cursor.at !== headEnd || cursor.dataAt !== frame.length) throw malformed('unexpected trailing bytes');
  return { header, messages };
}

function encodeStatus({ disk, refusesStores, lacksMemory }: ResourceStatus): number {
  return (
    diskStates.indexOf(disk) +
    (refusesStores ? FLAG_REFUSES_STORES : 0) +
    (lacksMemory === true ? FLAG_LACKS_MEMORY : 0)
  );
}

function decodeStatus(byte: number): ResourceStatus {
  const refusesStores = (byte & FLAG_REFUSES_STORES) !== 0;
  const disk = diskStates[byte & ~(FLAG_REFUSES_STORES | FLAG_LACKS_MEMORY)];
  if (disk === undefined) throw malformed(`disk space state ${byte}`);
  return (byte & FLAG_LACKS_MEMORY) === 0 ? { disk, refusesStores } : { disk, refusesStores, lacksMemory: true };
}

function readMessage(cursor: Cursor): Message {
  const { view } = cursor;
  const start = take(cursor, MESSAGE_BYTES);
  const type = messageTypes[view.getUint8(start)];
  if (type === undefined) throw malformed(`message type ${view.getUint8(start)}`);
  const flags = view.getUint8(start + 1);
  if (flags > (FLAG_REJECT | FLAG_SNAPSHOT)) throw malformed(`flags ${flags}`);
  const hasSnapshot = (flags & FLAG_SNAPSHOT) !== 0;
  const entryCount = view.getUint16(start + 2);
  if (hasSnapshot !== (type === 'MsgSnap')) throw malformed(`the snapshot field does not match message type ${type}`);
  if (entryCount > 0 && type !== 'MsgApp' && type !== 'MsgProp') throw malformed(`${type} must not contain entries`);
  // Keep the property order of the Raft core's messages, so that all share one V8 hidden class.
  return {
    type,
    to: view.getUint32(start + 4),
    from: view.getUint32(start + 8),
    term: count(view, start + 16),
    logTerm: count(view, start + 24),
    index: count(view, start + 32),
    entries: entryCount === 0 ? noEntries : readEntries(cursor, entryCount),
    commit: count(view, start + 40),
    vote: view.getUint32(start + 12),
    snapshot: hasSnapshot ? readSnapshot(cursor) : undefined,
    reject: (flags & FLAG_REJECT) !== 0,
    rejectHint: count(view, start + 48),
    context: count(view, start + 56),
    responses: noMessages,
  };
}

function readSnapshot(cursor: Cursor): SnapshotMeta {
  const { view } = cursor;
  const start = take(cursor, SNAPSHOT_BYTES);
  const autoLeave = view.getUint8(start + 24);
  if (autoLeave > 1) throw malformed('invalid snapshot flag');
  const conf: ConfState = {
    voters: readIds(cursor, view.getUint16(start + 16)),
    votersOutgoing: readIds(cursor, view.getUint16(start + 18)),
    learners: readIds(cursor, view.getUint16(start + 20)),
    learnersNext: readIds(cursor, view.getUint16(start + 22)),
    autoLeave: autoLeave === 1,
  };
  return { index: count(view, start), term: count(view, start + 8), conf };
}

function readIds(cursor: Cursor, length: number): number[] {
  if (length > CONF_IDS_MAX) throw malformed(`${length} members`);
  let at = take(cursor, 4 * length);
  const ids: number[] = [];
  for (; at < cursor.at; at += 4) ids.push(cursor.view.getUint32(at));
  return ids;
}

function readEntries(cursor: Cursor, length: number): Entry[] {
  const { view, frame } = cursor;
  let at = take(cursor, ENTRY_BYTES * length);
  const entries: Entry[] = [];
  for (; at < cursor.at; at += ENTRY_BYTES) {
    const type = entryTypes[view.getUint8(at + 16)];
    const dataEnd = cursor.dataAt + view.getUint32(at + 17);
    if (type === undefined || dataEnd > frame.length) throw malformed('truncated entry or unknown entry type');
    const data = frame.subarray(cursor.dataAt, dataEnd);
    cursor.dataAt = dataEnd;
    entries.push({ term: count(view, at), index: count(view, at + 8), type, data });
  }
  return entries;
}

/** Advances the cursor over `size` bytes of the frame's headers, and returns their offset. */
function take(cursor: Cursor, size: number): number {
  const start = cursor.at;
  if (start + size > cursor.headEnd) throw malformed('truncated message');
  cursor.at = start + size;
  return start;
}

function count(view: DataView, at: number): number {
  const value = view.getFloat64(at);
  if (!Number.isSafeInteger(value) || value < 0) throw malformed(`invalid count ${value}`);
  return value;
}

function malformed(what: string): PeerError {
  return new PeerError('MALFORMED', `malformed message from a peer: ${what}`);
}
