/** Who a node is, and which cluster is its own. */

import { RequestError } from '@holdfast/protocol';
import type { CopyGuard } from '@holdfast/replica';
import { checkBackend, type DataDirectory, type NodeRecord } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { foundTogether, refuseToFoundAlone } from '../bootstrap/found-together.ts';
import { defaults, type NodeConfig } from '../config.ts';
import { requestJoin } from '../membership/join-client.ts';
import { whoIsAt } from '../membership/who-is-there.ts';
import type { Platform } from '../platform.ts';
import { compareEpoch, qualifiedClusterId, superseded } from '../recovery/epoch.ts';
import { refuseRivalRecovery } from '../recovery/rivals.ts';
import { backendName } from './start-checks.ts';

const JOIN_TIMEOUT_MS = 30_000;
const FOUNDER_ID = 1;

/** Who this node is: as kept, or newly founded, or as the cluster it joins tells. Kept durably before Raft starts. */
export async function identify(
  platform: Platform,
  config: NodeConfig,
  known: NodeRecord | undefined,
  host: Host,
  address: string,
  directory: DataDirectory,
  copyGuard: CopyGuard,
  onWaiting: (waiting: string) => void,
): Promise<NodeRecord> {
  const { clock, placesOf, randomBytes } = platform;
  const randomHex = (count: number) => Buffer.from(randomBytes(count)).toString('hex');
  const advertise = config.advertise ?? known?.advertise ?? null;
  // The port that was given, so that a node started on port 0 keeps it.
  const listen = host.address ?? defaults.listen;
  if (known !== undefined) {
    await refuseRivalRecovery(clock, known, config.join, host, directory);
    // With `expect`, all nodes are named at every start: that one of them is a stranger must not keep the others down.
    if (config.expect === undefined) await refuseOtherCluster(platform, config, known, host);
    const record = {
      ...known,
      listen,
      advertise,
      name: config.name ?? known.name,
      bootCounter: known.bootCounter + 1,
      checkedBoot: known.bootCounter + 1,
      hasToken: known.hasToken === true || config.token !== undefined,
    };
    await directory.writeNode(record);
    return record;
  }
  // Before anything is promised to anybody: a module that cannot be loaded must not become a member.
  const backend = backendName(config.backend ?? defaults.backend);
  await checkBackend(backend);
  const name = config.name ?? `node-${host.peerId.slice(-8)}`;
  const nonce = await directory.nonce(() => randomHex(16));
  const own = { name, nonce, listen, advertise, backend };
  const start = { ...own, bootCounter: 1, checkedBoot: 1, hasLog: false, hasToken: config.token !== undefined };
  const join = (addresses: readonly string[], timeoutMs: number) =>
    requestJoin(host, {
      addresses,
      placesOf,
      copyGuard,
      name,
      advertise: address,
      nonce,
      token: config.token,
      nextToken: config.nextToken,
      clock,
      randomBytes,
      signal: config.signal,
      timeoutMs,
    });
  if (config.expect !== undefined) {
    const { expect } = config;
    return foundTogether(
      platform,
      { ...config, expect, onWaiting },
      host,
      { name, nonce, address },
      directory,
      join,
      async (place) => {
        const record = { ...start, ...place };
        await directory.writeNode(record);
        return record;
      },
    );
  }
  if (config.join.length === 0) {
    await refuseToFoundAlone(directory);
    const clusterId = randomHex(8);
    const shards = config.shards ?? defaults.shards;
    const record = { ...start, clusterId, nodeId: FOUNDER_ID, shards, members: [], configurationIndex: 0 };
    await directory.writeNode(record);
    return record;
  }
  const { clusterId, epoch, nodeId, shards, members, configurationIndex } = await join(config.join, JOIN_TIMEOUT_MS);
  const record = { ...start, clusterId, epoch, nodeId, shards, members, configurationIndex };
  await directory.writeNode(record);
  return record;
}

/**
 * A member that is told to join the cluster it belongs to has nothing to do; another cluster is a mistake to be told.
 * Whoever does not answer now decides nothing: a restart must not depend on its peers. They are looked for later.
 */
async function refuseOtherCluster(
  { clock, placesOf }: Platform,
  { join }: NodeConfig,
  known: NodeRecord,
  host: Host,
): Promise<void> {
  const clusterId = qualifiedClusterId(known);
  const ports = { host, clock, clusterId };
  const places = (await Promise.all(join.map(placesOf))).flat();
  const answers = places.map(async (address) => ({ address, answerer: await whoIsAt(address, ports) }));
  for (const { address, answerer } of await Promise.all(answers)) {
    if (answerer === undefined) continue;
    const relation = compareEpoch(answerer.clusterId, known);
    if (relation === 'newer') throw superseded(address);
    if (relation !== 'unrelated') continue;
    throw new RequestError({ code: 'WRONG_CLUSTER', expected: clusterId, actual: answerer.clusterId });
  }
}
