import type { Operation } from '@holdfast/linearizability';
import { encodeValue, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import type { WorkloadKind } from '../faults/kinds.ts';
import { checkForOrphanPages } from '../invariants/orphan-pages.ts';
import { checkSweep } from '../invariants/sweep.ts';
import { Violation } from '../invariants/violation.ts';
import { LateWrites } from '../late-writes/late-writes.ts';
import { Mix } from '../mix/mix.ts';
import { CachingWorkload } from '../redis/caching-workload.ts';
import { MessageWorkload } from '../redis/message-workload.ts';
import { NotificationWorkload } from '../redis/notification-workload.ts';
import { QueueWorkload } from '../redis/queue-workload.ts';
import { SharedConnection } from '../redis/shared-connection.ts';
import { StreamWorkload } from '../redis/stream-workload.ts';
import { StoreWorkload } from '../stores/store-workload.ts';
import type { World } from '../world/world.ts';
import { Iterators } from './iterators.ts';
import { Overload } from './overload.ts';
import { QuotaWorkload } from './quotas.ts';
import { RestoreWorkload } from './restores.ts';
import type { Scenario } from './scenario.ts';
import { TokenWorkload } from './tokens.ts';
import { WorkloadClient } from './workload-client.ts';

/** The run fails if a healthy, idle cluster refuses this many new clients in a row as overloaded. */
const OVERLOADS_MAX = 10;

export class Workload {
  /** The operations recorded for the linearizability checker. */
  readonly operations: readonly Operation[];
  readonly #world: World;
  readonly #scenarios: readonly Scenario[];
  readonly #mix: Mix;
  #running = 0;
  #overloads = 0;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    const mix = new Mix(world, machines);
    const kinds = [world.profile.workload, ...world.profile.companions];
    this.#mix = mix;
    this.operations = mix.history;
    this.#scenarios = [...kinds.flatMap((kind) => scenarioOf(kind, world, machines, mix)), mix];
  }

  start(): void {
    for (const scenario of this.#scenarios) {
      this.#running += 1;
      scenario
        .run()
        .catch((error) => {
          if (error instanceof Violation) this.#world.fail(error);
          else this.#world.fail(new Violation('clients understand their answers', String(error?.stack ?? error)));
        })
        .finally(() => {
          this.#running -= 1;
        });
    }
  }

  /** Tells the workloads to finish. They may send requests until `isIdle`. */
  stop(): void {
    for (const scenario of this.#scenarios) scenario.stop();
  }

  /** The mixed workload starts no new wave of requests for this long. */
  pause(durationMs: number): void {
    this.#mix.pause(durationMs);
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** Stores a session through these machines and reads it back. Returns whether both requests succeeded. */
  async canWrite(machines: readonly Machine[]): Promise<boolean> {
    const client = new WorkloadClient(this.#world, machines, 1_000);
    const id = `written through ${machines.map(({ name }) => name)}`;
    const isWritten = typeof (await client.submit(storeCommand(id, encodeValue(1), {}))) !== 'string';
    const session = isWritten ? await client.get(id) : 'fail';
    client.close();
    if (session === undefined) throw new Violation('linearizability', `a client does not find what it has ${id}`);
    this.#overloads = this.isIdle && !isWritten && client.lastFailure?.code === 'OVERLOADED' ? this.#overloads + 1 : 0;
    if (this.#overloads < OVERLOADS_MAX) return session !== 'fail';
    throw new Violation('a new client can write', `the idle cluster answers ${JSON.stringify(client.lastFailure)}`);
  }

  /**
   * Runs every workload's final checks, and then checks that `machine` frees the storage of expired sessions and
   * deleted collections.
   */
  async readAll(machine: Machine): Promise<void> {
    for (const scenario of this.#scenarios) await scenario.readAll();
    this.#world.model.closeAccounts();
    const client = new WorkloadClient(this.#world, [machine], 2_000);
    if (machine.node !== undefined) await checkSweep(this.#world, client, machine.node);
    if (machine.node !== undefined) await checkForOrphanPages(this.#world, client, machine.node);
  }
}

/** Creates a specialized workload. Empty for kinds that only configure the mixed workload. */
function scenarioOf(kind: WorkloadKind, world: World, machines: readonly Machine[], mix: Mix): Scenario | Scenario[] {
  const random = world.random.clients.stream(kind);
  switch (kind) {
    case 'iterators':
      return new Iterators(world, machines, random);
    case 'queues':
      return [
        new QueueWorkload(world, machines, random),
        new SharedConnection(world, machines, world.random.clients.stream('shared connection')),
      ];
    case 'streams':
      return new StreamWorkload(world, machines, random);
    case 'caching':
      return new CachingWorkload(world, machines, random);
    case 'notifications':
      return [new MessageWorkload(world, machines, random), new NotificationWorkload(world, machines, random)];
    case 'quotas':
      return new QuotaWorkload(world, machines, random);
    case 'overload':
      return new Overload(world, machines, random);
    case 'tokens':
      return new TokenWorkload(world, machines, random);
    case 'late-writes':
      return new LateWrites(world, machines, random);
    case 'stores':
      return new StoreWorkload(world, machines, random);
    case 'restores':
      return new RestoreWorkload(world, machines, mix);
    default:
      return [];
  }
}
