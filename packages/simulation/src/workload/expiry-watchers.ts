import { type Answers, encodeValue, storeCommand } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import type { Client } from './client.ts';

const WAITERS = 4;
const TTL_MS_MAX = 200;
const WAIT_MS = 500;

/** Several watchers and readers wait on one node for a session to expire. */
export class ExpiryWatchers {
  readonly #world: World;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  async run(client: Client): Promise<void> {
    const { random, scheduler } = this.#world;
    const id = `watched/${this.#count++}`;
    const ttlMs = 1 + random.clients.below(TTL_MS_MAX);
    const stored = await client.submit(storeCommand(id, encodeValue(1), { ttlMs }));
    if (typeof stored === 'string' || !stored.ok) return;
    const from = { revision: (stored.answer as Answers['store']).revision + 1, order: 0 };
    const watch = async (): Promise<void> => {
      const page = await client.ask({ type: 'watch', from, filter: { id }, waitMs: WAIT_MS });
      const types = page?.events.map(({ type }) => type).join() ?? '';
      if (types !== '' && types !== 'expire') throw new Violation('events match changes', `${id} had: ${types}`);
    };
    const read = async (): Promise<void> => {
      await scheduler.sleep(ttlMs);
      await client.get(id);
    };
    await Promise.all(Array.from({ length: WAITERS }, () => [watch(), read()]).flat());
  }
}
