import type { SourcePatch } from '../patching/source-patch.ts';
import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const leases = 'packages/raft/src/follower-leases.ts';
const core = 'packages/raft/src/core.ts';
const reads = 'packages/replica/src/reads/lease-reads.ts';
const views = 'packages/replica/src/reads/view-reads.ts';
const foundBy = ['exclusive lease', 'a lease read is current', 'sessions expire on time', ...wrongReplies];

function without(name: string, source: string, ...patches: SourcePatch[]): PlantedBug {
  return { name: `lease: ${name}`, source, breaks: 'a node serves a stale read', patches, foundBy, needsLeases: true };
}

/** Each safety rule of follower leases, removed. The numbers are those in `follower-leases.ts`. */
export const leaseBugs: readonly PlantedBug[] = [
  without(
    'granted to a follower that lags',
    'rule 1',
    { file: leases, find: '    if (match < request.lastIndex) return;\n', replace: '' },
    { file: leases, find: '    if (match < core.log.committed) return;\n', replace: '' },
  ),
  without('commit without the holder', 'rule 2', {
    file: 'packages/raft/src/replication.ts',
    find: ', core.grantedLeases.commitLimit(core)',
    replace: '',
  }),
  without('ended when the holder is unreachable', 'rule 2', {
    file: 'packages/raft/src/leader.ts',
    find: "    case 'MsgUnreachable':\n",
    replace: "    case 'MsgUnreachable':\n      core.grantedLeases.clear();\n",
  }),
  without('kept in a new term', 'rule 3a', { file: core, find: '    this.heldLease.drop();\n', replace: '' }),
  without('forgotten at a step-down', 'rule 3b', {
    file: 'packages/raft/src/raw-node.ts',
    find: '    becomeFollower(this.#core, this.term, NONE);\n',
    replace: '    becomeFollower(this.#core, this.term, NONE);\n    this.#core.grantedLeases.clear();\n',
  }),
  without('ignored in a transfer', 'rule 3b', {
    file: core,
    find: '|| this.grantedLeases.refusalMs(candidate) > 0',
    replace: '|| (!isTransfer && this.grantedLeases.refusalMs(candidate) > 0)',
  }),
  without('no wait after a start', 'rule 3b', {
    file: core,
    find: 'if (hardState.term > 0) this.grantedLeases',
    replace: 'if (false) this.grantedLeases',
  }),
  without('no wait after a start without the flag', 'rule 3b', {
    file: core,
    find: 'if (hardState.term > 0) this.grantedLeases',
    replace: "if (config.readPolicy === 'lease') this.grantedLeases",
  }),
  without('granted among five voters', 'rule 3', { file: leases, find: '=== VOTERS', replace: '>= VOTERS' }),
  without('kept through a membership change', 'rule 4', {
    file: 'packages/raft/src/follower.ts',
    find: 'core.heldLease.drop();',
    replace: ';',
  }),
  without('granted during a membership change', 'rule 4', {
    file: leases,
    find: '    if (core.pendingConfIndex > core.log.applied) return;\n',
    replace: '',
  }),
  without('counted from the grant', 'rule 5', {
    file: leases,
    find: 'series.sinceMs + sentAfterMs +',
    replace: '(config.leaseTiming as Timing).leaderNowMs() +',
  }),
  without('no margin for drift', 'rule 5', { file: leases, find: 'LEASE_SHARE * (config', replace: '(config' }),
  without('a grant from before a restart', 'rule 5', {
    file: leases,
    find: 'series?.id !== context',
    replace: 'series === null',
  }),
  without('read of a pending key', 'unapplied entries', { file: reads, find: ' || isPending)', replace: ')' }),
  without('command that reads a pending key', 'unapplied entries', {
    file: views,
    find: 'leases.isCurrent(id, leaseTerm)',
    replace: 'true',
  }),
  without('read behind an entry with unknown keys', 'unapplied entries', {
    file: reads,
    find: "sequencer.pending.update(applied) ? 'pending' : 'unknown'",
    replace: "sequencer.pending.update(applied) ? 'pending' : 'pending'",
  }),
  without('read of no key', 'unapplied entries', {
    file: views,
    find: '    if (tentative.ids.length === 0) return false;\n',
    replace: '',
  }),
  {
    ...without('read of a session that is about to expire', 'log time', {
      file: 'packages/replica/src/reads/clock-lag.ts',
      find: 'nowMs + CLOCK_LAG_MAX_MS',
      replace: 'nowMs',
    }),
    needsLeases: false,
    options: { leaseReads: true, nodes: 3, workload: 'mix', faults: ['delay'], seconds: 4 },
  },
  without('expiry by the last applied entry', 'log time', {
    file: reads,
    find: 'serve(read, nowMs);',
    replace: 'serve(read, 0);',
  }),
];
