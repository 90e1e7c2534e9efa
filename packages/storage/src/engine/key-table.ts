import { randomBytes } from 'node:crypto';
import { ByteReader, ByteWriter } from '../bytes/bytes.ts';
import type { Cipher } from '../envelope/cipher.ts';
import { KEY_ID_BYTES, type Keyring, keyIdOf, type MasterKey, SALT_BYTES } from '../envelope/keyring.ts';
import { StorageError } from '../errors.ts';
import { keyTableKey } from './engine-markers.ts';
import { unwrapValue, wrapValue } from './engine-values.ts';
import { type LevelDatabase, views } from './level-port.ts';

const FORMAT_VERSION = 1;
const NAME_KEY_BYTES = 32;
const NAME_KEY_PURPOSE = 'engine names';
const nothing = new Uint8Array(0);

/** The period from one engine start or key rotation to the next. Each epoch derives its own key to encrypt records. */
export interface Epoch {
  /** Starts at 1, and is stored in every record. */
  readonly number: number;
  readonly keyId: string;
  readonly cipher: Cipher;
}

interface StoredEpoch {
  readonly number: number;
  readonly keyId: string;
  readonly salt: Uint8Array;
}

interface Contents {
  readonly nameKey: Uint8Array;
  readonly epochs: readonly StoredEpoch[];
}

/**
 * Stores an engine's encryption epochs and its `nameKey`, the HMAC secret that hides session IDs and user names in
 * record keys. `nameKey` is generated randomly when the engine is created, and stored encrypted under the newest master
 * key. A key rotation keeps the same `nameKey`, so the record keys do not change.
 */
export class KeyTable {
  readonly #database: LevelDatabase;
  readonly #directory: string;
  readonly #keyring: Keyring;
  readonly #nameKey: Uint8Array;
  #stored: readonly StoredEpoch[];
  readonly #epochs = new Map<number, Epoch>();
  #current: Epoch;

  private constructor(
    database: LevelDatabase,
    directory: string,
    keyring: Keyring,
    contents: Contents,
    begun: StoredEpoch,
  ) {
    this.#database = database;
    this.#directory = directory;
    this.#keyring = keyring;
    this.#nameKey = contents.nameKey;
    this.#stored = contents.epochs;
    for (const stored of contents.epochs) this.#epochs.set(stored.number, this.#withCipher(stored));
    this.#current = this.#withCipher(begun);
    this.#epochs.set(begun.number, this.#current);
  }

  /**
   * Opens the table and begins an epoch. Returns undefined if there is neither a table nor a keyring.
   * @param isNew the engine is empty
   * @throws {StorageError} `KEY_MISSING`, `ENGINE_DAMAGED`, `NEWER_VERSION`
   */
  static async open(
    database: LevelDatabase,
    directory: string,
    keyring: Keyring | undefined,
    isNew: boolean,
  ): Promise<KeyTable | undefined> {
    const stored = database.getSync(keyTableKey, views);
    if (stored === undefined) {
      if (keyring === undefined) return undefined;
      if (!isNew)
        throw new StorageError({ code: 'ENGINE_DAMAGED', directory, problem: 'its records are not encrypted' });
      const contents = { nameKey: new Uint8Array(randomBytes(NAME_KEY_BYTES)), epochs: [] };
      return KeyTable.#opened(database, directory, keyring, contents);
    }
    const { keyring: keys, ...contents } = decodeKeyTable(unwrapValue(keyTableKey, stored), directory, keyring);
    return KeyTable.#opened(database, directory, keys, contents);
  }

