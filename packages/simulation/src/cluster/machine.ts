import type { Logger } from '@holdfast/base';
import type { EmbeddedNode, NodeConfig } from '@holdfast/node';
import { type MemberInternals, type Platform, startNodeOn } from '@holdfast/node/simulated';
import { MACHINE_VERSION_MAX, problemOf } from '@holdfast/protocol';
import { NONE, type NodeId } from '@holdfast/raft';
import type { RedisListener } from '@holdfast/redis';
import { lua } from '@holdfast/redis/simulated';
import type { Stored } from '@holdfast/replica';
import type { DiskCopy } from '@holdfast/storage';
import { raftTap } from '../host/raft-tap.ts';
import { RestartCheck } from '../invariants/restartable.ts';
import { judgeTransfer } from '../invariants/snapshot-transfers.ts';
import { Violation } from '../invariants/violation.ts';
import { countLogged } from '../world/counts.ts';
import type { World } from '../world/world.ts';
import { judgeExit } from './exits.ts';
import { Hardware } from './hardware.ts';
import { Incarnation } from './incarnation.ts';
import { type Member, RunningNode } from './node.ts';
import { configOf, DATA_DIRECTORY, platformOf } from './platform.ts';

/** How long the supervisor waits before it restarts a process that stopped by itself. */
const RESTART_MS = 200;
const repairs = ['resumedSnapshots', 'lostStates', 'lostLogs', 'engineRepairs', 'slowHandOvers'] as const;

/** The options with which a node finds its cluster. Undefined if the node must not be started now. */
export type StartArguments = Pick<NodeConfig, 'join' | 'expect'> | undefined;

/** One machine, on which a supervisor runs the product's node. */
export class Machine extends Hardware {
  /** Supplies the arguments of each start. Undefined while no node is installed. */
  service: (() => StartArguments) | undefined;
  /** For tests: overrides the settings of later starts. */
  config: Partial<NodeConfig> = {};
  onLog: Logger | undefined;
  /** For tests: changes the platform of later starts. */
  adapt = (platform: Platform): Platform => platform;
  /** For tests: matches exit errors that do not count as violations. */
  expectedExit: RegExp | undefined;
  /** Why a process last stopped by itself. */
  exit: unknown;
  /** The identity of the node that last ran here. Reset when the disk is emptied. */
  member: Member | undefined;
  /** The node's transport ID. Set as soon as the node listens, which is before `member` is set. */
  peerId: string | undefined;
  incarnation: Incarnation | undefined;
  /** Undefined until a start has opened the storage, and while nothing runs. */
  node: RunningNode | undefined;
  /** The node's public handle. Set once startup has completed, and cleared when the node begins to stop. */
  serving: EmbeddedNode | undefined;
  redisListener: RedisListener | undefined;
  /** If set, the next process crashes at its nth call of `Incarnation.effect`, and is restarted. */
  crashAtNextStart: number | undefined;
  /** A fault has damaged the disk, and no start has repaired it yet. */
  isSuspect = false;
  /** The `rollback` fault has copied this disk, and may later restore the copy. */
  isMarked = false;
  #isRolledBack = false;
  /** The disk was corrupted or rolled back since the node got its current ID. */
  #wasTampered = false;
  #isEngineDamaged = false;
  #hasPredecessor = false;
  readonly #world: World;
  readonly #machines: () => readonly Machine[];
  readonly #deathWatch = new Set<() => void>();

  constructor(world: World, name: string, machines: () => readonly Machine[]) {
    super(world, name);
    this.#world = world;
    this.#machines = machines;
    this.diskHealth.onSync = () => world.triggers.fire('sync', name);
  }

  get who(): string {
    return this.member === undefined ? this.name : `n${this.member.nodeId}`;
  }

  /** From now on, checks after some disk operations that the node could start if the power failed. */
  checkRestarts(): void {
    const check = new RestartCheck(this.#world, this, () =>
      this.node === undefined || this.#mayHaveLostData
        ? undefined
        : this.#world.checker.mirror(this.node.member.nodeId),
    );
    this.diskHealth.onStep = (operation, path) => check.onStep(operation, path);
  }

