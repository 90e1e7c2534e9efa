/**
 * Encodes Redis commands for the leader (the input), and their replies (the output). Both cross between nodes, so later
 * releases may only append fields.
 */
import { type Principal, Requester, type RequestService } from '@holdfast/frontend';
import { bufferOf, decodeArray, encodeArray, Fields, type Packed } from '@holdfast/protocol';
import { Call, type KeyCommand } from '../commands/call.ts';
import { idsOfKeys } from '../commands/key-positions.ts';
import type { Publication } from '../messages/channels.ts';
import { ARGUMENTS_MAX } from '../protocol/limits.ts';
import { EncodedReply, nullList, type Reply } from '../protocol/reply.ts';
import { type ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { Abort } from './interruptions.ts';
import { argumentsBySha } from './omitted-scripts.ts';
import { pastByteLimit } from './problems.ts';
import { hasBulkWork } from './slow-units.ts';
import type { Outcome, ReadSet, Unit } from './unit.ts';

const packLimits = { depthMax: 5, itemsMax: Number.MAX_SAFE_INTEGER };
/**
 * Limits the MessagePack items in a proxy's request, because they take far more memory once decoded. The limit still
 * allows the longest command, or many watched keys.
 */
const clientPackLimits = { ...packLimits, itemsMax: 1.5 * ARGUMENTS_MAX };
/** An argument of at least this size, such as a script, is sent as a number when the same `Buffer` recurs in a request. */
const NUMBERED_BYTES_MIN = 256;
/** The first byte of a MessagePack output that omits `tookMs` and all later fields. */
const ARRAY_OF_ONE = 0x91;
/** The first byte of an input that has the field `omitsScripts`. */
const ARRAY_OF_FOUR = 0x94;
const writer = new ReplyWriter();

/** Looks up the command for these arguments, before their keys are decoded. It may throw to refuse the request. */
type CommandOf = (name: Buffer, args: readonly Buffer[]) => KeyCommand;

export function encodeInput({ name, role, address, scope }: Principal, units: readonly Unit[]): Uint8Array {
  // Clients of one token can share a request. The audit log and the slow log must still name each command's sender.
  const senderOf = ({ calls }: Unit): string => calls[0]?.requester.principal.address ?? address;
  const senders = units.some((unit) => senderOf(unit) !== address) ? [units.map(senderOf)] : [];
  const sizeOf = (id: string): number => units[0]?.calls[0]?.requester.service.state.storedBytes(id, true) ?? 0;
  return encodeArray([
    [name, role, address, scope === undefined ? null : [scope.prefix, scope.db], ...senders],
    ...packUnits(units, hasBulkWork(units, sizeOf)),
  ]);
}

/** Whether an input is bulk work. Only then does it have the field `omitsScripts`. */
export function isBulk(input: Uint8Array): boolean {
  return input[0] === ARRAY_OF_FOUR;
}

/** Encodes a proxy's request. This format and the output are part of the client protocol. */
export function encodeUnits(units: readonly Unit[]): Uint8Array {
  return encodeArray(packUnits(units));
}

function packUnits(units: readonly Unit[], marksBulk = false): Packed[] {
  const numbers = new Map<Buffer, number>();
  const packArgument = (arg: Buffer): Packed => {
    if (arg.length < NUMBERED_BYTES_MIN) return arg;
    const number = numbers.get(arg);
    if (number === undefined) numbers.set(arg, numbers.size);
    return number ?? arg;
  };
  const { resultBytes, omitsScripts } = units[0] ?? {};
  const packed = units.map(({ version, watched, calls, tracking, isNoTouch }) => [
    version,
    watched?.map(({ id, revision, expiresAt }) => [id, revision, expiresAt]) ?? null,
    calls.map((call) => [call.database, ...(omitsScripts ? argumentsBySha(call) : call.args).map(packArgument)]),
    // The decoder refuses a null before `isNoTouch`. `shared` only adds the keys read to the output.
    ...(isNoTouch ? [tracking ?? 'shared', true] : tracking === undefined ? [] : [tracking]),
  ]);
  if (omitsScripts || marksBulk) return [packed, resultBytes ?? null, omitsScripts === true];
  return resultBytes === undefined ? [packed] : [packed, resultBytes];
}

/** @throws {ReplyError} for a command that the principal may not use */
export function decodeInput(input: Uint8Array, service: RequestService, commandOf: CommandOf): Unit[] {
  const fields = open(input, 'a run of Redis commands');
  const caller = fields.list('principal');
  const principal = readPrincipal(caller);
  const addresses = caller.left > 0 ? caller.texts('senders') : [];
  const senders = addresses.map((address) => new Requester(service, { ...principal, address }));
  return readUnits(fields, new Requester(service, principal), commandOf, senders);
}

/** @throws {ReplyError} for a command that the requester may not use */
export function decodeUnits(units: Uint8Array, requester: Requester, commandOf: CommandOf): Unit[] {
  return readUnits(open(units, 'a run of Redis commands', clientPackLimits), requester, commandOf);
}

/** @param senders the requester of each unit, if they differ */
function readUnits(
  fields: Fields,
  requester: Requester,
  commandOf: CommandOf,
  senders: readonly Requester[] = [],
): Unit[] {
  const numbered: Buffer[] = [];
  const readArgument = (from: Fields): Buffer => {
    const packed = from.any();
    const arg = packed instanceof Uint8Array ? bufferOf(packed) : numbered[Number(packed)];
    if (arg === undefined) throw from.wrong('an argument', 'bytes');
    if (packed instanceof Uint8Array && arg.length >= NUMBERED_BYTES_MIN) numbered.push(arg);
    return arg;
  };
  const readCall = (from: Fields, sender: Requester): Call => {
    const database = from.integer('database');
    const name = readArgument(from);
    const args = [name, ...repeat(from, readArgument)];
    const command = commandOf(name, args);
    return new Call(sender, command, args, idsOfKeys(command, args, database), database);
  };
  let unitsRead = 0;
  const readCalls = (unit: Fields): Call[] => {
    const sender = senders[unitsRead++] ?? requester;
    return rows(unit, (call) => readCall(call, sender));
  };
  const units = rows<Unit>(fields, (unit) => ({
    version: unit.integer('version') === 3 ? 3 : 2,
    watched: unit.skipNull()
      ? undefined
      : rows(unit, (key) => ({
          id: key.text('id'),
          revision: key.integer('revision'),
          expiresAt: key.integerOrNull('expiresAt'),
        })),
    calls: readCalls(unit),
    tracking: unit.left > 0 ? unit.choice('tracking', ['shared', 'exclusive']) : undefined,
    isNoTouch: unit.left > 0 ? unit.boolean('isNoTouch') : undefined,
  }));
  if (units[0] === undefined) return units;
  if (fields.left > 0 && !fields.skipNull()) units[0].resultBytes = fields.integer('resultBytes');
  if (fields.left > 0) units[0].omitsScripts = fields.boolean('omitsScripts');
  return units;
}

/**
 * @param tookMs the execution time as an integer if slow, otherwise 0
 * @param isWritten whether the commands changed the state. Computed only for CLIENT TRACKING NOLOOP.
 */
export function encodeOutput(
  outcomes: readonly Outcome[],
  units: readonly Unit[],
  tookMs = 0,
  isWritten = false,
): Uint8Array {
  const hasSharded = outcomes.some(({ publications }) => publications?.some(({ isSharded }) => isSharded));
  const sharded = hasSharded ? [outcomes.map((outcome) => packPublications(outcome, true))] : [];
  return encodeArray([
    outcomes.map((outcome, i) => [
      packReply(outcome.reply, units[i]),
      packPublications(outcome, false),
      ...(outcome.reads === undefined ? [] : [[outcome.reads.revision, Number(isWritten), outcome.reads.ids]]),
    ]),
    ...(hasSharded || tookMs > 0 ? [tookMs, ...sharded] : []),
  ]);
}

/** @param isShared makes a copy, or queued replies would keep the Raft entry or frame that contains them in memory */
export function decodeOutput(output: Uint8Array, isShared = true): Outcome[] {
  const fields = open(isShared ? Buffer.from(output) : bufferOf(output), 'the replies to Redis commands');
  const outcomes = rows(fields, (outcome) => ({
    reply: unpackReply(outcome.any()),
    publications: rows(outcome, (row) => readPublication(row, false)),
    reads: outcome.left > 0 ? readReadSet(outcome.list('reads')) : undefined,
  }));
  if (fields.left === 0) return outcomes;
  const tookMs = fields.integer('tookMs') / outcomes.length;
  const sharded = fields.left > 0 ? fields.list('sharded') : undefined;
  return outcomes.map((outcome) => ({
    ...outcome,
    publications: sharded === undefined ? outcome.publications : interleave(outcome.publications, sharded),
    tookMs,
  }));
}

/**
 * Encodes the leader's refusal of a write whose Raft entry would be unexpectedly large: about `resultBytes`. Nothing
 * was written. The sender queues the request again, behind other large writes.
 */
export function encodeDeferral(tookMs: number, resultBytes: number): Uint8Array {
  return encodeArray([[], tookMs, [], resultBytes]);
}

export function resultBytesOf(deferral: Uint8Array): number {
  return Number(decodeArray(deferral, 'a deferral')[3]);
}

/** Reads only the execution time from an output. Returns 0 for a fast execution, whose output omits the time. */
export function tookMsOf(output: Uint8Array): number {
  if (output[0] === ARRAY_OF_ONE) return 0;
  const fields = open(output, 'the replies to Redis commands');
  fields.any();
  return fields.integer('tookMs');
}

/** Reads the SPUBLISH messages of one outcome, and merges them with its PUBLISH messages in the original order. */
function interleave(plain: readonly Publication[], from: Fields): Publication[] {
  const sharded = new Map(rows(from, (row) => [row.integer('position'), readPublication(row, true)]));
  let next = 0;
  return Array.from({ length: plain.length + sharded.size }, (_, at) => sharded.get(at) ?? plain[next++] ?? []).flat();
}

function packPublications({ publications }: Outcome, isSharded: boolean): Packed[] {
  if (publications === undefined) return [];
  return publications.flatMap((each, position) => {
    const row = [each.channel, each.message, each.database];
    return each.isSharded === isSharded ? [isSharded ? [position, ...row] : row] : [];
  });
}

function readPublication(row: Fields, isSharded: boolean): Publication {
  return {
    channel: bufferOf(row.bytes('channel')),
    message: bufferOf(row.bytes('message')),
    database: row.integer('database'),
    isSharded,
  };
}

function readReadSet(from: Fields): ReadSet {
  return { revision: from.integer('revision'), isWritten: from.integer('isWritten') === 1, ids: from.texts('ids') };
}

/** Encodes a reply as RESP. Aborts and a transaction's array stay structured, because the receiving node inspects them. */
function packReply(reply: Reply, unit: Unit | undefined): Packed {
  if (reply instanceof Abort) return reply.message;
  if (unit?.watched === undefined) return respOf(reply, unit?.version ?? 2);
  return Array.isArray(reply) ? reply.map((each) => respOf(each, unit.version)) : null;
}

function unpackReply(packed: unknown): Reply {
  if (packed instanceof Uint8Array) return new EncodedReply(packed);
  if (typeof packed === 'string') return new Abort(packed);
  return Array.isArray(packed) ? packed.map(unpackReply) : nullList;
}

function respOf(reply: Reply, version: ProtocolVersion): Uint8Array {
  try {
    writer.write(reply, version);
    return writer.take();
  } catch (error) {
    writer.take();
    throw error instanceof RangeError ? pastByteLimit() : error;
  }
}

function readPrincipal(from: Fields): Principal {
  const name = from.text('name');
  const role = from.choice('role', ['root', 'admin', 'app', 'read', 'helpdesk', 'monitor']);
  const address = from.text('address');
  const scope = from.listOrNull('scope');
  return {
    name,
    role,
    address,
    scope: scope === null ? undefined : { prefix: scope.text('prefix'), db: scope.integer('db') },
  };
}

function open(bytes: Uint8Array, what: string, limits = packLimits): Fields {
  return new Fields(decodeArray(bytes, what, limits), what);
}

function rows<T>(from: Fields, read: (row: Fields) => T): T[] {
  return repeat(from.list('rows'), (list) => read(list.list('row')));
}

function repeat<T>(from: Fields, read: (from: Fields) => T): T[] {
  const values: T[] = [];
  while (from.left > 0) values.push(read(from));
  return values;
}
