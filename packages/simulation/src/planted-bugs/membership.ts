import type { PlantedBug } from './planted-bug.ts';

/** Bugs in bootstrap, membership changes, drains and recovery. */
export const membershipBugs: readonly PlantedBug[] = [
  {
    name: 'learner counted in quorum',
    source: 'etcd learner design; tikv/pd#11236',
    breaks: 'the acknowledgements of learners commit entries that a majority of the voters lacks',
    patches: [
      {
        file: 'packages/raft/src/tracker.ts',
        find: 'return this.quorumOf((id) => this.progress.get(id)?.match);',
        replace: `const matches = [...this.progress.values()].map(({ match }) => match).sort((a, b) => b - a);
    return matches[Math.floor(this.config.voters.size / 2)] ?? 0;`,
      },
    ],
    foundBy: ['committed is durable on a majority'],
  },
  {
    name: 'two configuration changes at once',
    source: 'Raft thesis §4.1; jgroups-raft#38',
    breaks: 'a leader appends a change while an earlier one is not applied: majorities may no longer overlap',
    patches: [
      {
        file: 'packages/raft/src/leader.ts',
        find: 'const isRefused = isPending || isJoint !== leavesJoint;',
        replace: 'const isRefused = (isPending && isJoint) || isJoint !== leavesJoint;',
      },
    ],
    foundBy: ['one open configuration change'],
  },
  {
    name: 'two removals at once',
    source: 'Holdfast 0.2.0',
    breaks: 'each removal is checked before the other takes effect, and together they lose the quorum',
    patches: [
      { file: 'packages/replica/src/members/membership.ts', find: '!raft.hasPendingConfChange && ', replace: '' },
      {
        file: 'packages/replica/src/members/membership.ts',
        find: '        check?.();',
        replace: '        if (submittedAtMs < 0) check?.();',
      },
    ],
    options: { nodes: 4, seconds: 10, faults: ['removals'] },
    foundBy: ['removals keep a reachable quorum'],
  },
  {
    name: 'bootstrap without waiting for the others',
    source: 'Consul and Elasticsearch require all expected nodes to agree',
    breaks: 'a node acts on its own proposal, which the nodes that it names may never accept',
    patches: [
      {
        file: 'packages/node/src/bootstrap/rules.ts',
        find: "partners.every((position) => position === 'agrees')",
        replace: "partners.every((position) => position === 'agrees' || position === 'open')",
      },
    ],
    foundBy: ['one cluster is bootstrapped', 'liveness'],
  },
  {
    name: 'repeated join gets a second ID',
    source: 'a request whose response can be lost must be idempotent',
    breaks: 'a join that is retried after a lost response leaves a member behind that nobody runs',
    patches: [
      {
        file: 'packages/sessions/src/member-table.ts',
        find: 'if (member.peerId !== peerId || member.nonce !== nonce) continue;',
        replace: 'if (member.peerId !== peerId || member.nonce !== nonce || member.address === address) continue;',
      },
    ],
    foundBy: ['one node ID per data directory'],
  },
  {
    name: 'wiped node keeps its id',
    source: 'etcd#13509, dragonboat#256, curvine#1551',
    breaks: 'a node comes back without its disk under the id whose votes and entries others count on',
    patches: [
      {
        file: 'packages/sessions/src/member-table.ts',
        find: 'if (member.peerId !== peerId || member.nonce !== nonce) continue;',
        replace: 'if (member.peerId !== peerId) continue;',
      },
    ],
    foundBy: ['one data directory per node ID'],
  },
  {
    name: 'copy admitted beside its original',
    source: 'Holdfast 0.1.0',
    breaks: 'the higher boot counter of a copy locks the original out',
    patches: [
      {
        file: 'packages/replica/src/members/peer-trust.ts',
        find: "if (isConnectedElsewhere && !this.#ports.file.memory.isCurrent(nodeId, claim)) return 'DUPLICATE';",
        replace: '',
      },
    ],
    foundBy: ['a copy never displaces its original'],
  },
  {
    name: 'self-replacement undoes a removal',
    source: 'a removed node stays removed',
    breaks: 'a removed node whose log is damaged rejoins under a new ID',
    patches: [
      {
        file: 'packages/node/src/membership/member-admission.ts',
        find: '    this.#refuseRemoved(request);\n',
        replace: '',
      },
    ],
    options: { nodes: 5, seconds: 10, faults: ['removals', 'membership', 'wipe'], thresholds: [] },
    foundBy: ['a removed node stays removed'],
  },
  {
    name: 'drain counts a voter without disk space',
    source: 'docs/reference/nodes.md',
    breaks: 'after an approved stop, every write that adds data is refused',
    patches: [
      { file: 'packages/node/src/procedures/assessment.ts', find: 'if (!node.hasDiskSpace)', replace: 'if (false)' },
    ],
    options: { nodes: 3, seconds: 1, faults: ['maintenance'] },
    foundBy: ['a write succeeds after an approved stop'],
  },
  {
    name: 'each token learns the epoch for itself',
    source: 'a proxy that has reached a recovered cluster refuses its former members',
    breaks: 'a new token reads a logged-out session from the former members',
    patches: [
      {
        file: 'packages/proxy/src/upstreams.ts',
        find: 'nodes: this.#nodes,',
        replace: 'nodes: new NodeList(this.nodes, undefined),',
      },
    ],
    options: { workload: 'sessions', nodes: 1, seconds: 1, faults: ['lost-quorum'] },
    foundBy: ['former members are refused'],
  },
];
