/** Identically configured nodes on a simulated network and disks. The seed decides the order of all events. */
import assert from 'node:assert/strict';
import type { Agreement } from '@holdfast/storage';
import { Random } from '../../../test-kit/src/random.ts';
import { type Candidate, decide, isSame, type Neighbour, type Round } from '../src/bootstrap/rules.ts';

export interface Faults {
  /** Applies to both requests and responses. */
  readonly lost: number;
  readonly restarts: number;
  readonly emptied: number;
  /** Emptied disks leave each cluster a majority of its voters. */
  readonly sparesMajorities: boolean;
}

interface Disk {
  readonly self: Omit<Candidate, 'agreement'>;
  agreement: Agreement | null;
  clusterId: string | null;
}

/** One incarnation of a process. Its actions have no effect after it exits. */
interface Incarnation {
  isOver: boolean;
  /** The write in flight, which may or may not survive the end of the process. */
  write: () => void;
}

const RESPONSE_MS_MAX = 100;
const writeMsMax = 40;
const pauseMsMax = 60;
const faultsUntilMs = 4_000;
const endMs = 20_000;

export class BootstrapWorld {
  readonly #random: () => number;
  readonly #expect: number;
  readonly #disks: Disk[] = [];
  readonly #incarnations: (Incarnation | undefined)[] = [];
  /** Every cluster ever bootstrapped, with its voters. */
  readonly clusters = new Map<string, Pick<Candidate, 'peerId' | 'nonce'>[]>();
  readonly #events: { readonly atMs: number; readonly order: number; readonly run: () => void }[] = [];
  #nowMs = 0;
  #order = 0;
  #lost: number;

