import type { DataDirectory, KnownMember, NodeRecord } from '@holdfast/storage';

/** The limit on remembered addresses, besides the members' current ones. */
const ADDRESSES_MAX = 32;

/**
 * Saves the current members and their former addresses in `node.json` after every change. The node needs them to find
 * the cluster if it loses its data, or if all members move.
 */
export class KnownMembers {
  readonly #directory: Pick<DataDirectory, 'writeNode'>;
  readonly #onError: (error: unknown) => void;
  #record: NodeRecord;
  #isDue = false;
  #writing: Promise<void> | undefined;

  constructor(directory: Pick<DataDirectory, 'writeNode'>, record: NodeRecord, onError: (error: unknown) => void) {
    this.#directory = directory;
    this.#record = record;
    this.#onError = onError;
  }

  /** @param configurationIndex the log index of this membership */
  note(members: readonly KnownMember[], configurationIndex: number): void {
    const { members: before } = this.#record;
    const now = members.map(memberFields);
    if (now.length === 0 || JSON.stringify(now) === JSON.stringify(before.map(memberFields))) return;
    this.#record = { ...this.#record, members: now, configurationIndex };
    this.#keepAddresses(before.map(({ address }) => address));
    this.#save();
  }

  /** Remembers an address at which a member was found. */
  noteAddress(address: string): void {
    if (this.#keepAddresses([address])) this.#save();
  }

  #keepAddresses(found: readonly string[]): boolean {
    const { members, addresses = [] } = this.#record;
    const known = new Set([...addresses, ...members.map(({ address }) => address)]);
    const others = found.filter((address) => !known.has(address));
    if (others.length === 0) return false;
    this.#record = { ...this.#record, addresses: [...addresses, ...others].slice(-ADDRESSES_MAX) };
    return true;
  }

  #save(): void {
    this.#isDue = true;
    this.#writing ??= this.#write().finally(() => {
      this.#writing = undefined;
    });
  }

  async settled(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    while (this.#isDue) {
      this.#isDue = false;
      await this.#directory.writeNode(this.#record).catch(this.#onError);
    }
  }
}

export function memberFields({ nodeId, peerId, address, name }: KnownMember): KnownMember {
  return { nodeId, peerId, address, name };
}

/** All known addresses of members, with the current ones last. */
export function addressesIn({ addresses = [], members }: Pick<NodeRecord, 'addresses' | 'members'>): string[] {
  return [...addresses, ...members.map(({ address }) => address)];
}
