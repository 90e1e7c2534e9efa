import { createHmac, createSecretKey, type KeyObject } from 'node:crypto';
import { getCounter, setCounter, viewOf } from '../bytes/bytes.ts';
import { unpack } from '../envelope/compression.ts';
import type { EnginePair, KeyPart, SecretParts } from './engine.ts';
import type { KeyTable } from './key-table.ts';
import type { RecordFormat } from './record-format.ts';

/** The header before the ciphertext: u32 epoch (which selects the encryption key), u64 record number. */
const HEAD_BYTES = 12;
/** The length of the truncated HMAC that replaces a session ID or user name in a record's key. */
const HIDDEN_BYTES = 16;
/** The plaintext begins with the key's length, as a u16. */
const KEY_LENGTH_BYTES = 2;

/**
 * Stores encrypted values under record keys whose secret parts are hashed. The original record key is stored inside the
 * ciphertext, so that a scan can return it. The hashed key is the cipher's associated data, so a value that is moved to
 * another record fails to decrypt.
 */
export class EncryptedRecords implements RecordFormat {
  readonly keyTable: KeyTable;
  readonly #secretParts: SecretParts;
  readonly #nameKey: KeyObject;
  /** Counts the records encrypted with the current key. The count serves as each record's nonce. */
  #number = 0;
  #epochNumber: number;

  constructor(keyTable: KeyTable, secretParts: SecretParts) {
    this.keyTable = keyTable;
    this.#secretParts = secretParts;
    this.#nameKey = createSecretKey(keyTable.nameKey);
    this.#epochNumber = keyTable.current.number;
  }

  /**
   * Replaces each secret part of a key, such as a session ID, with an HMAC. The HMAC also covers the preceding bytes,
   * so that the same secret looks different under different prefixes.
   */
  storedKey(key: Uint8Array): Uint8Array {
    const parts = this.#secretParts(key);
    if (parts.length === 0) return key;
    let length = key.length;
    for (const { start, end } of parts) length += HIDDEN_BYTES - (end - start);
    const stored = new Uint8Array(length);
    let from = 0;
    let at = 0;
    for (const part of parts) {
      stored.set(key.subarray(from, part.start), at);
      at += part.start - from;
      stored.set(this.#hidden(key, part), at);
      at += HIDDEN_BYTES;
      from = part.end;
    }
    stored.set(key.subarray(from), at);
    return stored;
  }

  encode(storedKey: Uint8Array, key: Uint8Array, packed: readonly Uint8Array[]): Uint8Array {
    const { number: epoch, cipher } = this.keyTable.current;
    if (epoch !== this.#epochNumber) {
      this.#epochNumber = epoch;
      this.#number = 0;
    }
    this.#number += 1;
    const keyLength = Uint8Array.of(key.length & 0xff, key.length >>> 8);
    const encrypted = cipher.seal(this.#number, storedKey, [keyLength, key, ...packed]);
    let length = HEAD_BYTES;
    for (const part of encrypted) length += part.length;
    const stored = new Uint8Array(length);
    viewOf(stored).setUint32(0, epoch, true);
    setCounter(viewOf(stored), 4, this.#number);
    let at = HEAD_BYTES;
    for (const part of encrypted) {
      stored.set(part, at);
      at += part.length;
    }
    return stored;
  }

  decode(storedKey: Uint8Array, stored: Uint8Array): EnginePair | string {
    if (stored.length < HEAD_BYTES) return 'the length';
    const view = viewOf(stored);
    try {
      const epoch = this.keyTable.epoch(view.getUint32(0, true));
      const opened = epoch?.cipher.open(getCounter(view, 4), storedKey, stored.subarray(HEAD_BYTES));
      if (opened === undefined || opened.length < KEY_LENGTH_BYTES) return 'the authentication tag';
      const keyEnd = KEY_LENGTH_BYTES + viewOf(opened).getUint16(0, true);
      return { key: opened.subarray(KEY_LENGTH_BYTES, keyEnd), value: unpack(opened.subarray(keyEnd)) };
    } catch (error) {
      if (error instanceof RangeError) return 'the key epoch or the compression';
      throw error;
    }
  }

  #hidden(key: Uint8Array, { end }: KeyPart): Uint8Array {
    const hash = createHmac('sha256', this.#nameKey).update(key.subarray(0, end)).digest();
    return hash.subarray(0, HIDDEN_BYTES);
  }
}
