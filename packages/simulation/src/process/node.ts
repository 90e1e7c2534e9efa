import { Meters } from '@holdfast/monitoring';
import { operationCodes } from '@holdfast/protocol';
import { NONE, type NodeId } from '@holdfast/raft';
import {
  createLog,
  type Environment,
  openStorage,
  Replica,
  type StorageBootPorts,
  type Stored,
} from '@holdfast/replica';
import { Ballast, checksum, type MemoryDisk, type NodeRecord } from '@holdfast/storage';
import { RESERVE_BYTES } from '../disk/disk-trouble.ts';
import type { Seen } from '../invariants/checker.ts';
import { SimulatedListener } from '../redis/simulated-listener.ts';
import type { World } from '../world/world.ts';
import type { Life } from './life.ts';
import type { MachineClock } from './machine-clock.ts';

/** The cluster that all nodes belong to. */
const CLUSTER_ID = 'c0ffee';
/** What waits for it runs when all that came in at once was taken in. Cheaper than `queueMicrotask`. */
const endOfTurn = Promise.resolve();
/** For upgrades: as if these had come with version 2. */
const newerCodes = [operationCodes.touch, operationCodes.execute, operationCodes.effects];
const ofCommand = (code: number): number => (newerCodes.includes(code) ? 2 : 1);
/** Few shards: their hashes are compared after every entry. */
const SHARDS = 4;

/** A member as it is told apart from others: a machine that lost its disk is another member. */
export interface Member {
  readonly nodeId: NodeId;
  readonly peerId: string;
  readonly nonce: string;
  readonly name: string;
  /** Its log was made; from then on a start without one is a loss. */
  hasLog: boolean;
  /** Starts so far, as its data directory knows them. */
  bootCounter: number;
}

/** What a node has of its machine. */
interface Place {
  readonly disk: MemoryDisk;
  readonly clock: MachineClock;
  /** Newest version of the state machine that its program can run. */
  readonly version: number;
}

/** A node that runs: the product's parts over the machine's clock and disk and the network. */
export interface RunningNode {
  readonly member: Member;
  readonly replica: Replica;
  readonly stored: Stored;
  readonly seen: Seen;
  readonly redis: SimulatedListener | undefined;
}

/** Opens what the disk holds and starts a node on it. @throws what the product throws when it refuses to start */
export async function startNode(world: World, machine: Place, member: Member, life: Life): Promise<RunningNode> {
  const { nodeId } = member;
  const ports = storagePorts(world, machine, member, life);
  member.bootCounter += 1;
  const record = recordOf(member);
  if (!member.hasLog) {
    await createLog(ports, record);
    member.hasLog = true;
  }
  const stored = await openStorage(ports, record);
  if (!life.isAlive) return new Promise(() => {});
  world.checker.opened(nodeId, stored.log);
  return begin(world, machine, member, life, stored);
}

/** Where a member keeps its files: one that took the place of another on its machine begins anew beside it. */
export function directoryOf({ nonce }: Member): string {
  return `/${nonce}`;
}

export function recordOf({ nodeId, name, nonce, hasLog, bootCounter }: Member): NodeRecord {
  const cluster = { clusterId: CLUSTER_ID, shards: SHARDS, members: [], configurationIndex: 0 };
  return { ...cluster, nodeId, name, nonce, hasLog, bootCounter, backend: 'memory', listen: name, advertise: null };
}

export function storagePorts({ random, profile }: World, machine: Place, member: Member, life: Life): StorageBootPorts {
  const path = directoryOf(member);
  return {
    disk: machine.disk.mount(),
    directory: {
      path,
      logDirectory: `${path}/log`,
      engineDirectory: `${path}/engine`,
      snapshotDirectory: `${path}/snapshots`,
    },
    randomBytes: random.product.bytes,
    hashBytes: checksum,
    // Entries are applied between two pieces of a long job.
    yieldTurn: () => new Promise((resolve) => life.after(1, resolve)),
    versions: { min: 1, max: machine.version, ofCommand: profile.faults.has('upgrade') ? ofCommand : () => 1 },
    logKeepBytes: profile.logKeepBytes,
    logSegmentBytes: profile.logSegmentBytes,
  };
}

function begin(world: World, machine: Place, member: Member, life: Life, stored: Stored): RunningNode {
  const { checker, network, profile, random, trace } = world;
  const { nodeId } = member;
  const who = `n${nodeId}`;
  const clock = machine.clock.of(life);
  const disk = machine.disk.mount();
  const directory = directoryOf(member);
  const ballast = new Ballast(disk, directory, profile.logSegmentBytes);
  let hasFollowed = false;
  const environment: Environment = {
    clock,
    random: random.product.next,
    randomBytes: random.product.bytes,
    soon: (run) => {
      if (profile.turnMsMax > 0) life.after(random.turns.between(0, profile.turnMsMax), run);
      else void endOfTurn.then(() => life.isAlive && run());
    },
    report: (_level, message, fields) => trace.line(who, () => `${message} ${JSON.stringify(fields ?? {})}`),
    meters: new Meters(() => clock.monotonicMs()),
  };
  const redis = profile.redis ? new SimulatedListener(environment, life) : undefined;
  const replica: Replica = new Replica({
    identity: { clusterId: CLUSTER_ID, nodeId, name: who },
    environment,
    ...(redis && { executor: redis.executor }),
    stored,
    settings: {
      diskSpace: { disk, directory, reserveBytes: RESERVE_BYTES, ballast },
      logKeepBytes: profile.logKeepBytes,
      backupLogBytesMax: 0,
      cleanupIntervalMs: profile.cleanupIntervalMs,
      tickMs: profile.tickMs,
      leaseReads: profile.leaseReads,
    },
    peers: {
      send: (messages) => {
        if (!life.isAlive) return;
        checker.sent(nodeId, messages);
        network.send(nodeId, messages, replica.frameFacts());
      },
      isReachable: (id) => id === nodeId || network.isUp(nodeId, id),
      fetchState: async (wanted) => {
        const { from, ...state } = await network.transfers.fetch(nodeId, wanted);
        trace.line(who, () => `fetches state ${state.meta.index}/${state.meta.term} from n${from}`);
        world.counts.statesSent += 1;
        return state;
      },
      fetchEntries: () => Promise.reject(new Error('nobody takes backups here')),
      onLeader: (lead) => {
        trace.line(who, () => `follows n${lead} in term ${replica.raft.term}`);
        // Who leads without ever having followed goes by the wall clocks (`replica/cluster-clock`).
        if (lead === nodeId && !hasFollowed && world.clocks.some(({ isWallRight }) => !isWallRight)) {
          world.isTimeInDoubt = true;
        }
        hasFollowed ||= lead !== NONE && lead !== nodeId;
      },
      onMembers: () => {},
    },
  });
  const seen = checker.begins(nodeId, replica);
  network.join(nodeId, {
    life,
    trust: replica.trust,
    onMessages: (from, messages, facts) => replica.onMessages(from, messages, facts),
    serveState: (indexMin) => replica.serveState(indexMin),
    onLinkDown: (id) => replica.onLinkDown(id),
    onUnreachable: (id) => replica.onUnreachable(id),
  });
  redis?.attach(replica);
  replica.start();
  return { member, replica, stored, seen, redis };
}
