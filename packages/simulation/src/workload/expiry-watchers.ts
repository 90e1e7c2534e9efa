import { type Answers, encodeValue, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import type { Client } from './client.ts';
import { ask, chooseMachine } from './request.ts';

const WAITERS = 4;
const TTL_MS_MAX = 200;
const WAIT_MS = 500;

/** Several watchers and readers wait on one node for a session to expire. */
export class ExpiryWatchers {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  #count = 0;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
  }

  async run(client: Client): Promise<void> {
    const { random, scheduler, counts } = this.#world;
    const id = `watched/${this.#count++}`;
    const ttlMs = 1 + random.clients.below(TTL_MS_MAX);
    const stored = await client.submit(storeCommand(id, encodeValue(1), { ttlMs }));
    if (typeof stored === 'string' || !stored.ok) return;
    const from = { revision: (stored.answer as Answers['store']).revision + 1, order: 0 };
    const machine = chooseMachine(this.#machines, random.clients);
    const watch = async (): Promise<void> => {
      const outcome = await ask(machine, { query: { type: 'watch', from, filter: { id }, waitMs: WAIT_MS } }, WAIT_MS);
      const types = outcome.ok ? (outcome.answer as Answers['watch']).events.map(({ type }) => type).join() : '';
      if (types !== '' && types !== 'expire') throw new Violation('events match changes', `${id} had: ${types}`);
    };
    const read = async (): Promise<void> => {
      await scheduler.sleep(ttlMs);
      await ask(machine, { query: { type: 'get', id, stale: false } }, WAIT_MS);
    };
    counts.operations += 2 * WAITERS;
    await Promise.all(Array.from({ length: WAITERS }, () => [watch(), read()]).flat());
  }
}
