import type { Clock } from '@holdfast/base';
import { type CheckReport, corrupt, isRequestError, RequestError } from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import type { AppliedWaiters, SystemCommands } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import type { PeerQueries } from '../rpc/peer-query.ts';

const TIMEOUT_MS = 5_000;
/**
 * How long to wait for the scan for damaged Redis collections. A slower scan keeps running, for the next check to
 * report.
 */
const AUDIT_WAIT_MS = 2_000;

export interface ConsistencyCheckPorts {
  readonly selfNodeId: NodeId;
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly waiters: AppliedWaiters;
  readonly queries: PeerQueries;
  /** Nodes that hold state: voters and learners. */
  readonly members: () => readonly { readonly nodeId: NodeId; readonly name: string }[];
}

/**
 * Compares the replicas. This node commits a `mark` entry. On applying it, every node records a hash of each shard of
 * its state, and this node collects those hashes.
 */
export class ConsistencyCheck {
  readonly #ports: ConsistencyCheckPorts;

  constructor(ports: ConsistencyCheckPorts) {
    this.#ports = ports;
  }

  /** @throws {RequestError} when no mark could be committed; CORRUPT when a node has a damaged collection */
  async run(): Promise<CheckReport> {
    const { commands, members } = this.#ports;
    const { index } = await commands.run({ type: 'mark' }, { timeoutMs: TIMEOUT_MS });
    const nodes = await Promise.all(
      members().map(async ({ nodeId, name }) => ({ name, shardHashes: await this.#hashesOf(nodeId, index) })),
    );
    const hashes = nodes.flatMap(({ shardHashes }) => (shardHashes === null ? [] : [shardHashes.join(' ')]));
    return { appliedIndex: index, equal: new Set(hashes).size === 1, nodes };
  }

  /**
   * This node's shard hashes at the `mark` entry at `index`.
   * @throws {RequestError} TIMEOUT; NOT_READY if it has no hashes for that entry; CORRUPT for a damaged collection
   */
  async ownHashesAt(index: LogIndex): Promise<readonly string[]> {
    const { waiters, machine } = this.#ports;
    await waiters.wait(index, TIMEOUT_MS);
    const hashes = machine().markAt(index);
    // There are no hashes if this node skipped the `mark` entry by installing a snapshot, or if the entry is too old.
    if (hashes === undefined)
      throw new RequestError({ code: 'NOT_READY', problem: `no state hashes are available for log index ${index}` });
    await this.#auditCollections();
    return hashes;
  }

  async #auditCollections(): Promise<void> {
    const { clock, machine, selfNodeId } = this.#ports;
    const { treeCheck } = machine();
    await new Promise<void>((resolve, reject) => {
      const timer = clock.after(AUDIT_WAIT_MS, resolve);
      treeCheck
        .run()
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
    if (treeCheck.problem === undefined) return;
    throw corrupt(
      `on node ${selfNodeId}, ${treeCheck.problem}`,
      'replace that node if no other is affected; otherwise repair the key as described, or restore a backup',
    );
  }

  async #hashesOf(nodeId: NodeId, index: LogIndex): Promise<readonly string[] | null> {
    const { selfNodeId, queries } = this.#ports;
    try {
      if (nodeId === selfNodeId) return await this.ownHashesAt(index);
      const { shardHashes } = await queries.query(nodeId, { kind: 'hashes-at', index });
      return shardHashes;
    } catch (error) {
      if (isRequestError(error) && error.code === 'CORRUPT') throw error;
      // A node that is down or behind has no hashes to compare; the report shows it.
      return null;
    }
  }
}
