import type { DataDirectory, KnownMember, NodeRecord } from '@holdfast/storage';

/** Addresses kept besides those that members have now. */
const addressesMax = 32;

/**
 * Keeps in `node.json` who the members are, as often as that changes, and where they were: should this node's own data be
 * lost, or all of them move, they are whom it asks.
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

  /** @param configurationIndex log index at which they were so */
  note(members: readonly KnownMember[], configurationIndex: number): void {
    const { members: before } = this.#record;
    const now = members.map(memberFields);
    if (now.length === 0 || JSON.stringify(now) === JSON.stringify(before.map(memberFields))) return;
    this.#record = { ...this.#record, members: now, configurationIndex };
    this.#keepAddresses(before.map(({ address }) => address));
    this.#save();
  }

  /** A member was found there. */
  noteAddress(address: string): void {
    if (this.#keepAddresses([address])) this.#save();
  }

  #keepAddresses(found: readonly string[]): boolean {
    const { members, addresses = [] } = this.#record;
    const known = new Set([...addresses, ...members.map(({ address }) => address)]);
    const others = found.filter((address) => !known.has(address));
    if (others.length === 0) return false;
    this.#record = { ...this.#record, addresses: [...addresses, ...others].slice(-addressesMax) };
    return true;
  }

  #save(): void {
    this.#isDue = true;
    this.#writing ??= this.#write().finally(() => {
      this.#writing = undefined;
    });
  }

  /** Resolves when nothing is being written any more. */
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

/** Without whatever else the object holds. */
export function memberFields({ nodeId, peerId, address, name }: KnownMember): KnownMember {
  return { nodeId, peerId, address, name };
}

/** Wherever members were found, the places where they are now last. */
export function addressesIn({ addresses = [], members }: Pick<NodeRecord, 'addresses' | 'members'>): string[] {
  return [...addresses, ...members.map(({ address }) => address)];
}
