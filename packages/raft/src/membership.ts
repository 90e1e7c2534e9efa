/** Configuration changes take effect when applied, as in etcd. In the Raft thesis (§4.1), they do so when appended. */
import { ConfChangeProblem, ConfChanger } from './conf-changer.ts';
import type { Core } from './core.ts';
import { broadcastAppend, maybeCommit, maybeSendAppend } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { type ConfChange, type ConfState, NONE } from './types.ts';

/** A change that was valid when proposed may be invalid for the current configuration. Every node then ignores it. */
export function applyConfChange(core: Core, change: ConfChange): ConfState {
  // A snapshot that is being installed is newer than any entry still being applied. Its configuration already includes
  // this change.
  if (core.log.unstable.snapshot !== undefined) return core.tracker.confState();
  try {
    const { config, progress } = new ConfChanger(core.tracker, core.log.lastIndex()).change(change);
    core.tracker.use(config, progress);
  } catch (error) {
    if (!(error instanceof ConfChangeProblem)) throw error;
    return core.tracker.confState();
  }
  afterChange(core);
  return core.tracker.confState();
}

function afterChange(core: Core): void {
  // A candidate that is no longer a voter abandons its campaign.
  const isCandidate = core.state === 'StateCandidate' || core.state === 'StatePreCandidate';
  if (isCandidate && !core.isPromotable) becomeFollower(core, core.term, NONE);
  if (core.state !== 'StateLeader') return;
  core.lease.expire();
  core.grantedLeases.clear();
  core.slowFollowers.reset();
  const own = core.tracker.progress.get(core.id);
  if (own === undefined || own.isLearner) {
    if (core.config.stepDownOnRemoval) becomeFollower(core, core.term, NONE);
    return;
  }
  if (maybeCommit(core)) {
    // With fewer voters, more entries may have reached a quorum. Send the new commit index.
    broadcastAppend(core);
  } else {
    // Probe new members now, instead of at the next heartbeat.
    for (const id of core.tracker.progress.keys()) if (id !== core.id) maybeSendAppend(core, id, false);
  }
  if (core.leadTransferee !== NONE && !core.tracker.isVoter(core.leadTransferee)) core.leadTransferee = NONE;
}
