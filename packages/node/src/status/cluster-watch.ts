import type { BackupStatus, DiskState } from '@holdfast/protocol';
import { NONE, type NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { ClusterEvents } from './cluster-events.ts';
import type { SeenNode } from './cluster-view.ts';
import { Since } from './since.ts';

/** Shorter disconnections are not reported. */
const DOWN_REPORTED_AFTER_MS = 2_000;
/**
 * A completed backup that this node never saw in progress is reported only if it is at most this old. A starting node
 * may find old backups on disk, and those are not new events.
 */
const NEW_BACKUP_MS = 60_000;

export interface ClusterWatchPorts {
  readonly self: { readonly nodeId: NodeId };
  readonly clock: Clock;
  readonly clusterEvents: ClusterEvents;
  readonly raft: { readonly lead: NodeId; readonly term: number };
  readonly nodes: () => readonly SeenNode[];
  /** False during startup, when membership and leader changes must not cause warnings. */
  readonly isServing: () => boolean;
}

const diskStateTexts: Readonly<Record<DiskState, string>> = {
  ok: 'has free space again',
  low: 'is nearly full',
  full: 'is full',
};

/** Compares the cluster with its state at the previous poll, and reports each change once. */
export class ClusterWatch {
  readonly #ports: ClusterWatchPorts;
  /** Since when this node has seen each node down, in wall clock time. */
  readonly #down = new Since();
  readonly #downReported = new Since();
  /**
   * Nodes that have been seen up. Only these can be reported as unreachable. Nodes that never connected are logged by
   * the startup code instead.
   */
  readonly #met = new Since();
  #seen: ReadonlyMap<NodeId, SeenNode> = new Map();
  #leader: { readonly nodeId: NodeId; readonly term: number } | undefined;
  #leaderlessSinceMs: number | undefined;

  constructor(ports: ClusterWatchPorts) {
    this.#ports = ports;
  }

  /**
   * Null if the node is up, or was already down when this node started, so that the time is unknown. For the first moments,
   * such a node counts as just disconnected, because its connection may still be opening.
   */
  downSinceMs(nodeId: NodeId): number | null {
    const sinceMs = this.#down.of(nodeId);
    if (sinceMs === null || this.#met.of(nodeId) !== null) return sinceMs;
    return this.#ports.clock.wallMs() - sinceMs < DOWN_REPORTED_AFTER_MS ? sinceMs : null;
  }

  /** Called every second, and whenever the leader changes. */
  poll(): void {
    const { nodes, isServing } = this.#ports;
    const seen = new Map(nodes().map((node) => [node.member.nodeId, node]));
    for (const [nodeId, node] of seen) {
      const before = this.#seen.get(nodeId);
      this.#compareUp(node, before);
      // Report no changes during startup, when they come from replaying old log entries.
      if (!isServing() || this.#seen.size === 0) continue;
      if (before === undefined) this.#reportMember('info', node, 'joined');
      else this.#compare(node, before);
    }
    for (const [nodeId, node] of this.#seen) {
      if (seen.has(nodeId) || !isServing()) continue;
      const hasNamesake = [...seen.values()].some(({ member }) => member.name === node.member.name);
      this.#reportMember('warn', node, hasNamesake ? 'was replaced by a node of the same name' : 'was removed');
    }
    for (const since of [this.#down, this.#downReported, this.#met]) since.keep((nodeId) => seen.has(nodeId));
    this.#seen = seen;
    this.#compareLeader();
  }

  #compareLeader(): void {
    const { self, raft, clock, clusterEvents, isServing } = this.#ports;
    const { lead: nodeId, term } = raft;
    const nowMs = clock.monotonicMs();
    if (nodeId === NONE) {
      this.#leaderlessSinceMs ??= nowMs;
      return;
    }
    // During a bootstrap, the leader is not in the member list yet. A later poll reports it.
    if (!this.#seen.has(nodeId)) return;
    const before = this.#leader;
    const pauseMs = this.#leaderlessSinceMs === undefined ? 0 : Math.round(nowMs - this.#leaderlessSinceMs);
    this.#leaderlessSinceMs = undefined;
    if (before?.nodeId === nodeId && before.term === term) return;
    this.#leader = { nodeId, term };
    const name = this.#nameOf(nodeId);
    const fields = { leader: name, term };
    if (before === undefined) {
      // Another node may have been elected long before this one started.
      const [kind, text] = nodeId === self.nodeId ? ['leader', 'became leader'] : ['member', 'is the leader'];
      clusterEvents.record('info', kind, `${name} ${text}`, `term ${term}`, fields);
      return;
    }
    const was = this.#nameOf(before.nodeId);
    const isSilent = this.#seen.get(before.nodeId)?.isUp !== true;
    const why =
      before.nodeId === nodeId ? ' again' : isSilent ? ` after ${was} became unreachable` : `, replacing ${was}`;
    const pause = pauseMs === 0 ? '' : `; no leader for ${pauseMs} ms`;
    const level = isServing() ? 'warn' : 'info';
    clusterEvents.record(level, 'leader', `${name} became leader${why}${pause}`, `term ${term}`, {
      ...fields,
      before: was,
      pauseMs,
    });
  }

  #compareUp(node: SeenNode, before: SeenNode | undefined): void {
    const { clock } = this.#ports;
    const { nodeId } = node.member;
    const nowMs = clock.wallMs();
    const downSinceMs = this.#down.of(nodeId);
    this.#down.note(nodeId, !node.isUp, nowMs);
    if (node.isUp) {
      this.#met.note(nodeId, true, nowMs);
      if (this.#downReported.of(nodeId) !== null) {
        const seconds = Math.round((nowMs - (downSinceMs ?? nowMs)) / 1_000);
        this.#reportMember('warn', node, `is reachable again after ${seconds} s`);
      } else if ((node.descriptor?.bootCounter ?? 0) > (before?.descriptor?.bootCounter ?? Number.POSITIVE_INFINITY)) {
        this.#reportMember('warn', node, 'restarted');
      }
      this.#downReported.note(nodeId, false, nowMs);
      return;
    }
    const isChanged = this.#met.of(nodeId) !== null && this.#downReported.of(nodeId) === null;
    if (!isChanged || downSinceMs === null || nowMs - downSinceMs < DOWN_REPORTED_AFTER_MS) return;
    this.#downReported.note(nodeId, true, nowMs);
    this.#reportMember('warn', node, 'is unreachable');
  }

  #compare(node: SeenNode, before: SeenNode): void {
    const { clusterEvents } = this.#ports;
    const { name } = node.member;
    if (before.role === 'learner' && node.role !== 'learner') this.#reportMember('info', node, 'was promoted to voter');
    const [disk, diskBefore] = [node.descriptor?.disk, before.descriptor?.disk];
    if (disk !== undefined && diskBefore !== undefined && disk !== diskBefore) {
      // Not logged here, because the affected node logs the change.
      clusterEvents.record(null, 'disk', `the disk on ${name} ${diskStateTexts[disk]}`, null);
    }
    this.#compareBackup(name, node.descriptor?.backup ?? null, before.descriptor?.backup ?? null);
  }

  /** Records backup events without logging them, because the node that takes the backup does. */
  #compareBackup(name: string, backup: BackupStatus | null, before: BackupStatus | null): void {
    const { clusterEvents, clock } = this.#ports;
    if (backup === null || before === null) return;
    const { timeMs, problem } = backup;
    if (timeMs !== null && timeMs !== before.timeMs) {
      const isNew = before.runningMs !== null || clock.wallMs() - timeMs < NEW_BACKUP_MS;
      if (isNew) clusterEvents.record(null, 'backup', `${name} completed a backup`, null);
    }
    if (problem !== null && problem !== before.problem) {
      clusterEvents.record(null, 'backup', `a backup on ${name} failed: ${problem}`, null);
    }
  }

  #reportMember(level: 'info' | 'warn', { member }: SeenNode, what: string): void {
    const { name, address } = member;
    this.#ports.clusterEvents.record(level, 'member', `${name} ${what}`, address, { member: name, address });
  }

  #nameOf(nodeId: NodeId): string {
    return this.#seen.get(nodeId)?.member.name ?? `node ${nodeId}`;
  }
}
