import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type EmbeddedNode, type NodeConfig, startNode } from '../../packages/node/src/index.ts';

/** Two nodes on loopback that take backups and answer HTTP. */
export class ScrapedNodes {
  readonly first: EmbeddedNode;
  readonly second: EmbeddedNode;
  readonly #directory: string;

  private constructor(directory: string, first: EmbeddedNode, second: EmbeddedNode) {
    this.#directory = directory;
    this.first = first;
    this.second = second;
  }

  /** Resolves when every metric has a sample. */
  static async start(): Promise<ScrapedNodes> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-metrics-'));
    const first = await startNode(configOf(directory, 'n1'));
    const second = await startNode(configOf(directory, 'n2', { join: [first.address] }));
    const nodes = new ScrapedNodes(directory, first, second);
    while (Number.isNaN(numberIn(await scrape(first.http), 'holdfast_peer_round_trip_seconds{peer="n2"}'))) {
      await sleep(50);
    }
    return nodes;
  }

  /** Restarts the first node in place. */
  restartFirst(signal: AbortSignal): Promise<EmbeddedNode> {
    const { address, http = '' } = this.first;
    return startNode(configOf(this.#directory, 'n1', { listen: address, http: { listen: http }, signal }));
  }

  /** Nodes that have stopped may be stopped again. */
  async stop(): Promise<void> {
    await this.second.stop();
    await this.first.stop();
    await rm(this.#directory, { recursive: true });
  }
}

export async function scrape(http: string | undefined): Promise<string> {
  const response = await fetch(`http://${http}/metrics`);
  assert.equal(response.status, 200);
  assert.match(response.headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4/);
  return response.text();
}

/** Returns NaN for a missing series. @param series its name and labels, as on the metrics page */
export function numberIn(page: string, series: string): number {
  const line = page.split('\n').find((one) => one.startsWith(`${series} `));
  return Number(line?.slice(series.length));
}

function configOf(directory: string, name: string, settings: Partial<NodeConfig> = {}): NodeConfig {
  return {
    dataDirectory: join(directory, name),
    name,
    listen: '127.0.0.1:0',
    http: { listen: '127.0.0.1:0' },
    backend: 'memory',
    backupEveryMs: 3_600_000,
    backupStatus: () => ({ timeMs: Date.now(), runningMs: null, problem: null, warning: null }),
    join: [],
    log: () => {},
    ...settings,
  };
}
