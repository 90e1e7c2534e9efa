import { limits, MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { PREVIOUS_VERSION } from '@holdfast/sessions';
import { Random } from '../world/random.ts';
import { type TriggerKind, triggerKinds } from '../world/triggers.ts';
import { type Focus, focusOf } from './focuses.ts';
import {
  type FaultKind,
  faultKinds,
  isPreset,
  proxyFaultKinds,
  secondFaultKinds,
  timedFaultKinds,
  type WorkloadKind,
} from './kinds.ts';
import { drawThresholds, type ThresholdNumbers } from './thresholds.ts';

/** The cluster, workload and faults of one seed. */
export interface Profile {
  /** The initial number of voters. */
  readonly nodes: number;
  /**
   * How many nodes must meet to bootstrap the cluster (`--expect`). If undefined, one bootstraps alone and the others
   * join it.
   */
  readonly expect: number | undefined;
  /** The total number of machines, including spares for membership changes. */
  readonly machines: number;
  /** Length of the phase with faults. */
  readonly faultMs: number;
  readonly faults: ReadonlySet<FaultKind>;
  /** Faults that were added at random to the seed's main ones (see `focuses.ts`). They are injected less often. */
  readonly rareFaults: ReadonlySet<FaultKind>;
  /** Faults that are also injected while a node recovers from another fault, as during an election or restart. */
  readonly secondFaults: readonly FaultKind[];
  /** Mean time between two faults of one kind. */
  readonly faultEveryMs: number;
  /** Faults last longer and often recur, and partitions heal one link at a time. */
  readonly hasLastingFaults: boolean;
  /** The fraction of faults that are timed to hit one of the node actions in `triggers`, such as an fsync. */
  readonly triggeredShare: number;
  readonly triggers: readonly TriggerKind[];
  /** Most faults wait until the cluster has a leader again, so that there is something to disturb. */
  readonly awaitsLeader: boolean;
  readonly logKeepBytes: number;
  readonly logSegmentBytes: number;
  /** The size of the in-memory cache of recent log entries. */
  readonly logCacheBytes: number;
  readonly cleanupIntervalMs: number;
  /** The Raft tick interval, which sets the nodes' speed relative to the network and disks. */
  readonly tickMs: number;
  /** The maximum delay of callbacks that are deferred to the end of an event loop iteration. */
  readonly turnMsMax: number;
  /** The longest injected CPU stall. With 0, computing takes no virtual time. */
  readonly stallMsMax: number;
  /** Code that yields to the event loop with a timer resumes up to this much later. */
  readonly yieldMsMax: number;
  /** The product's internal limits and intervals that this seed changes, by name. */
  readonly thresholds: ThresholdNumbers;
  /** The maximum size of the edge-case values that clients send. */
  readonly inputBytesMax: number;
  readonly leaseReads: boolean;
  /** The names of the machines that run without lease reads even if `leaseReads` is set. */
  readonly leaselessMachines: readonly string[];
  readonly leasePromiseMs: number;
  readonly workload: WorkloadKind;
  /** Further workloads, which run at the same time. */
  readonly companions: readonly WorkloadKind[];
  /** About how many log entries the mixed workload of random client operations writes. */
  readonly entries: number;
  /** An operator sets, changes and removes policies for the keys of the mixed workload. */
  readonly hasPolicies: boolean;
  readonly redis: boolean;
  /** The number of ordinary Redis proxies. If there are any, a compromised one is added, which skips permission checks. */
  readonly proxies: number;
  /** The fraction of Redis connections that use a proxy, if there is one. */
  readonly proxyShare: number;
  /** The size of the pages that store hashes, lists and other collections. */
  readonly pageBytes: number;
  /**
   * The state machine version at which the cluster forms. If it is too old to be served, the cluster leaves it before
   * the workload starts: see `old-log.ts`.
   */
  readonly firstVersion: number;
  /** If false, nodes use the memory engine, which restarts from snapshot files. */
  readonly hasDiskEngine: boolean;
  readonly blockBytes: number;
  readonly checkpointBytes: number;
  readonly engineWriteMsMax: number;
  readonly sessionMemoryBytes: number;
  /** 0: unlimited. */
  readonly snapshotBytesPerSecond: number;
  /** The flow control window of each network stream. */
  readonly windowBytes: number;
}

export interface ProfileOptions {
  /** 1 to {@link NODES_MAX}. */
  readonly nodes?: number | undefined;
  /** 0 to {@link PROXIES_MAX}. */
  readonly proxies?: number | undefined;
  readonly seconds?: number | undefined;
  readonly workload?: WorkloadKind | undefined;
  /** Turns lease reads on, whatever the seed says. */
  readonly leaseReads?: boolean | undefined;
  /** Sets these thresholds to their minimum, instead of lowering those that the seed would choose. */
  readonly thresholds?: readonly string[] | undefined;
  readonly inputBytes?: number | undefined;
  /** Injects exactly these faults. */
  readonly faults?: readonly FaultKind[] | undefined;
  /** Lowers the mean time between two faults of one kind to this. */
  readonly faultEveryMs?: number | undefined;
}

/** Run lengths by workload. Most are short, to try more fault combinations per minute, but some checks need longer. */
const durationsInSeconds: Partial<Record<WorkloadKind, readonly number[]>> = {
  overload: [1, 2, 3],
  tokens: [4, 4, 20],
  restores: [3, 6],
  'late-writes': [30],
  stores: [5, 16],
};
const presetSeconds = [2, 2, 3, 3, 3, 5, 5, 15];
/**
 * Run lengths for specialized workloads not in `durationsInSeconds`. They are short, because the cost grows with the
 * length.
 */
const busySeconds = [2, 3, 4];
/** The most voters in a cluster, except during a replacement. Each voter adds a response to every commit. */
export const NODES_MAX = 7;
export const PROXIES_MAX = 3;
/** The chance that a seed has proxies if neither the options nor its scenario (`Focus`) decide that. */
const PROXY_CHANCE = 0.35;
/** Most seeds have no policy, because a cluster without one takes other code paths. */
const POLICY_CHANCE = 0.25;
/** The chance that an eligible three-node scenario (`Focus`) runs on five nodes instead. */
const ENLARGED_CHANCE = 0.1;
/** Workloads that can run beside another: they use their own keys, and inject few faults. */
const companionWorkloads: readonly WorkloadKind[] = [
  'queues',
  'streams',
  'caching',
  'notifications',
  'iterators',
  'tokens',
  'quotas',
  'stores',
];
/** Companion workloads whose checks also hold if their keys are flushed or restored. */
const restoreCompanions: readonly WorkloadKind[] = ['caching', 'iterators', 'tokens', 'stores', 'notifications'];
/** Companion workloads that do a fixed number of rounds, and so stay cheap in long runs and under overload. */
const pacedCompanions: readonly WorkloadKind[] = ['queues', 'streams', 'notifications', 'iterators'];
/** Longer runs get at most `pacedCompanions`, because the cost of the others grows with the length of the run. */
const COMPANION_SECONDS_MAX = 10;
const KIBIBYTE = 1_024;
export const INPUT_BYTES_MAX = limits.valueBytesMax;

/**
 * Thresholds that the `overload` workload sets to their minimum, so that nodes have little capacity and shed load
 * quickly. The seed's own draws override this.
 */
const overloadThresholds: readonly string[] = [
  'frontend.admissionWindow',
  'frontend.defaultTimeoutMs',
  'overload.sampleMs',
  'redis.runUnits',
  'replica.batchBytes',
  'replica.batchesInFlight',
];

/** Settings for runs that check latency limits, which assume healthy hosts and few log rotations or checkpoints. */
const productionTiming: Partial<Profile> = {
  tickMs: 50,
  turnMsMax: 0,
  stallMsMax: 0,
  yieldMsMax: 0,
  logSegmentBytes: 256 * KIBIBYTE,
  logKeepBytes: 256 * KIBIBYTE,
  checkpointBytes: 64 * KIBIBYTE,
};

/** Draws the profile of a seed. `options` override the draws. */
export function profileOf(seed: number, options: ProfileOptions = {}): Profile {
  const random = new Random(seed, 'profile');
  const drawn = random.pick([...Array(11).fill(3), 5, 5, 6, 1, 1, 4, 2, 4, 5, 5, 7]);
  const isAimed = options.workload !== undefined || options.faults !== undefined;
  const focus: Focus = isAimed ? { workload: options.workload ?? 'mix' } : focusOf(seed);
  const { workload } = focus;
  // Enlarge the cluster only for a mixed workload without the long `idle` fault. Other runs would cost too much CPU
  // time. Only the followers of three voters hold leases.
  const staysSmall = focus.faults?.some((kind) => kind === 'idle' || kind === 'stranded-holder') === true;
  const mayGrow = focus.nodes === 3 && isPreset(workload) && !staysSmall;
  const isEnlarged = mayGrow && new Random(seed, 'size').chance(ENLARGED_CHANCE);
  const nodes = options.nodes ?? (isEnlarged ? 5 : (focus.nodes ?? drawn));
  // `breadth` scales how many random faults and lowered thresholds are added to the seed's scenario. It is usually
  // small, so that the additions do not mask `focus.faults`.
  const breadth =
    focus.faults === undefined ? 1 : new Random(seed, 'breadth').pick([0, 0, 0.05, 0.1, 0.1, 0.2, 0.2, 1]);
  const share = breadth * random.pick([0.1, 0.2, 0.2, 0.5]);
  // Inject quorum loss rarely. It wipes or restarts every node, and so hides bugs that leave a node stuck.
  const losesQuorum = new Random(seed, 'lost-quorum').chance(0.1 * breadth);
  const routes = new Random(seed, 'routes');
  const isOfProxies = (kind: FaultKind): boolean => proxyFaultKinds.some((other) => other === kind);
  const hasProxies = isAimed ? options.faults?.some(isOfProxies) === true : routes.chance(PROXY_CHANCE);
  const proxies = options.proxies ?? focus.proxies ?? (hasProxies ? routes.pick([1, 2, 2]) : 0);
  const isDrawn = (kind: FaultKind) => {
    if (isOfProxies(kind)) return proxies > 0 && new Random(seed, kind).chance(0.5);
    if (kind === 'lost-quorum') return losesQuorum;
    if (kind === 'lost-minority') return nodes >= 3 && new Random(seed, kind).chance(0.25);
    // Never add these kinds at random, because each costs as much CPU time as a whole seed.
    if (kind === 'idle' || timedFaultKinds.some((other) => other === kind)) return false;
    // Rare, because the newest features are disabled until the upgrade completes.
    if (kind === 'upgrade') return random.chance(0.2 * breadth);
    // Drawn often, because this fault is cheap and happens only once per run.
    if (kind === 'bootstrap' && nodes > 1) return new Random(seed, kind).chance(0.4);
    // Each kind has its own random stream, so adding a kind does not change the draws of the others.
    // `forwarding` is favored, because few other faults make a node forward requests.
    return new Random(seed, kind).chance(kind === 'forwarding' ? 0.5 * breadth : share);
  };
  const swarm = new Random(seed, 'swarm');
  const hasSecondFaults = options.faults === undefined && focus.faults?.length !== 0 && swarm.chance(0.5);
  const secondFaults = hasSecondFaults ? [swarm.pick(secondFaultKinds), swarm.pick(secondFaultKinds)] : [];
  const faults = new Set(options.faults ?? [...faultKinds.filter(isDrawn), ...(focus.faults ?? []), ...secondFaults]);
  const isTimed = timedFaultKinds.some((kind) => faults.has(kind));
  if (hasSecondFaults && !isTimed) faults.add('lost-reply');
  // Small segments make log compaction and snapshot transfers common, and large ones make them rare.
  const logSegmentBytes = random.pick([4, 4, 8, 32, 256]) * KIBIBYTE;
  const edges = random.stream('edges');
  const leases = new Random(seed, 'leases');
  const majority = Math.floor(nodes / 2) + 1;
  const seconds =
    options.seconds ??
    focus.seconds ??
    random.stream('seconds').pick(durationsInSeconds[workload] ?? (isPreset(workload) ? presetSeconds : busySeconds));
  const someThresholds = (focus.someThresholds ?? []).filter((name) => new Random(seed, `some ${name}`).chance(0.5));
  const faultsPerRun = random.pick([10, 30, 30, 60]);
  const isLong = seconds > COMPANION_SECONDS_MAX;
  const isCombined = !isAimed && !isTimed && (!isLong || isPreset(workload));
  const affordable = isLong || workload === 'overload' ? pacedCompanions : companionWorkloads;
  const companionShare = isCombined ? swarm.pick(focus.faults === undefined ? [0.2, 0.4] : [0, 0.1, 0.3]) : 0;
  const companions = (workload === 'restores' ? restoreCompanions : affordable).filter(
    // Choose `quotas` less often, because it writes several times as much as the other workloads.
    (kind) => kind !== workload && swarm.chance(kind === 'quotas' ? companionShare / seconds : companionShare),
  );
  return {
    nodes,
    expect: random.stream('bootstrap').pick([0, 0, nodes, nodes, majority]) || undefined,
    machines: Math.min(8, nodes + 2),
    faultMs: seconds * 1_000,
    faults,
    rareFaults: new Set([...faults].filter((kind) => focus.faults?.includes(kind) === false)),
    secondFaults,
    workload,
    companions: focus.companions ?? companions,
    entries: (isPreset(workload) ? 450 : 150) / Math.max(2, nodes),
    hasPolicies:
      workload === 'policies' ||
      workload === 'refreshes' ||
      new Random(seed, 'policies').chance(workload === 'restores' ? 0.5 : POLICY_CHANCE),
    redis: true,
    proxies,
    proxyShare: focus.proxies === undefined ? routes.pick([0.4, 0.8]) : 0.85,
    faultEveryMs: Math.min(
      focus.faultEveryMs ?? (seconds * 1_000 * Math.max(faults.size, 4)) / faultsPerRun,
      options.faultEveryMs ?? Number.POSITIVE_INFINITY,
    ),
    hasLastingFaults: new Random(seed, 'lasting').chance(0.3),
    triggeredShare: random.pick([0.3, 0.9]),
    triggers: Array.from({ length: 3 }, () => random.pick(triggerKinds)),
    awaitsLeader: new Random(seed, 'awaitsLeader').chance(0.5),
    logKeepBytes: logSegmentBytes * random.pick([1, 2]),
    logSegmentBytes,
    cleanupIntervalMs: random.pick([0, 500, 3_000, 10_000]),
    tickMs: random.pick([50, 50, 50, 100, 200]),
    turnMsMax: random.pick([0, 0, 0, 0, 0.5, 3]),
    leaseReads: random.chance(0.3) || options.leaseReads === true,
    leaselessMachines: leases.pick([[], [], [], ['m2'], ['m1', 'm3']]),
    leasePromiseMs: leases.pick([20, 80, 80, 300]),
    // Half of the upgrades start at the previous release's version, and the others at an older one.
    firstVersion:
      faults.has('upgrade') && !isTimed
        ? Math.min(PREVIOUS_VERSION, 1 + random.below(2 * (PREVIOUS_VERSION - 1)))
        : MACHINE_VERSION_MAX,
    pageBytes: random.pick([128, 128, 256]),
    hasDiskEngine: random.chance(0.75),
    blockBytes: random.pick([256, 512, 2_048]),
    checkpointBytes: random.pick([4, 16, 64]) * KIBIBYTE,
    engineWriteMsMax: random.pick([1, 10, 50]),
    sessionMemoryBytes: random.pick([2, 2, 16, 1_024]) * KIBIBYTE,
    stallMsMax: edges.pick([0, 0, 6, 30, 80]),
    yieldMsMax: edges.pick([0, 0, 5, 20, 40]),
    logCacheBytes: edges.pick([0, 512, 1_024 * KIBIBYTE]),
    snapshotBytesPerSecond: random.pick([0, 1_024 * KIBIBYTE]),
    windowBytes: random.pick([4, 1_024]) * KIBIBYTE,
    thresholds: {
      ...(workload === 'overload' && drawThresholds(seed, overloadThresholds)),
      ...drawThresholds(seed, options.thresholds ?? [...(focus.thresholds ?? []), ...someThresholds]),
      ...(options.thresholds === undefined && !isTimed && drawThresholds(seed, undefined, breadth)),
    },
    inputBytesMax: edges.chance(0.03) ? INPUT_BYTES_MAX : edges.pick([300, 3_000, 3_000, 200_000]),
    ...(isTimed && productionTiming),
    ...focus.fixed,
    ...(options.inputBytes !== undefined && { inputBytesMax: options.inputBytes }),
  };
}
