/** A fake single-node cluster for backup tests. */
import {
  type BackupStatus,
  type Command,
  encodeBatch,
  encodeCommandBody,
  MACHINE_VERSION_MAX,
  type NodeStatus,
  operationCodes,
  RequestError,
  type RequestOf,
} from '@holdfast/protocol';
import {
  type ClusterSettings,
  type LogEntry,
  logRangeChunks,
  SessionMachine,
  type SessionMachineOptions,
  settingsOf,
} from '@holdfast/sessions';
import { checksum, openEngine } from '@holdfast/storage';
import type { BackupClient } from '../src/ports.ts';

export class FakeCluster {
  readonly machine: SessionMachine;
  readonly entries: LogEntry[] = [];
  /** The requests received, except for chunk reads. */
  readonly requests: string[] = [];
  clusterId = 'c';
  isSealed = false;
  /** The size of the sessions that `store` writes. */
  dataBytes = 1;
  /** Reads get no response from this chunk on. */
  failsAtChunk = Number.POSITIVE_INFINITY;
  failsToHold = false;
  /** The log that the next incremental backup needs has been compacted. */
  hasGap = false;
  /** The node's backup state, as reported by `status`. */
  backup: BackupStatus | null = null;
  /** Overrides the correct value in responses. */
  shardsDigest: number | undefined;
  /** Added to the revision of each backup part, as recoveries do. */
  revisionOffset = 0;
  salvageRevision = 0;
  /** The chains whose log hold was released. */
  readonly released: string[] = [];
  #begun = 0;
  #chunks: Uint8Array[] = [];

  private constructor(machine: SessionMachine) {
    this.machine = machine;
  }

  static async start(options: Partial<SessionMachineOptions> = {}): Promise<FakeCluster> {
    const engine = await openEngine({ backend: 'memory', directory: '' });
    return new FakeCluster(await SessionMachine.open(engine, { hashBytes: checksum, ...options }));
  }

  static async startAt(version: number): Promise<FakeCluster> {
    const cluster = await FakeCluster.start();
    const member = { name: 'n1', address: 'a' };
    cluster.apply(1, { type: 'allocate-member', peerId: 'p', nonce: 'n', ...member });
    cluster.apply(1, { type: 'update-member', nodeId: 1, ...member, machineVersion: MACHINE_VERSION_MAX });
    cluster.apply(1, { type: 'set-version', version });
    return cluster;
  }

  get settings(): ClusterSettings {
    return settingsOf(this.machine);
  }

  /** Responds to a request of a restore. @param revisionJump is added to the cluster's revision, as recoveries do */
  async serveRestore(request: { readonly type: string }, nowMs: number, revisionJump = 0): Promise<unknown> {
    const { restores, revision, info, policies, quotas } = this.machine;
    if (request.type === 'status')
      return { clusterId: this.clusterId, nodes: [{ ...leader, sessions: info.sessions }] };
    if (request.type === 'time') return { logTimeMs: nowMs, wallOffsetMs: 0 };
    if (request.type === 'watch') return { next: { revision: revision + 1 + revisionJump, order: 0 } };
    if (request.type === 'stats') return { totalSessions: info.sessions };
    if (request.type === 'list') return this.machine.list(request as RequestOf<'list'>);
    if (request.type === 'list-policies') return { items: policies.list(nowMs) };
    if (request.type === 'list-quotas') return { items: quotas.list() };
    if (request.type === 'restore-status') {
      const { restoreId, backup, withSalvage, backupTimeMs } = request as RequestOf<'restore-status'>;
      return restores.outcome(restoreId, backup, withSalvage, backupTimeMs);
    }
    const [reply] = this.apply(nowMs, request as Command);
    await restores.finish(() => false);
    if (reply?.ok === false) throw new RequestError(reply.failure);
    return reply?.answer;
  }

  get client(): BackupClient {
    return {
      execute: (request: { readonly type: string }) => this.#respond(request),
      close: () => Promise.resolve(),
    } as unknown as BackupClient;
  }

  store(timeMs: number, ...ids: string[]): void {
    this.apply(timeMs, ...ids.map((id) => storeOf(id, new Uint8Array(this.dataBytes).fill(this.machine.revision))));
  }

  apply(timeMs: number, ...requests: Command[]) {
    const commands = requests.map((request) => {
      return { identity: undefined, operationCode: operationCodes[request.type], body: encodeCommandBody(request) };
    });
    const index = this.machine.appliedIndex + 1;
    const header = { originNode: 1, originIncarnation: 1, batchNumber: index, timeMs };
    const entry = { index, term: 1, payload: encodeBatch(header, commands) };
    const { replies } = this.machine.apply(entry);
    this.entries.push(entry);
    return replies;
  }

  async #respond(request: {
    readonly type: string;
    readonly since?: { index: number } | null;
    readonly number?: number;
    readonly chainId?: string;
  }) {
    const { machine } = this;
    if (request.type === 'backup-read') {
      const { number = 0 } = request;
      if (number >= this.failsAtChunk) throw new RequestError({ code: 'TIMEOUT', timeoutMs: 1 });
      return { chunk: this.#chunks[number] ?? null };
    }
    if (request.type === 'status') return { clusterId: this.clusterId, nodes: [{ ...leader, backup: this.backup }] };
    this.requests.push(request.type);
    if (request.type === 'watch') return { next: { revision: machine.revision, order: 0 } };
    if (request.type === 'backup-release') this.released.push(request.chainId ?? '');
    if (request.type === 'backup-hold' && this.failsToHold) {
      throw new RequestError({ code: 'NO_SPACE', problem: 'no room' });
    }
    if (request.type === 'restore-status') return { salvageRevision: this.salvageRevision };
    if (request.type !== 'backup-begin') return {};
    const { since = null } = request;
    if (since !== null && this.hasGap) throw new RequestError({ code: 'BACKUP_GAP', problem: 'the log is gone' });
    const { version: machineVersion, ...info } = machine.info;
    info.revision += this.revisionOffset;
    this.#chunks = [];
    for await (const chunk of since === null ? await this.#state() : this.#logSince(since.index)) {
      this.#chunks.push(chunk);
    }
    const { clusterId, isSealed, shardsDigest = info.shardsDigest } = this;
    const position = { index: machine.appliedIndex, term: machine.appliedTerm };
    this.#begun += 1;
    return { backupId: `b${this.#begun}`, clusterId, ...position, machineVersion, ...info, shardsDigest, isSealed };
  }

  async #state(): Promise<AsyncIterable<Uint8Array>> {
    return (await this.machine.snapshotChunks({ withoutMembers: true })).chunks;
  }

  #logSince(after: number): AsyncIterable<Uint8Array> {
    const entries = this.entries.filter(({ index }) => index > after);
    async function* slices() {
      yield entries;
    }
    return logRangeChunks(slices(), this.machine.version, checksum);
  }
}

/** The only node. */
export const leader: NodeStatus = {
  name: 'n1',
  peerId: 'p1',
  address: '127.0.0.1:7400',
  role: 'leader',
  state: 'up',
  appliedIndex: 1,
  lag: 0,
  sessions: 0,
  version: '0.1.0',
  disk: 'ok',
  backup: null,
};

export function storeOf(id: string, data: Uint8Array): RequestOf<'store'> {
  const nothing = { ttlMs: null, lifetimeMs: null, user: null, tags: [], userLimit: null, ifRevision: null };
  return { type: 'store', id, data, ...nothing, ifAbsent: false, keepTtl: false };
}
