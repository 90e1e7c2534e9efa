/** Whole members in one process, on a network and disks in memory and in virtual time. */

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { Meters } from '@holdfast/monitoring';
import type { BackupStatus } from '@holdfast/protocol';
import { createLog, type DiskSpaceOptions, openStorage, type StorageBootPorts } from '@holdfast/replica';
import { builtInVersions } from '@holdfast/sessions';
import { Ballast, MemoryDisk, type MemoryDiskOptions, type NodeRecord } from '@holdfast/storage';
import { authenticatorOf } from '../../frontend/test/authenticators.ts';
import { testService } from '../../frontend/test/test-service.ts';
import { ManualClock, settled } from '../../replica/test/manual-clock.ts';
import { Random } from '../../replica/test/random.ts';
import { ClientDoor } from '../src/clients/client-door.ts';
import { Member } from '../src/member.ts';
import { requestJoin } from '../src/membership/join-client.ts';
import { addressesIn, KnownMembers } from '../src/membership/known-members.ts';
import { MemoryNetwork } from './memory-network.ts';

const logKeepBytes = 64 * 1_048_576;

export interface StartOptions {
  readonly join?: readonly string[];
  /** How far the machine's wall clock is off. */
  readonly wallOffsetMs?: number;
  /** Room to be left on its disk. Default: nobody looks. */
  readonly reserveBytes?: number;
  /** The same on all nodes. Longer ones make virtual time pass faster. */
  readonly tickMs?: number;
  /** Of backups that its application takes. Default: it takes none. */
  readonly backupStatus?: () => BackupStatus | null;
  readonly backupEveryMs?: number;
  /** The newest state machine version that its release supports. Default: that of this release. */
  readonly versionMax?: number;
  readonly holdUpgrade?: boolean;
}

/** A machine: its disk, and what runs there now. */
export class Machine {
  readonly name: string;
  readonly disk: MemoryDisk;
  /** Its `node.json`. */
  record: NodeRecord | undefined;
  member: Member | undefined;
  isServing = false;
  /** Where it was started last. */
  address = '';
  /** What its start failed with. */
  failure: unknown;
  /** What it told of the grade `warn` and above. */
  log: string[] = [];
  /** Of the process that runs, or ran last. */
  meters = new Meters(() => 0);
  requests = testService();

  constructor(name: string, diskOptions: MemoryDiskOptions = {}) {
    this.name = name;
    this.disk = new MemoryDisk(diskOptions);
  }

  get peerId(): string {
    return `peer-${this.name}`;
  }
}

export class MemberCluster {
  readonly clock: ManualClock;
  readonly network: MemoryNetwork;
  readonly machines = new Map<string, Machine>();
  readonly #random = new Random(7);
  readonly #clusterId: string;

  /** Another cluster may be on the same network. */
  constructor(
    clusterId = 'c0ffee',
    // Gossip would reach here whom it does not reach in a real network, and hide that links are missing.
    network = new MemoryNetwork({ hasGossip: false }),
    clock = new ManualClock(),
  ) {
    this.#clusterId = clusterId;
    this.network = network;
    this.clock = clock;
  }

  /** `n1` to `nSIZE`, at addresses of their names. */
  static async start(size: number): Promise<MemberCluster> {
    const cluster = new MemberCluster();
    for (let number = 1; number <= size; number += 1) {
      await cluster.start(`n${number}`, `n${number}:7400`, number === 1 ? {} : { join: ['n1:7400'] });
      await cluster.serve(`n${number}`);
    }
    return cluster;
  }

  machine(name: string): Machine {
    const machine = this.machines.get(name) ?? new Machine(name);
    this.machines.set(name, machine);
    return machine;
  }

  get running(): Machine[] {
    return [...this.machines.values()].filter(({ member }) => member !== undefined);
  }

