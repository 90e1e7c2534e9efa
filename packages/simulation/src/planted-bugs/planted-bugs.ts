import { blockingPopBugs } from './blocking-pops.ts';
import { blockBugs } from './blocks.ts';
import { bulkBugs } from './bulk.ts';
import { cachingBugs } from './caching.ts';
import { collectionBugs } from './collections.ts';
import { edgeBugs } from './edges.ts';
import { electionBugs } from './elections.ts';
import { joiningBugs } from './joining.ts';
import { lateWriteBugs } from './late-writes.ts';
import { membershipBugs } from './membership.ts';
import { memoryBugs } from './memory.ts';
import { overloadBugs } from './overload.ts';
import type { PlantedBug } from './planted-bug.ts';
import { proxyBugs } from './proxies.ts';
import { quotaBugs } from './quotas.ts';
import { readBugs } from './reads.ts';
import { recoveryBugs } from './recovery.ts';
import { redisBugs } from './redis.ts';
import { replicationBugs } from './replication.ts';
import { requestBugs } from './requests.ts';
import { restoreBugs } from './restores.ts';
import { sessionBugs } from './sessions.ts';
import { slowNodeBugs } from './slow-nodes.ts';
import { storageBugs } from './storage.ts';
import { streamBugs } from './streams.ts';
import { timeBugs } from './time.ts';
import { unaimedBugs } from './unaimed.ts';

export const plantedBugs: readonly PlantedBug[] = [
  ...electionBugs,
  ...replicationBugs,
  ...readBugs,
  ...membershipBugs,
  ...joiningBugs,
  ...recoveryBugs,
  ...storageBugs,
  ...sessionBugs,
  ...memoryBugs,
  ...blockBugs,
  ...restoreBugs,
  ...bulkBugs,
  ...redisBugs,
  ...cachingBugs,
  ...requestBugs,
  ...overloadBugs,
  ...lateWriteBugs,
  ...proxyBugs,
  ...slowNodeBugs,
  ...collectionBugs,
  ...blockingPopBugs,
  ...streamBugs,
  ...quotaBugs,
  ...edgeBugs,
  ...timeBugs,
  ...unaimedBugs,
];
