import { leaseBugs } from './leases.ts';
import { membershipBugs } from './membership.ts';
import type { PlantedBug } from './planted-bug.ts';
import { policyBugs } from './policies.ts';
import { raftBugs } from './raft.ts';
import { redisBugs } from './redis.ts';
import { requestBugs } from './requests.ts';
import { sessionBugs } from './sessions.ts';
import { storageBugs } from './storage.ts';

/** One bug for each invariant, and the rules of policies and leases. More would measure little, because the seeds get tuned on them. */
export const plantedBugs: readonly PlantedBug[] = [
  ...raftBugs,
  ...membershipBugs,
  ...storageBugs,
  ...sessionBugs,
  ...requestBugs,
  ...redisBugs,
  ...policyBugs,
  ...leaseBugs,
];
