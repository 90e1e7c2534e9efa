import type { PlantedBug } from './planted-bug.ts';
import { aimedAt, wrongReplies } from './settings.ts';

export const readBugs: readonly PlantedBug[] = [
  {
    name: 'ReadIndex without quorum',
    source: 'Raft thesis §6.4',
    breaks: 'a leader that was deposed answers reads from its old state',
    patches: [
      {
        file: 'packages/raft/src/read-index.ts',
        find: 'if (isAlone || isConfirmedByRequester',
        replace: 'if (isAlone || core.config.checkQuorum || isConfirmedByRequester',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'ReadIndex confirmed by whoever asks',
    source: 'Raft thesis §6.4',
    breaks: 'a leader that was deposed answers a follower that is cut off with it, although the two are no majority',
    patches: [
      {
        file: 'packages/raft/src/read-index.ts',
        find: 'core.tracker.quorumOf((id) => (id === core.id || id === from ? 1 : 0)) === 1;',
        replace: 'from !== core.id;',
      },
    ],
    // Delay check-quorum. Otherwise the old leader steps down at about the time when its successor is elected.
    setting: [
      {
        file: 'packages/raft/src/step.ts',
        find: 'if (core.electionElapsed >= core.config.electionTicks) {',
        replace: 'if (core.electionElapsed >= 4 * core.config.electionTicks) {',
      },
    ],
    options: { ...aimedAt(['partition'], 5), faultEveryMs: 2_000 },
    foundBy: wrongReplies,
  },
  {
    name: 'ReadIndex before the first commit of the term',
    source: 'etcd#7331, TiKV#6340, redisraft#22',
    breaks: 'a new leader answers by its own commit index, which may lie before what its predecessor acknowledged',
    patches: [
      {
        file: 'packages/raft/src/read-index.ts',
        find: '  if (!core.hasCommittedInTerm) {',
        replace: "  if (!core.hasCommittedInTerm && core.config.readPolicy === 'lease') {",
      },
    ],
    foundBy: wrongReplies,
    options: aimedAt(['deposal']),
  },
  {
    name: 'new reads join a retried ReadIndex round',
    source: 'Raft thesis §6.4: the read index must be taken after the read has arrived',
    breaks: 'a late response to the first attempt confirms reads that arrived after a newer write was acknowledged',
    patches: [
      {
        file: 'packages/replica/src/reads/read-rounds.ts',
        find: '    round.sentAtMs = nowMs;\n',
        replace: '    round.sentAtMs = nowMs;\n    round.reads.push(...this.#waiting.splice(0));\n',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'lease-like stale read',
    source: 'etcd#6005, tikv#964, nebula#2723',
    breaks: 'a leader answers at once while it has heard a majority since its last check, by its own clock',
    patches: [
      {
        file: 'packages/raft/src/read-index.ts',
        find: 'core.leadTransferee === NONE ? core.lease.use()',
        replace: "core.leadTransferee === NONE && core.tracker.isQuorumActive() ? String('held')",
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'a lease that outlives a restart',
    source: 'Raft thesis §6.4.1',
    breaks: 'a restarted follower votes although the leader still relies on its promise',
    patches: [
      { file: 'packages/raft/src/core.ts', find: '    this.promise.onStart(hardState.term > 0);\n', replace: '' },
    ],
    options: { ...aimedAt(['early-election']), leaseReads: true },
    foundBy: [...wrongReplies, 'exclusive lease'],
  },
  {
    name: 'a lease that outlives a transfer',
    source: 'etcd-io/raft#99, tikv#4688',
    breaks: 'a leader resumes its lease after an aborted transfer, whose target is then elected by a late request',
    patches: [{ file: 'packages/raft/src/leader.ts', find: '  core.lease.revoke();\n', replace: '' }],
    foundBy: [...wrongReplies, 'exclusive lease'],
  },
  {
    name: 'a lease that followers do not promise',
    source: 'Raft thesis §6.4.1',
    breaks: 'followers that lose their connection to the leader elect another while its lease lasts',
    patches: [{ file: 'packages/raft/src/follower.ts', find: '  core.promise.onHeartbeat(index);\n', replace: '' }],
    options: { ...aimedAt(['early-election']), leaseReads: true },
    foundBy: [...wrongReplies, 'exclusive lease'],
  },
  {
    name: 'read joins a round that was already sent',
    source: 'tikv#7995',
    breaks: 'a batch of reads is given the index of its first one',
    patches: [
      {
        file: 'packages/replica/src/reads/read-rounds.ts',
        find: '    this.#waiting.push(read);',
        replace:
          '    const last = [...this.#rounds.values()].at(-1);\n' +
          '    if (last !== undefined && last.confirmed === undefined) last.reads.push(read);\n' +
          '    else this.#waiting.push(read);',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'read served before its index is applied',
    source: 'etcd#3879: reads during the replay of a start',
    breaks: 'a node that lags, or replays its log, answers from the state that it has',
    patches: [
      {
        file: 'packages/replica/src/reads/read-rounds.ts',
        find: 'if (confirmed === undefined || confirmed.index > appliedIndex) continue;',
        replace: 'if (confirmed === undefined || appliedIndex < 0) continue;',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'read retried under the same id',
    source: 'etcd#20418',
    breaks: 'an answer to an earlier attempt that comes late, or twice, confirms the reads of a later one',
    patches: [
      {
        file: 'packages/replica/src/reads/read-rounds.ts',
        find: '    this.#context += 1;',
        replace: '    if (this.#rounds.size > 0) this.#context += 1;',
      },
    ],
    options: { ...aimedAt(['delay', 'reordering', 'duplication']), thresholds: ['replica.readRetryMs'] },
    foundBy: wrongReplies,
  },
];
