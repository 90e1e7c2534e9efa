/** Connects the bootstrap of a multi-node cluster to this node's directory, network and clock. */

import { invalid } from '@holdfast/protocol';
import { builtInVersions } from '@holdfast/sessions';
import type { Agreement, DataDirectory, NodeRecord } from '@holdfast/storage';
import { defaults } from '../config.ts';
import type { JoinReply } from '../membership/join-protocol.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import type { StartContext } from '../start/context.ts';
import { startBootstrapServer } from './bootstrap-server.ts';
import { checkExpect } from './config-checks.ts';
import { findCluster } from './find-cluster.ts';
import { type Candidate, isSame } from './rules.ts';

/** The timeout of one attempt to join. Between attempts, the node logs why it is waiting, such as a missing quorum. */
const JOIN_ATTEMPT_MS = 10_000;

/** The fields of a node record that describe the cluster and the node's membership. */
export type ClusterMembership = Pick<
  NodeRecord,
  'clusterId' | 'epoch' | 'nodeId' | 'shards' | 'members' | 'configurationIndex' | 'founders'
>;

/**
 * Waits until this node belongs to the single cluster that identically configured nodes form.
 * @param keep persists the membership, before other nodes can see it
 * @throws {RequestError} VALIDATION for an invalid `expect`; any error of `findCluster`
 */
export async function bootstrapCluster(
  { platform, config, directory, host, listener, rootSecrets }: StartContext,
  expect: number,
  own: Pick<Candidate, 'name' | 'nonce' | 'address'>,
  join: (addresses: readonly string[], timeoutMs: number) => Promise<JoinReply>,
  keep: (membership: ClusterMembership) => Promise<NodeRecord>,
): Promise<NodeRecord> {
  const { clock, resolveAddress, randomBytes, instruments } = platform;
  const { join: names, log, signal, shards = defaults.shards } = config;
  const token = () => rootSecrets()[0];
  checkExpect(expect, names);
  const { peerId } = host;
  const kept = await directory.readAgreement();
  // Ignore a stored agreement to form a cluster unless it lists this node's current peer ID and nonce (its data
  // directory's ID). If either has changed, this is a different node, on which the others do not rely.
  const agreement = kept?.founders.some((initialMember) => isSame(initialMember, { ...own, peerId })) ? kept : null;
  const machineVersion = (instruments?.storage?.versions ?? builtInVersions).max;
  const self = { ...own, peerId, machineVersion, agreement };
  let state: Candidate | { readonly clusterId: string } = self;
  startBootstrapServer({ host, clock, token, state: () => state });
  const found = await findCluster({
    host,
    clock,
    token,
    resolveAddress,
    address: own.address,
    lastPeerIds: new Map(),
    names: [...new Set(names)],
    expect,
    self,
    saveAgreement: async (next) => {
      await directory.writeAgreement(next);
      state = { ...self, agreement: next };
    },
    propose: () => ({ clusterId: Buffer.from(randomBytes(8)).toString('hex'), shards }),
    join: (endpoints) => join(endpoints, JOIN_ATTEMPT_MS),
    log,
    onWaiting: (waiting) => listener.explain(waiting),
    signal,
  });
  const record = await keep('founders' in found ? membershipIn(found, self) : found);
  state = { clusterId: qualifiedClusterId(record) };
  await directory.writeAgreement(null);
  return record;
}

function membershipIn({ clusterId, shards, founders: initialMembers }: Agreement, self: Candidate): ClusterMembership {
  const nodeId = initialMembers.find((initialMember) => isSame(initialMember, self))?.nodeId;
  if (nodeId === undefined) throw new Error('this node is not a member of its own bootstrap agreement');
  const members = initialMembers.map(({ nodeId, peerId, address, name }) => ({ nodeId, peerId, address, name }));
  return { clusterId, nodeId, shards, members, configurationIndex: 1, founders: initialMembers };
}

/**
 * Refuses a single-node bootstrap if this node has agreed to bootstrap with others. They may rely on that agreement, so
 * the result could be two clusters.
 */
export async function refuseLoneBootstrap(directory: DataDirectory): Promise<void> {
  const agreement = await directory.readAgreement();
  if (agreement === null) return;
  const whom = agreement.founders.map(({ name, address }) => `${name} (${address})`).join(', ');
  throw invalid(
    `${directory.path} belongs to an unfinished cluster bootstrap with ${whom}`,
    'restart with the same --join and --expect, or use an empty data directory',
  );
}
