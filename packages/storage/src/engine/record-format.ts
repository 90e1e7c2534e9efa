import type { Compression } from '../envelope/compression.ts';
import type { Keyring } from '../envelope/keyring.ts';
import type { EnginePair, SecretParts } from './engine.ts';
import type { KeyTable } from './key-table.ts';

/** Converts records to and from their stored form. */
export interface RecordFormat {
  /** Undefined without encryption. */
  readonly keyTable: KeyTable | undefined;
  /** Maps a key, or a range bound, to its stored form. */
  storedKey(key: Uint8Array): Uint8Array;
  /** The result is valid only until the next record is encoded. */
  encode(storedKey: Uint8Array, key: Uint8Array, packed: readonly Uint8Array[]): Uint8Array;
  /** Returns the record, or the name of the check that failed. */
  decode(storedKey: Uint8Array, stored: Uint8Array): EnginePair | string;
}

export interface EngineSealing {
  readonly keyring: Keyring;
  /** Locates the session IDs and user names to hash in record keys. Only keys in the format of 0.1.0 contain any. */
  readonly secretParts?: SecretParts;
}

export interface RecordOptions {
  readonly compression: Compression;
  readonly sealing: EngineSealing | undefined;
}
