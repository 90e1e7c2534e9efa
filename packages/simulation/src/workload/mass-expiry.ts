import { encodeValue, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import type { Client } from './client.ts';

const SESSIONS_PER_BURST = 12;
const TTL_MS_MAX = 3_000;

/** Sessions that expire together and are never read, so that only the sweeper can remove them. */
export class MassExpiry {
  readonly #world: World;
  readonly #acknowledged: string[] = [];
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  async run(client: Client): Promise<void> {
    const ttlMs = 1 + this.#world.random.clients.below(TTL_MS_MAX);
    const ids = Array.from({ length: SESSIONS_PER_BURST }, () => `expiring/${this.#count++}`);
    const thenDo = ids.map((id) => storeCommand(id, encodeValue(1), { ttlMs }));
    if (typeof (await client.submit({ type: 'txn', guards: [], thenDo, elseDo: [] })) === 'object')
      this.#acknowledged.push(...ids);
  }

  /** @param client connected to `machine` */
  async audit(client: Client, { node }: Machine): Promise<void> {
    if (node === undefined || this.#acknowledged.length === 0) return;
    const { logTimeMs } = node.replica.machine;
    while ((await client.ask({ type: 'cleanup' })) === undefined) await this.#world.scheduler.sleep(100);
    for (const id of this.#acknowledged) {
      const record = node.replica.machine.get(id);
      if (record === undefined) this.#world.counts.swept += 1;
      else if ((record.expiresAt ?? 0) <= logTimeMs)
        throw new Violation('expired sessions are swept', `${id} is still stored after a cleanup`);
    }
  }
}