  /** Starts a node from what its machine keeps; a new one founds the cluster, or joins it. */
  async start(name: string, address: string, options: StartOptions = {}): Promise<void> {
    const { join = [], wallOffsetMs = 0, reserveBytes, tickMs, backupStatus = () => null, backupEveryMs } = options;
    const machine = this.machine(name);
    assert.equal(machine.member, undefined, `${name} runs already`);
    machine.address = address;
    const host = this.network.createHost(machine.peerId, address);
    const door = new ClientDoor(host);
    const versions = { ...builtInVersions, max: options.versionMax ?? builtInVersions.max };
    const ports = { ...this.#storagePorts(machine), versions };
    const isNew = machine.record === undefined;
    const known = machine.record ?? (await this.#join(machine, host, address, join));
    const record = { ...known, bootCounter: known.bootCounter + 1 };
    machine.record = record;
    if (isNew) await createLog(ports, record);
    const directory = {
      writeNode: async (written: NodeRecord) => {
        machine.record = written;
      },
    };
    const knownMembers = new KnownMembers(directory, record, (error) => assert.fail(String(error)));
    const stored = await openStorage(ports, record);
    const { clusterId, nodeId, nonce, bootCounter, members, configurationIndex } = record;
    const meters = new Meters(() => this.clock.monotonicMs());
    const requests = testService(undefined, { clock: this.clock, meter: meters.requests });
    const member = new Member({
      requests,
      stored,
      identity: {
        epoch: 0,
        clusterId,
        nodeId,
        peerId: machine.peerId,
        nonce,
        name,
        address,
        bootCounter,
        version: '0',
      },
      host,
      door,
      knownMembers: members,
      copyGuard: { check: async () => {} },
      knownAtIndex: configurationIndex,
      onKnownMembers: (now, index) => knownMembers.note(now, index),
      addresses: {
        given: join,
        remembered: addressesIn(record),
        // One name stands for all that run.
        placesOf: async (place) => (place === 'all:7400' ? this.running.map((one) => one.address) : [place]),
        onFound: (found) => knownMembers.noteAddress(found),
      },
      authenticator: authenticatorOf(),
      settings: {
        logKeepBytes,
        backupLogBytesMax: 0,
        cleanupIntervalMs: 0,
        tickMs,
        holdUpgrade: options.holdUpgrade,
        diskSpace: reserveBytes === undefined ? undefined : diskSpaceOf(machine, reserveBytes),
      },
      snapshotBytesPerSecond: 0,
      backupStatus,
      process: { http: () => null, memoryBytes: () => 1_000, backupEveryMs },
      environment: {
        clock: {
          monotonicMs: () => this.clock.monotonicMs(),
          wallMs: () => this.clock.wallMs() + wallOffsetMs,
          after: (delayMs, run) => this.clock.after(delayMs, run),
        },
        random: this.#random.next,
        randomBytes: this.#random.bytes,
        soon: queueMicrotask,
        meters,
        report: (level, message) => {
          if (level === 'warn' || level === 'error') machine.log.push(message);
        },
      },
    });
    Object.assign(machine, { member, meters, requests, isServing: false, failure: undefined, log: [] });
    member.start(undefined).then(
      () => {
        machine.isServing = machine.member === member;
      },
      (error: unknown) => {
        machine.failure = error;
      },
    );
  }

  /** Lets time pass until these nodes serve. */
  async serve(...names: string[]): Promise<void> {
    await this.until(() => names.every((name) => this.machine(name).isServing), `${names} serve`);
  }

  /** Ends the process of a node at once. */
  async kill(...names: string[]): Promise<void> {
    for (const name of names) {
      const machine = this.machine(name);
      const { member } = machine;
      machine.member = undefined;
      machine.isServing = false;
      this.network.kill(machine.peerId);
      if (member !== undefined) await this.complete(member.stop({ abandon: true }));
    }
  }

  async complete<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => {
      isSettled = true;
    };
    promise.then(settle, settle);
    await this.until(() => isSettled, 'it is done');
    return promise;
  }

  async until(isSo: () => boolean, what: string, withinMs = 30_000): Promise<void> {
    const untilMs = this.clock.monotonicMs() + withinMs;
    await settled();
    while (!isSo()) {
      const logs = this.running.map(({ name, log }) => `${name}: ${log.join('; ')}`);
      assert.ok(this.clock.monotonicMs() < untilMs, `${what}: not within ${withinMs} ms\n${logs.join('\n')}`);
      await this.clock.pass(50);
    }
  }

  async stop(): Promise<void> {
    await this.kill(...this.running.map(({ name }) => name));
  }

  async #join(
    { name, peerId }: Machine,
    host: ReturnType<MemoryNetwork['createHost']>,
    address: string,
    addresses: readonly string[],
  ): Promise<NodeRecord> {
    const nonce = `disk of ${name}`;
    const own = { name, nonce, listen: address, advertise: null, backend: 'memory', bootCounter: 0, hasLog: true };
    const founded = { clusterId: this.#clusterId, nodeId: 1, shards: 4, members: [], configurationIndex: 0 };
    if (addresses.length === 0) return { ...own, ...founded };
    const joining = requestJoin(host, {
      addresses,
      name,
      advertise: address,
      nonce,
      token: undefined,
      clock: this.clock,
      randomBytes: this.#random.bytes,
      signal: new AbortController().signal,
    });
    const { clusterId, nodeId, shards, members, configurationIndex } = await this.complete(joining);
    assert.ok(members.some((member) => member.peerId === peerId));
    return { ...own, clusterId, nodeId, shards, members, configurationIndex };
  }

  #storagePorts(machine: Machine): StorageBootPorts {
    const { name, disk } = machine;
    const path = `/${name}`;
    const directory = {
      path,
      logDirectory: `${path}/log`,
      engineDirectory: `${path}/engine`,
      snapshotDirectory: `${path}/snapshots`,
    };
    return {
      disk: disk.mount(),
      directory,
      randomBytes: this.#random.bytes,
      hashBytes: (bytes, seed) => crc32(bytes, seed),
      yieldTurn: () => Promise.resolve(),
      logKeepBytes,
      logSyncs: { start: () => machine.meters.logSyncs.start(), stop: () => machine.meters.logSyncs.stop() },
    };
  }
}

function diskSpaceOf({ name, disk }: Machine, reserveBytes: number): DiskSpaceOptions {
  const directory = `/${name}`;
  return { disk, directory, reserveBytes, ballast: new Ballast(disk, directory, 10_000) };
}