  constructor(seed: number, slots: number, expect: number, faults: Faults) {
    this.#random = new Random(seed).next;
    this.#expect = expect;
    this.#lost = faults.lost;
    for (let slot = 0; slot < slots; slot += 1) {
      this.#disks.push(this.#newDisk(slot));
      // Some nodes start late.
      this.#later(this.#random() < 0.3 ? faultsUntilMs : RESPONSE_MS_MAX, () => this.#start(slot));
    }
    const anywhere = () => Math.floor(this.#random() * slots);
    for (let count = 0; count < faults.restarts; count += 1) {
      this.#later(faultsUntilMs, () => this.#restart(anywhere(), false, faults));
    }
    for (let count = 0; count < faults.emptied; count += 1) {
      this.#later(faultsUntilMs, () => this.#restart(anywhere(), true, faults));
    }
  }

  /** Runs until nothing can change any more. @returns the cluster of each node */
  run(): (string | null)[] {
    this.#at(faultsUntilMs, () => {
      this.#lost = 0;
    });
    while (this.#events.length > 0 && this.#nowMs < endMs) {
      const next = this.#events.reduce((first, event) =>
        event.atMs < first.atMs || (event.atMs === first.atMs && event.order < first.order) ? event : first,
      );
      this.#events.splice(this.#events.indexOf(next), 1);
      this.#nowMs = next.atMs;
      next.run();
    }
    return this.#disks.map(({ clusterId }) => clusterId);
  }

  #newDisk(slot: number): Disk {
    const name = `n${slot}`;
    // With an emptied disk the key is gone, or was put back.
    const peerId = this.#random() < 0.2 ? (this.#disks[slot]?.self.peerId ?? this.#word()) : this.#word();
    const self = { peerId, nonce: this.#word(), name, address: `${name}:7400`, machineVersion: 1 };
    return { self, agreement: null, clusterId: null };
  }

  #restart(slot: number, isEmptied: boolean, { sparesMajorities }: Faults): void {
    const disk = this.#disks[slot];
    if (isEmptied && disk !== undefined && sparesMajorities && !this.#isSpare(disk)) return;
    const incarnation = this.#incarnations[slot];
    if (incarnation?.isOver === false) {
      incarnation.isOver = true;
      if (this.#random() < 0.5) incarnation.write();
    }
    if (isEmptied) this.#disks[slot] = this.#newDisk(slot);
    this.#later(500, () => this.#start(slot));
  }

  /** Most initial members lost their disks just before the first of them started, so the cluster has stored nothing. */
  get isLost(): boolean {
    const clusters = [...this.clusters].filter(([id]) => this.#disks.some(({ clusterId }) => clusterId === id));
    return clusters.some(([, voters]) => 2 * this.#there(voters) <= voters.length);
  }

  /** Whether every cluster in which the node votes has a majority without it. */
  #isSpare({ self }: Disk): boolean {
    return [...this.clusters.values()].every(
      (voters) => !voters.some((voter) => isSame(voter, self)) || 2 * (this.#there(voters) - 1) > voters.length,
    );
  }

  #there(voters: readonly Pick<Candidate, 'peerId' | 'nonce'>[]): number {
    return voters.filter((voter) => this.#disks.some(({ self }) => isSame(self, voter))).length;
  }

  #start(slot: number): void {
    const before = this.#incarnations[slot];
    if (before?.isOver === false) return;
    const incarnation = { isOver: false, write: () => {} };
    this.#incarnations[slot] = incarnation;
    this.#poll(slot, incarnation);
  }

  /** One polling round. Each request is delayed or lost independently. */
  #poll(slot: number, incarnation: Incarnation): void {
    const disk = this.#disks[slot];
    if (incarnation.isOver || disk === undefined || disk.clusterId !== null) return;
    const others: Neighbour[] = [];
    let responses = 1;
    for (const other of this.#disks.keys()) {
      if (other === slot) continue;
      this.#later(RESPONSE_MS_MAX, () => {
        const requested = this.#disks[other];
        if (this.#incarnations[other]?.isOver !== false || requested === undefined || this.#random() < this.#lost)
          return;
        responses += 1;
        const { self, agreement, clusterId } = requested;
        others.push(clusterId === null ? { ...self, agreement } : { peerId: self.peerId, clusterId });
      });
    }
    this.#at(this.#nowMs + RESPONSE_MS_MAX, () => {
      const isComplete = responses === this.#disks.length;
      if (!incarnation.isOver)
        this.#act(slot, incarnation, disk, { self: { ...disk.self, agreement: disk.agreement }, others, isComplete });
    });
  }

  #act(slot: number, incarnation: Incarnation, disk: Disk, round: Round): void {
    const step = decide(round, this.#expect, () => ({ clusterId: this.#word(), shards: 64 }));
    const write = (change: () => void) => {
      incarnation.write = change;
      this.#later(writeMsMax, () => {
        if (incarnation.isOver) return;
        change();
        incarnation.write = () => {};
        this.#later(pauseMsMax, () => this.#poll(slot, incarnation));
      });
    };
    if (step.kind === 'promise') {
      write(() => {
        disk.agreement = step.agreement;
      });
    } else if (step.kind === 'found') {
      const { clusterId, founders: initialMembers } = step.agreement;
      if (!this.clusters.has(clusterId)) this.clusters.set(clusterId, [...initialMembers]);
      write(() => this.#become(disk, clusterId));
    } else if (step.kind === 'join' && this.#hasMajority(step.clusterId)) {
      // The node votes once it runs. Voters that are gone for good are removed then.
      write(() => {
        const voters = this.clusters.get(step.clusterId)?.filter((voter) => this.#there([voter]) === 1) ?? [];
        this.clusters.set(step.clusterId, [...voters, disk.self]);
        this.#become(disk, step.clusterId);
      });
    } else {
      this.#later(pauseMsMax, () => this.#poll(slot, incarnation));
    }
  }

  #hasMajority(clusterId: string): boolean {
    const voters = this.clusters.get(clusterId) ?? [];
    const members = this.#disks.filter((disk) => disk.clusterId === clusterId);
    return 2 * members.filter(({ self }) => voters.some((voter) => isSame(voter, self))).length > voters.length;
  }

  #become(disk: Disk, clusterId: string): void {
    disk.clusterId = clusterId;
    const clusters = new Set(this.#disks.flatMap((one) => (one.clusterId === null ? [] : [one.clusterId])));
    assert.equal(clusters.size, 1, `${[...clusters].join(' and ')} are there at once, after ${this.#nowMs} ms`);
  }

  #word(): string {
    return Math.floor(this.#random() * 2 ** 32).toString(36);
  }

  #later(delayMsMax: number, run: () => void): void {
    this.#at(this.#nowMs + this.#random() * delayMsMax, run);
  }

  #at(atMs: number, run: () => void): void {
    this.#order += 1;
    this.#events.push({ atMs, order: this.#order, run });
  }
}
