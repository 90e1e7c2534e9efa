import type { Compression } from '../envelope/compression.ts';
import type { Keyring } from '../envelope/keyring.ts';
import type { EnginePair, SecretParts } from './engine.ts';
import type { EngineBook } from './engine-book.ts';

/** How a record becomes what an engine stores, and back. */
export interface RecordFormat {
  /** Undefined when nothing is sealed. */
  readonly book: EngineBook | undefined;
  /** Also of the bounds of a range. */
  storedKey(key: Uint8Array): Uint8Array;
  /** Good until anything else is encoded. */
  encode(storedKey: Uint8Array, key: Uint8Array, packed: readonly Uint8Array[]): Uint8Array;
  /** The record, or which proof of it fails. */
  decode(storedKey: Uint8Array, stored: Uint8Array): EnginePair | string;
}

export interface EngineSealing {
  readonly keyring: Keyring;
  /** Only the row layout of version 0.1.0 has secrets in its keys. */
  readonly secretParts?: SecretParts;
}

export interface RecordOptions {
  readonly compression: Compression;
  readonly sealing: EngineSealing | undefined;
}
