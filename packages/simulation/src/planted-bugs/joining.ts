import type { ProfileOptions } from '../faults/profile.ts';
import type { PlantedBug } from './planted-bug.ts';

const resumes = 'a snapshot resumes where it broke';
const faultyStart: ProfileOptions = { faults: ['bootstrap'], nodes: 3, seconds: 1 };
const brokenTransfers: ProfileOptions = {
  faults: ['stream-reset', 'wipe', 'kill', 'membership'],
  thresholds: ['sessions.snapshotChunkBytes'],
  nodes: 3,
  seconds: 20,
};

/** How a node becomes a member and gets its state: bootstrap, join and snapshot transfer. */
export const joiningBugs: readonly PlantedBug[] = [
  {
    name: 'bootstrap agreement not persisted',
    source: 'a promise must be durable before it is sent',
    breaks: 'initial members forget their agreement in a crash, and the one that acted on it never has a quorum',
    patches: [
      {
        file: 'packages/node/src/bootstrap/bootstrap-cluster.ts',
        find: 'await directory.writeAgreement(next);',
        replace: '',
      },
    ],
    foundBy: ['liveness', 'one cluster is bootstrapped'],
    options: { ...faultyStart, nodes: 2 },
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
    foundBy: ['liveness', 'one cluster is bootstrapped'],
  },
  {
    name: 'initial member joins its own cluster',
    source: 'a join needs a quorum',
    breaks: 'the slower initial members ask to join a cluster that has no quorum without them',
    patches: [
      {
        file: 'packages/node/src/bootstrap/rules.ts',
        find: "if (agreement !== null && clusters.includes(agreement.clusterId)) return { kind: 'found', agreement };",
        replace: '',
      },
    ],
    foundBy: ['liveness'],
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
    name: 'repeated join skips the learner step',
    source: 'a retry must repeat every step that may be missing',
    breaks: 'if the leader fails between the two entries of a join, the node has an ID but never becomes a learner',
    patches: [
      {
        file: 'packages/node/src/membership/member-admission.ts',
        find: 'const { nodeId } = await commands.run(',
        replace: 'const { nodeId, created } = await commands.run(',
      },
      {
        file: 'packages/node/src/membership/member-admission.ts',
        find: 'await membership.addLearner(',
        replace: 'if (created) await membership.addLearner(',
      },
    ],
    foundBy: ['liveness'],
  },
  {
    name: 'rejoin under the old nonce',
    source: 'etcd#13509',
    breaks: 'a node that lost its log gets its former ID back, without the votes and entries that others count on',
    patches: [
      {
        file: 'packages/node/src/start/replacement.ts',
        find: 'nonce: begun.nonce,',
        replace: 'nonce: known.nonce,',
      },
    ],
    foundBy: ['one data directory per node ID'],
  },
  {
    name: 'snapshot resumes after the last chunk sent',
    source: 'sent is not received',
    breaks: 'the chunks that were in flight when a stream broke are never sent again',
    patches: [
      {
        file: 'packages/node/src/snapshots/snapshot-upload.ts',
        find: 'for (let next = from; ; next += 1) {',
        replace: 'for (let next = this.#received + this.#window.length; ; next += 1) {',
      },
    ],
    foundBy: [resumes],
  },
  {
    name: 'snapshot resumes at the last acknowledgement',
    source: 'acknowledgements lag behind what was received',
    breaks: 'the chunks since the last acknowledgement are stored twice',
    patches: [
      {
        file: 'packages/node/src/snapshots/snapshot-download.ts',
        find: 'chunks: this.#received,\n',
        replace: 'chunks: this.#received - (this.#received % CHUNKS_PER_ACKNOWLEDGEMENT),\n',
      },
    ],
    foundBy: [resumes],
    options: brokenTransfers,
  },
  {
    name: 'snapshot chunk dropped before its acknowledgement',
    source: 'a sender must retain what it may have to repeat',
    breaks: 'a broken transfer cannot be resumed, so a large snapshot never arrives over an unreliable connection',
    patches: [
      {
        file: 'packages/node/src/snapshots/snapshot-upload.ts',
        find: 'await stream.drained(QUEUED_BYTES_MAX, STALL_MS);',
        replace: 'await stream.drained(QUEUED_BYTES_MAX, STALL_MS);\n      this.#acknowledge(next + 1);',
      },
    ],
    foundBy: [resumes],
  },
];