  /** Starts a process without waiting for it to serve. */
  start(): void {
    const startArguments = this.incarnation === undefined && !this.clock.isAsleep ? this.service?.() : undefined;
    if (startArguments === undefined) return;
    const world = this.#world;
    const incarnation = this.#newIncarnation();
    // A new process has no compiled scripts. All simulated nodes share this cache, and a miss takes virtual time, so
    // leftover scripts would change the timing of this run.
    lua.images.clear();
    const log: Logger = (level, message, fields) => incarnation.isAlive && this.#log(level, message, fields);
    const machineNameOf = (id: NodeId) => this.#machines().find(({ member }) => member?.nodeId === id)?.name;
    const platform = platformOf(world, this, incarnation, {
      raftTap: raftTap(world, { name: this.name, incarnation }, machineNameOf, () => this.member?.nodeId ?? NONE),
      onMember: (internals) => incarnation.isAlive && this.#onMember(internals, incarnation),
      onListening: (peerId) => {
        if (incarnation.isAlive) this.peerId = peerId;
      },
      onRedisListener: (listener) => {
        if (incarnation.isAlive) this.redisListener = listener;
      },
      report: (level, message, fields) => {
        log(level, message, fields);
        if (level === 'error' && incarnation.isAlive)
          this.#engineIsDamaged(`${message} ${JSON.stringify(fields ?? {})}`);
      },
    });
    world.trace.line(this.who, () => `starts on ${this.name} at ${this.address} ${JSON.stringify(startArguments)}`);
    const run = async (): Promise<never> => {
      const config = { ...configOf(world, this), ...startArguments, log, ...this.config };
      const node = await startNodeOn(this.adapt(platform), config);
      if (incarnation.isAlive) this.serving = node;
      throw await node.failed;
    };
    run().catch((error: unknown) => incarnation.isAlive && this.#exited(error));
  }

  /** Ends the process and cuts the power: what was not synced may be lost or torn. */
  crash(): void {
    if (this.incarnation === undefined) return;
    this.#world.trace.line(this.who, () => 'crashes, power cut');
    this.disk.crash(this.#world.random.disk.next);
    this.#end(true);
  }

  /** Ends the process; what it wrote stays in the system's cache. */
  kill(): void {
    if (this.incarnation === undefined) return;
    this.#world.trace.line(this.who, () => 'is killed');
    this.disk.kill();
    this.#end(false);
  }

  /** Shuts the node down gracefully, as SIGTERM does. Resolves when the process has ended, even if by a crash. */
  async stop(): Promise<void> {
    const { incarnation, serving } = this;
    if (incarnation === undefined || serving === undefined) return this.kill();
    this.#world.trace.line(this.who, () => 'is told to stop');
    this.serving = undefined;
    const stop = () =>
      serving.stop().then(
        () => incarnation.isAlive && this.kill(),
        (error: unknown) => incarnation.isAlive && this.#exited(error),
      );
    await new Promise<void>((resolve) => {
      this.onDeath(resolve);
      incarnation.enter(() => void stop());
    });
  }

  /** Suspends the machine. Returns a function that wakes it. */
  sleep(): () => void {
    const { clock, incarnation } = this;
    if (clock.isAsleep) return () => {};
    this.#world.trace.line(this.who, () => 'falls asleep');
    clock.fallAsleep();
    incarnation?.pause();
    return () => {
      this.#world.trace.line(this.who, () => 'wakes');
      clock.wake();
      incarnation?.resume();
      this.start();
    };
  }

  /** Installs the newest version and kills the process. */
  upgrade(): void {
    this.#world.trace.line(this.who, () => 'is upgraded');
    this.version = MACHINE_VERSION_MAX;
    this.kill();
  }

  move(ip: string): void {
    this.kill();
    this.#world.trace.line(this.who, () => `moves from ${this.ip} to ${ip}`);
    this.ip = ip;
    this.#hasPredecessor = true;
  }

  /** Replaces the disk's contents with an old copy. */
  rollBack(copy: DiskCopy): void {
    this.#world.trace.line(this.who, () => 'goes back in time');
    if (this.member === undefined) return;
    this.disk.restore(copy);
    this.#isRolledBack = true;
    this.#wasTampered = true;
    this.#world.checker.wentBack(this.member.nodeId);
  }

  corrupt(path: string, position: number, mask: number): void {
    this.disk.corrupt(path, position, mask);
    this.isSuspect = true;
    this.#wasTampered = true;
  }

  /** The stopped node loses its log, and keeps all its other files. */
  loseLog(): void {
    this.#keepOnly((path) => !path.startsWith(`${DATA_DIRECTORY}/log`));
    this.isSuspect = true;
    this.#wasTampered = true;
  }

  /** The running node finds that its storage engine is damaged. */
  damageEngine(
    damage = (engine: Stored['engine']): unknown => engine.reportDamage('a block has a wrong checksum'),
  ): void {
    const { node, incarnation } = this;
    if (node === undefined) return;
    this.isSuspect = true;
    this.#isEngineDamaged = true;
    incarnation?.enter(() => damage(node.stored.engine));
  }

  /** Uninstalls the node and empties its disk, which destroys the member's identity. */
  clear({ keepsKey = false } = {}): void {
    this.crash();
    this.diskHealth.heal();
    this.#hasPredecessor ||= this.peerId !== undefined;
    this.service = undefined;
    this.member = undefined;
    if (!keepsKey) this.peerId = undefined;
    this.isSuspect = false;
    this.isMarked = false;
    this.#isRolledBack = false;
    this.#wasTampered = false;
    this.#isEngineDamaged = false;
    this.#keepOnly((path) => keepsKey && path === `${DATA_DIRECTORY}/peer.key`);
  }

  /** Whether the disk may have lost acknowledged data without the cluster having noticed. */
  get isInDoubt(): boolean {
    const { node } = this;
    if (this.#isRolledBack && node !== undefined && node.replica.raft.lead !== NONE) {
      // Each peer remembers what this node acknowledged, and may detect the rollback when it reconnects. So keep the
      // flag until all peers are connected.
      const peers = this.#machines().flatMap((other) => (other === this ? [] : (other.member ?? [])));
      if (peers.every(({ nodeId }) => node.isPeerConnected(nodeId))) this.#isRolledBack = false;
    }
    return this.isSuspect || this.isMarked || this.#isRolledBack;
  }

  onDeath(run: () => void): () => void {
    this.#deathWatch.add(run);
    return () => this.#deathWatch.delete(run);
  }

  describe(): string {
    const { incarnation, node, clock } = this;
    const offsetMs = Math.round(clock.wallErrorMs);
    const label = `${this.name} ${this.who} (wall ${offsetMs >= 0 ? '+' : ''}${offsetMs} ms)`;
    if (incarnation === undefined) return `${label} down`;
    if (node === undefined) return `${label} starting${this.diskHealth.isHung ? ', disk hung' : ''}`;
    const { raft, machine } = node.replica;
    const { voters, votersOutgoing, learners } = machine.conf;
    return (
      `${label} ${raft.state} term ${raft.term} lead ${raft.lead} commit ${raft.commitIndex} applied ${machine.appliedIndex} ` +
      `log ${node.stored.log.firstIndex()}..${node.stored.log.lastIndex()} voters ${voters} ` +
      `${votersOutgoing.length > 0 ? `leaving ${votersOutgoing} ` : ''}${learners.length > 0 ? `learners ${learners} ` : ''}` +
      `${node.isServing() ? '' : 'not serving '}` +
      `${incarnation.isPaused ? (clock.isAsleep ? 'ASLEEP ' : 'PAUSED ') : ''}${this.diskHealth.isHung ? 'disk hung ' : ''}${this.diskHealth.isFull ? 'disk full' : ''}`
    ).trim();
  }

  get #mayHaveLostData(): boolean {
    return this.#wasTampered || this.#isEngineDamaged;
  }

  #newIncarnation(): Incarnation {
    const world = this.#world;
    const crashAt = this.crashAtNextStart;
    const crash = (): void => {
      const isStarting = this.serving === undefined;
      this.crash();
      if (crashAt === undefined) return;
      if (isStarting) world.counts[this.member === undefined ? 'crashesBeforeJoining' : 'crashesInStart'] += 1;
      world.scheduler.after(world.random.nemesis.between(0, RESTART_MS), () => this.start());
    };
    const incarnation = new Incarnation(world.scheduler, () => world.touched.add(this), crash);
    if (crashAt !== undefined) incarnation.crashAtEffect(crashAt);
    this.crashAtNextStart = undefined;
    this.incarnation = incarnation;
    this.diskHealth.incarnation = incarnation;
    this.diskHealth.hasRefused = false;
    return incarnation;
  }