  static async #opened(
    database: LevelDatabase,
    directory: string,
    keyring: Keyring,
    contents: Contents,
  ): Promise<KeyTable> {
    const begun = nextEpoch(contents.epochs, keyring);
    const keyTable = new KeyTable(database, directory, keyring, contents, begun);
    await keyTable.#save([...contents.epochs, begun]);
    return keyTable;
  }

  get nameKey(): Uint8Array {
    return this.#nameKey;
  }

  get current(): Epoch {
    return this.#current;
  }

  epoch(number: number): Epoch | undefined {
    return this.#epochs.get(number);
  }

  /** The IDs of the master keys that may be needed to decrypt the stored records. */
  get keyIds(): string[] {
    return [...new Set(this.#stored.map(({ keyId }) => keyId))];
  }

  /** Durably starts an epoch under the newest master key. The epoch may have been stored even if the call fails. */
  async renew(): Promise<void> {
    const begun = nextEpoch(this.#stored, this.#keyring);
    const epoch = this.#withCipher(begun);
    await this.#save([...this.#stored, begun]);
    this.#epochs.set(epoch.number, epoch);
    this.#current = epoch;
  }

  /**
   * Removes the epochs before `number` from disk, once no record uses them. They stay in memory until the engine
   * closes, for open snapshots. After a failure, it is unknown which epochs are stored.
   */
  forgetBefore(number: number): Promise<void> {
    return this.#save(this.#stored.filter((epoch) => epoch.number >= number));
  }

  #withCipher({ number, keyId, salt }: StoredEpoch): Epoch {
    return { number, keyId, cipher: this.#keyring.key(keyId, this.#directory).sealer(salt, 'engine') };
  }

  /** Writes and syncs the table. If a crash lost an epoch's salt, that epoch's records could never be decrypted. */
  async #save(epochs: readonly StoredEpoch[]): Promise<void> {
    const batch = this.#database.batch();
    const keyTable = encodeKeyTable({ nameKey: this.#nameKey, epochs }, this.#keyring.newest);
    batch.put(keyTableKey, wrapValue(keyTableKey, keyTable), views);
    await batch.write({ sync: true });
    // Flush as well, because third-party engine modules may ignore `sync`.
    await this.#database.flush?.();
    this.#stored = epochs;
  }
}

/** The last epoch's number, or 0 if the table is damaged. A stored table ends with that number, a key ID and a salt. */
export function lastEpochIn(stored: Uint8Array): number {
  const bytes = unwrapValue(keyTableKey, stored);
  return bytes === undefined ? 0 : new ByteReader(bytes.subarray(-(12 + KEY_ID_BYTES + SALT_BYTES))).uint32();
}

function nextEpoch(epochs: readonly StoredEpoch[], keyring: Keyring): StoredEpoch {
  const number = (epochs.at(-1)?.number ?? 0) + 1;
  return { number, keyId: keyring.newest.id, salt: new Uint8Array(randomBytes(SALT_BYTES)) };
}

/** Serializes the table. Each call encrypts `nameKey` under a newly derived key, so that always using nonce 0 is safe. */
function encodeKeyTable({ nameKey, epochs }: Contents, key: MasterKey): Uint8Array {
  const salt = new Uint8Array(randomBytes(SALT_BYTES));
  const wrapped = Buffer.concat(key.sealer(salt, NAME_KEY_PURPOSE).seal(0, nothing, [nameKey]));
  const writer = new ByteWriter();
  writer.uint32(FORMAT_VERSION).block(key.idBytes).block(salt).block(wrapped).uint32(epochs.length);
  for (const epoch of epochs) {
    writer.uint32(epoch.number).block(Buffer.from(epoch.keyId, 'hex')).block(epoch.salt);
  }
  return writer.finish();
}

function decodeKeyTable(
  bytes: Uint8Array | undefined,
  directory: string,
  keyring: Keyring | undefined,
): Contents & { readonly keyring: Keyring } {
  const damaged = (problem: string) => new StorageError({ code: 'ENGINE_DAMAGED', directory, problem });
  if (bytes === undefined) throw damaged('checksum mismatch in the encryption key table');
  try {
    const reader = new ByteReader(bytes);
    const version = reader.uint32();
    if (version > FORMAT_VERSION) {
      const versions = { version, versionMax: FORMAT_VERSION };
      throw new StorageError({
        code: 'NEWER_VERSION',
        file: directory,
        what: 'encryption key table format',
        ...versions,
      });
    }
    const keyId = keyIdOf(reader.block()) ?? '';
    const [salt, wrapped] = [reader.block(), reader.block()];
    if (keyring === undefined) {
      throw new StorageError({ code: 'KEY_MISSING', file: directory, keyId, givenKeyIds: [] });
    }
    const nameKey = keyring.key(keyId, directory).sealer(salt, NAME_KEY_PURPOSE).open(0, nothing, wrapped);
    if (nameKey === undefined) throw damaged('the encryption key table failed authentication');
    const epochs = Array.from({ length: reader.uint32() }, () => {
      return { number: reader.uint32(), keyId: keyIdOf(reader.block()) ?? '', salt: reader.block().slice() };
    });
    return { nameKey, epochs, keyring };
  } catch (error) {
    if (error instanceof RangeError) throw damaged('the encryption key table is malformed');
    throw error;
  }
}
