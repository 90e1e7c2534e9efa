/**
 * A manifest describes one part of a backup: a header line with a checksum, followed by JSON. Each manifest includes
 * the checksum of the previous one, so that parts of different backups cannot be mixed.
 */
import { createHash } from 'node:crypto';
import type { Keyring } from '../envelope/keyring.ts';
import { StorageError } from '../errors.ts';

const FORMAT_VERSION = 1;
const headPattern = /^holdfast backup (\d{1,6}) ([0-9a-f]{64}) ([0-9a-f]{32}|-)$/;
export const MANIFEST_BYTES_MAX = 65_536;

const backupKinds = ['full', 'incremental'] as const;

/** One part of a backup: the full state, or the log entries after the previous part, up to `index`. */
export interface BackupPart {
  /** Consecutive, starting at 1. */
  readonly number: number;
  readonly kind: (typeof backupKinds)[number];
  readonly clusterId: string;
  /** Identifies the backup. Equal in all its parts. */
  readonly chainId: string;
  /**
   * Restoring the parts up to and including this one recovers every change up to this revision of the store.
   * `logTimeMs` is the time of that state, by the clock that timestamps Raft log entries.
   */
  readonly revision: number;
  readonly logTimeMs: number;
  /** The cluster's wall clock time minus `logTimeMs`. Absent if the difference is 0. */
  readonly wallOffsetMs?: number;
  /** The last log entry included. The next part begins after it. */
  readonly index: number;
  readonly term: number;
  /**
   * The last position that a stopped node knew to be committed, if its backup includes later entries. The cluster may
   * have discarded those, and used their indexes and revisions for other writes.
   */
  readonly committed?: { readonly index: number; readonly revision: number };
  /** The state machine version. Equal in all parts. */
  readonly machineVersion: number;
  /**
   * The number of sessions (stored keys) at `index`, including expired ones not yet removed. `shardsDigest` is their
   * hash.
   */
  readonly sessions: number;
  readonly shardsDigest: number;
  /** The size of the data file. `sha256` is its hash in hexadecimal. */
  readonly bytes: number;
  readonly sha256: string;
  /** The ID of the encryption key, or null if the part is not encrypted. */
  readonly keyId: string | null;
  /** The hexadecimal salt for the manifest's authentication tag, or null without a key. */
  readonly salt: string | null;
  /** The checksum of the previous part's manifest, or null in the first part. */
  readonly previous: string | null;
}

export interface ReadManifest {
  readonly part: BackupPart;
  /** This manifest's checksum, which the next one stores as `previous`. */
  readonly checksum: string;
}

const encoder = new TextEncoder();
const nothing: readonly Uint8Array[] = [];

export function encodeManifest(
  part: BackupPart,
  keyring: Keyring | undefined,
  file: string,
): ReadManifest & { bytes: Uint8Array } {
  const json = JSON.stringify(part, null, 2);
  const checksum = checksumOf(FORMAT_VERSION, json);
  const authTag = authTagOf(part, json, keyring, file);
  return { part, checksum, bytes: encoder.encode(`holdfast backup ${FORMAT_VERSION} ${checksum} ${authTag}\n${json}`) };
}

/** @throws {StorageError} `BACKUP_DAMAGED`, `NEWER_VERSION`, `KEY_MISSING`, `NOT_SEALED` */
export function decodeManifest(bytes: Uint8Array, keyring: Keyring | undefined, file: string): ReadManifest {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
  const end = text.indexOf('\n');
  const head = headPattern.exec(text.slice(0, Math.max(end, 0)));
  const json = Buffer.from(text.slice(end + 1), 'latin1').toString('utf8');
  if (head === null) throw damaged(file, 'invalid manifest header');
  const version = Number(head[1]);
  if (checksumOf(version, json) !== head[2]) throw damaged(file, 'checksum mismatch');
  if (version > FORMAT_VERSION) {
    throw new StorageError({ code: 'NEWER_VERSION', file, what: 'backup format', version, versionMax: FORMAT_VERSION });
  }
  const part = version === FORMAT_VERSION ? parse(json) : undefined;
  if (part === undefined) throw damaged(file, 'invalid manifest contents');
  if (authTagOf(part, json, keyring, file) !== head[3]) throw damaged(file, 'the manifest failed authentication');
  return { part, checksum: head[2] ?? '' };
}

function checksumOf(version: number, json: string): string {
  return createHash('sha256').update(`${version}\n${json}`).digest('hex');
}

/** The tag that authenticates the manifest under its key, or `-` without a key. */
function authTagOf(
  { keyId, salt, clusterId }: BackupPart,
  json: string,
  keyring: Keyring | undefined,
  file: string,
): string {
  if (keyId === null || salt === null) {
    // Anyone can forge an unencrypted manifest, so refuse it if the caller has given a key.
    if (keyring !== undefined) throw new StorageError({ code: 'NOT_SEALED', file });
    return '-';
  }
  if (keyring === undefined) throw new StorageError({ code: 'KEY_MISSING', file, keyId, givenKeyIds: [] });
  const cipher = keyring.key(keyId, file).sealer(Buffer.from(salt, 'hex'), `backup manifest of ${clusterId}`);
  const [tag = new Uint8Array(0)] = cipher.seal(0, encoder.encode(json), nothing);
  return Buffer.from(tag).toString('hex');
}

function parse(json: string): BackupPart | undefined {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = new Map(Object.entries(value));
  const number = (name: string) => {
    const found = fields.get(name);
    return Number.isSafeInteger(found) && found >= 0 ? (found as number) : undefined;
  };
  const text = (name: string) => (typeof fields.get(name) === 'string' ? (fields.get(name) as string) : undefined);
  const textOrNull = (name: string) => (fields.get(name) === null ? null : text(name));
  const part = {
    number: number('number'),
    kind: backupKinds.find((kind) => kind === fields.get('kind')),
    clusterId: text('clusterId'),
    chainId: text('chainId'),
    revision: number('revision'),
    logTimeMs: number('logTimeMs'),
    index: number('index'),
    term: number('term'),
    machineVersion: number('machineVersion'),
    sessions: number('sessions'),
    shardsDigest: number('shardsDigest'),
    bytes: number('bytes'),
    sha256: text('sha256'),
    keyId: textOrNull('keyId'),
    salt: textOrNull('salt'),
    previous: textOrNull('previous'),
  };
  const wallOffsetMs = fields.get('wallOffsetMs') ?? 0;
  if (Object.values(part).includes(undefined) || !Number.isSafeInteger(wallOffsetMs)) return undefined;
  const committed = fields.get('committed');
  if (committed !== undefined && ![committed?.index, committed?.revision].every(Number.isSafeInteger)) return undefined;
  return { ...part, ...(wallOffsetMs !== 0 && { wallOffsetMs }), ...(committed && { committed }) } as BackupPart;
}

/**
 * The wall clock time up to which `part` contains the cluster's changes.
 * @param last the backup's newest part. Its `wallOffsetMs` is used for all parts, because a change of the offset
 *   usually means that a wrong clock was corrected.
 */
export function wallTimeOf(part: BackupPart, last: BackupPart = part): number {
  return part.logTimeMs + (last.wallOffsetMs ?? 0);
}

export function damaged(file: string, problem: string): StorageError {
  return new StorageError({ code: 'BACKUP_DAMAGED', file, problem });
}