  #onMember(internals: MemberInternals, incarnation: Incarnation): void {
    const { counts, trace } = this.#world;
    const { identity, replica, stored } = internals;
    const previous = this.member;
    const node = new RunningNode(this.#world, internals, incarnation, this, this.#mayHaveLostData);
    if (previous === undefined) counts[replica.machine.appliedIndex === 0 ? 'joins' : 'bootstraps'] += 1;
    else if (previous.nodeId !== identity.nodeId) {
      this.#world.identities.replaced(previous, identity);
      counts.selfReplacements += 1;
      this.#wasTampered = false;
      this.#isRolledBack = false;
    } else if (previous.address !== identity.address) counts.addressChanges += 1;
    this.member = identity;
    this.node = node;
    this.isSuspect = false;
    this.#isEngineDamaged = false;
    const { raft, machine } = replica;
    trace.line(this.who, () => `runs: term ${raft.term} commit ${raft.commitIndex} applied ${machine.appliedIndex}`);
    void stored.engine.failed.then(({ code, message }) => {
      if (code === 'ENGINE_DAMAGED' && incarnation.isAlive) this.#engineIsDamaged(message);
    });
    // If the replica fails, clear only `this.node`: the process keeps running, and may repair its storage.
    void replica.failed.then((error) => {
      if (this.node === node) this.node = undefined;
      if (error.cause instanceof Violation) this.#world.fail(error.cause);
    });
  }

