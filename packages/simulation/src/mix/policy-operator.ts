import type { PolicyKeys } from '@holdfast/protocol';
import { tombstoneRetention } from '@holdfast/sessions';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { WorkloadClient } from '../workload/workload-client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { VISITOR_PREFIX } from './visitors.ts';

/** The patterns overlap, and match only keys of the mixed workload. */
const widePatterns = ['a/*', '[ab]/*', '[ab]/*'];
const patterns = [...widePatterns, 'b/*', 'a/?', '[a-b]/*[^1]', 'a\\/1*'];
/** Most end during the run, because few writes succeed once the workload's few keys are all deleted. */
const stayDeletedMs = [20, 150, 600, 600, 2_500, 2_500, 3_600_000];
const touchAfters = [
  { touchAfterPercent: 1 },
  { touchAfterPercent: 50 },
  { touchAfterMs: 150 },
  { touchAfterMs: 1_000 },
];
const CHANGES_PER_RUN = 6;
const RETRY_MS = 100;

/** Sets, changes and removes policies while the mixed workload runs, and checks their counts of dropped writes. */
export class PolicyOperator {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    this.#random = world.random.clients.stream('policies');
  }

  async run(isOver: () => boolean): Promise<void> {
    const { scheduler, model, profile } = this.#world;
    const random = this.#random;
    const client = new WorkloadClient(this.#world, this.#machines, 2);
    if (profile.workload === 'policies' || profile.workload === 'refreshes')
      await client.submit({
        type: 'set-policy',
        pattern: `${VISITOR_PREFIX}*`,
        db: 0,
        stayDeletedMs: tombstoneRetention.value,
        ...random.pick(touchAfters),
      });
    for (let dueMs = 0; !isOver(); await scheduler.sleep(RETRY_MS)) {
      if (scheduler.nowMs < dueMs) continue;
      const { policies } = model.history.at();
      const isFirst = !policies.some(({ pattern, db }) => db === 0 && widePatterns.includes(pattern));
      const isNew = isFirst || (policies.length < 5 && random.chance(0.4));
      const { pattern, db }: PolicyKeys = isNew
        ? { pattern: random.pick(isFirst ? widePatterns : patterns), db: Number(!isFirst && random.chance(0.4)) }
        : random.pick(policies);
      // As in production, no policy's time exceeds that of tombstones.
      const keptMs = Math.min(random.pick(stayDeletedMs), tombstoneRetention.value);
      const submitted = await client.submit(
        isNew || random.chance(0.7)
          ? {
              type: 'set-policy',
              pattern,
              db,
              stayDeletedMs: keptMs,
              ...(random.chance(0.7) && random.pick(touchAfters)),
            }
          : { type: 'remove-policy', pattern, db },
      );
      // Keep the times without a policy short.
      const share = submitted === 'fail' || model.history.at().policies.length === 0 ? 0.5 : 2;
      dueMs = scheduler.nowMs + random.between(0, (share * profile.faultMs) / CHANGES_PER_RUN);
      await this.check();
    }
    client.close();
  }

  /** @throws {Violation} */
  async check(): Promise<void> {
    const { model } = this.#world;
    const client = new WorkloadClient(this.#world, this.#machines, 2);
    const from = model.history.position;
    const listed = await client.query({ type: 'list-policies' });
    client.close();
    if (listed === undefined || model.policies.explains(listed.items, from, model.history.position)) return;
    const problem = `the policies are ${show(listed.items)}; expected ${show(model.history.at().policies)}`;
    throw new Violation('dropped writes are counted', problem);
  }
}
