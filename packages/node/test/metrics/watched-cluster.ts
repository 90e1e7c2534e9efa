import assert from 'node:assert/strict';
import { type Firing, Scrapes } from '../../../../test-kit/src/scrapes.ts';
import { ScriptedCluster, type ScriptedNode } from '../../../../test-kit/src/scripted-cluster.ts';
import { MetricsPage } from '../../../http/src/metrics/metrics.ts';
import { processGauges } from '../../src/status/process-gauges.ts';
import { store, TestClient } from '../client-fixtures.ts';

const EVERY_S = 15;

/** A cluster in 1970 that expects a backup every two minutes, and is written to and scraped four times a minute. */
export class WatchedCluster extends ScriptedCluster {
  readonly shortOfMemory = new Set<ScriptedNode>();
  readonly #scrapes = new Scrapes(EVERY_S);
  #client: TestClient | undefined;
  #stored = 0;

  constructor() {
    super({ tickMs: 500 });
    for (const machine of this.machines) {
      machine.clock.jump(-machine.clock.wallMs);
      machine.config = { backupEveryMs: 120_000 };
    }
  }

  async pass(minutes: number): Promise<void> {
    this.#client ??= await TestClient.connect(this, 'm1:7400');
    for (let i = 0; i < (minutes * 60) / EVERY_S; i += 1) {
      this.#stored += 1;
      await this.#client.send(store(this.#stored));
      await this.run(EVERY_S * 1_000);
      const targets = this.nodes.filter(({ latest }) => latest !== undefined);
      this.#scrapes.add(Object.fromEntries(targets.map((node) => [node.machine.name, this.#scrape(node)])));
    }
  }

  /** Asserts that exactly these alerts fire. */
  assertFiring(firing: readonly Firing[]): void {
    assert.equal(this.#scrapes.difference(firing), undefined);
  }

  #scrape(node: ScriptedNode): string | undefined {
    if (node.machine.node === undefined) return undefined;
    const { environment, observation } = node.internals;
    const process = { ...processGauges(), wallMs: this.nowMs };
    if (this.shortOfMemory.has(node)) process.anonymousMemoryBytes = 0.95 * process.memoryBytesMax;
    const gauges = () => ({ process, member: observation.gauges() });
    return new MetricsPage({ meters: environment.meters, gauges }).text();
  }
}