  /**
   * Fails the run unless a fault caused the damage. Without this check, the node would rebuild its storage engine and
   * hide the bug.
   */
  #engineIsDamaged(problem: string): void {
    if (!this.#isEngineDamaged) this.#world.fail(new Violation('checkpoints are intact', `${this.who}: ${problem}`));
  }

  readonly #log: Logger = (level, message, fields) => {
    const { trace, counts } = this.#world;
    trace.line(this.who, () => `${message} ${JSON.stringify(fields ?? {})}`);
    const counter = countLogged(counts, message);
    if (level === 'warn') this.#world.triggers.fire('warning', this.name);
    if (counter === 'failovers') this.#world.triggers.fire('failover', this.name);
    if (repairs.some((name) => name === counter)) this.#world.triggers.fire('repair', this.name);
    // Data loss without a fault is a bug, which the node would hide by recovering from its peers.
    if ((counter === 'lostStates' || counter === 'lostLogs') && !this.#mayHaveLostData) {
      const problem = `${this.who}: ${message} ${JSON.stringify(fields ?? {})}`;
      this.#world.fail(new Violation('a node stops only for its disk', problem));
    }
    const violation = judgeTransfer(this.who, level, message, fields);
    if (violation !== undefined) this.#world.fail(violation);
    this.onLog?.(level, message, fields);
  };

  #exited(error: unknown): void {
    const world = this.#world;
    const { member } = this;
    this.exit = error;
    world.trace.line(this.who, () => `stops: ${problemOf(error)}`);
    const violation = judgeExit(this.who, error, {
      hasDiskRefused: this.diskHealth.hasRefused,
      wasTampered: this.#mayHaveLostData,
      isRemoved: member !== undefined && world.checker.isRemoved(member.nodeId),
      isJoining: member === undefined,
      hasPredecessor: this.#hasPredecessor,
    });
    if (violation !== undefined && !this.expectedExit?.test(problemOf(error))) world.fail(violation);
    world.counts.stops += 1;
    this.disk.kill();
    this.#end(false);
    world.scheduler.after(RESTART_MS, () => this.start());
  }

  #keepOnly(isKept: (path: string) => boolean): void {
    const { files, directories } = this.disk.copy();
    this.disk.restore({
      files: new Map([...files].filter(([path]) => isKept(path))),
      directories: new Set([...directories].filter(isKept)),
    });
  }

  #end(isPowerCut: boolean): void {
    const { incarnation } = this;
    incarnation?.end();
    this.#world.model.followRestore();
    this.incarnation = undefined;
    this.node = undefined;
    this.serving = undefined;
    this.redisListener = undefined;
    if (incarnation !== undefined) this.#world.network.leave(incarnation, isPowerCut);
    const watchers = [...this.#deathWatch];
    this.#deathWatch.clear();
    for (const run of watchers) run();
  }
}
