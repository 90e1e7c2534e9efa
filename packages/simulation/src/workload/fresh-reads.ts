import { type Answers, encodeValue, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import { Client } from './client.ts';
import type { Scenario } from './scenario.ts';

const ID = 'fresh-reads';
const FIRST_CLIENT = 4_000;
/** Per node in the cluster, so that the rate of writes does not depend on its size. */
const PAUSE_MS_MAX = 120;
const OPEN_READS_MAX = 4;

/** A client that stays with one node, whatever happens to it. */
interface PinnedClient {
  readonly machine: Machine;
  readonly client: Client;
  openReads: number;
}

/**
 * Writes one session through every node, and reads it from every node the moment a write is acknowledged. Other clients
 * leave a node that is cut off or lags, and so seldom ask the one that could return a stale value.
 */
export class FreshReads implements Scenario {
  readonly #world: World;
  readonly #pinned: readonly PinnedClient[];
  /** The newest that any client has been told. */
  #revision = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#pinned = machines.map((machine, i) => ({
      machine,
      client: new Client(world, [machine], FIRST_CLIENT + i),
      openReads: 0,
    }));
  }

  async run(): Promise<void> {
    await Promise.all(this.#pinned.map((pinned) => this.#write(pinned)));
    while (this.#pinned.some(({ openReads }) => openReads > 0)) await this.#world.scheduler.sleep(PAUSE_MS_MAX);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    await Promise.all(this.#readers.map((reader) => this.#read(reader)));
  }

  get #readers(): PinnedClient[] {
    return this.#pinned.filter(({ machine, openReads }) => machine.node !== undefined && openReads < OPEN_READS_MAX);
  }

  async #write({ machine, client }: PinnedClient): Promise<void> {
    const { scheduler, random, profile } = this.#world;
    for (;;) {
      await scheduler.sleep(random.clients.between(0, PAUSE_MS_MAX * profile.nodes));
      if (this.#isOver) return;
      if (machine.node === undefined) continue;
      const stored = await client.submit(storeCommand(ID, encodeValue(1), {}));
      if (typeof stored === 'string' || !stored.ok) continue;
      this.#revision = Math.max(this.#revision, (stored.answer as Answers['store']).revision);
      // A rejection fails the run.
      for (const reader of this.#readers) void this.#read(reader);
    }
  }

  async #read(reader: PinnedClient): Promise<void> {
    const known = this.#revision;
    reader.openReads += 1;
    const session = await reader.client.get(ID);
    reader.openReads -= 1;
    if (session === 'fail') return;
    const revision = session?.metadata.revision ?? 0;
    this.#world.counts.reads += 1;
    this.#revision = Math.max(this.#revision, revision);
    if (revision >= known) return;
    const problem = `${reader.machine.who} returns revision ${revision} to a read that began after ${known} was reported`;
    this.#world.fail(new Violation('linearizability', problem));
  }
}
