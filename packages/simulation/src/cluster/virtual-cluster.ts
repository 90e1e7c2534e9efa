import { Requester, rootPrincipal } from '@holdfast/frontend';
import { type Profile, profileOf } from '../faults/profile.ts';
import type { TraceLine } from '../world/trace.ts';
import { World } from '../world/world.ts';
import { Cluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { Operator } from './operator.ts';

const WITHIN_MS = 60_000;
const MEBIBYTE = 1_048_576;

/** Timing as in production, and limits that a small test does not reach. */
const quiet: Partial<Profile> = {
  expect: undefined,
  hasLastingFaults: false,
  tickMs: 50,
  turnMsMax: 0,
  stallMsMax: 0,
  yieldMsMax: 0,
  leaseReads: false,
  leaselessMachines: [],
  leasePromiseMs: 80,
  redis: true,
  cleanupIntervalMs: 10_000,
  hasDiskEngine: true,
  engineWriteMsMax: 1,
  logKeepBytes: MEBIBYTE,
  logSegmentBytes: MEBIBYTE / 4,
  checkpointBytes: MEBIBYTE,
  sessionMemoryBytes: MEBIBYTE,
  snapshotBytesPerSecond: 0,
  windowBytes: MEBIBYTE,
};

export interface VirtualClusterOptions extends Partial<Profile> {
  readonly seed?: number;
  /** Gets a line for everything that happens. */
  readonly trace?: (line: TraceLine) => void;
}

/**
 * A simulated cluster for tests: real nodes with invariant checks, without workloads or random faults. Time passes only
 * inside `run`, `until` and `complete`, which reject when an invariant is violated. It holds no resources, so it needs
 * no cleanup.
 */
export class VirtualCluster extends Cluster {
  readonly world: World;
  readonly operator: Operator;

  /** Starts nothing. By default, there are three nodes and two spare machines. */
  constructor({ seed = 1, nodes = 3, trace, ...overrides }: VirtualClusterOptions = {}) {
    const profile = { ...profileOf(seed, { nodes, faults: [], thresholds: [] }), ...quiet, ...overrides };
    const world = new World(seed, profile, trace);
    super(world);
    this.world = world;
    this.operator = new Operator(world, this);
  }

  /** Resolves when all nodes vote and serve. */
  static async start(options: VirtualClusterOptions = {}): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(options);
    cluster.operator.bootstrap();
    await cluster.settle();
    return cluster;
  }

  /** Runs until the members are exactly `operator.wanted`, and all serve and have applied every entry. */
  settle(): Promise<void> {
    return this.until(() => this.operator.isSettled && this.hasConverged, 'the cluster settles');
  }

  run(durationMs: number): Promise<void> {
    return this.world.complete(this.world.scheduler.sleep(durationMs), 2 * durationMs + WITHIN_MS, 'time passes');
  }

  until(isSo: () => boolean, what = String(isSo), withinMs = WITHIN_MS): Promise<void> {
    return this.world.until(isSo, withinMs, what);
  }

  complete<T>(promise: Promise<T>, withinMs = WITHIN_MS): Promise<T> {
    return this.world.complete(promise, withinMs, 'the promise settles');
  }

  /** Sends requests to a machine's node as root, by the same path as its HTTP listener. */
  requester({ node, name }: Machine, timeoutMs?: number): Requester {
    if (node === undefined) throw new Error(`no node runs on ${name}`);
    return new Requester(node.requests, rootPrincipal('test'), timeoutMs);
  }
}
