import { noPositionChecks } from './edges.ts';
import type { PlantedBug } from './planted-bug.ts';
import { aimedAt, only, shortTtls, wrongReplies } from './settings.ts';

const foundBy = wrongReplies;
const sequencer = 'packages/replica/src/writes/sequencer.ts';
const pendingWrites = 'packages/replica/src/writes/pending-writes.ts';
const effectsCommand = 'packages/sessions/src/commands/effects-command.ts';
const missesIncrements = {
  file: 'packages/protocol/src/operations/changed-ids.ts',
  find: "  if (definition.kind === 'system write')",
  replace: "  if (command.type === 'increment') return [];\n  if (definition.kind === 'system write')",
};
const noRevisionCheck = {
  file: effectsCommand,
  find: 'revision !== null && revision !== state.revision',
  replace: 'revision === Number.MAX_SAFE_INTEGER',
};

export const redisBugs: readonly PlantedBug[] = [
  {
    name: 'Redis read overtakes a write',
    source: "Redis pipelining: a connection's commands take effect in the order sent",
    breaks: 'a pipelined read does not wait for the writes to other keys before it',
    patches: [
      {
        file: 'packages/redis/src/execution/pipeline.ts',
        find: '    this.#queue.push(unit);',
        replace: `    const keys = this.#queue.flatMap(({ calls }) => calls.map(({ key }) => key));
    if (unit.calls.every(({ isGet, key }) => isGet && !keys.includes(key) && !keys.includes(''))) {
      return this.#dispatcher.submit({ ...unit, units: [unit], done: ([outcome]) => unit.settle(outcome) });
    }
    this.#queue.push(unit);`,
      },
    ],
    foundBy,
  },
  {
    name: 'Redis read torn by an expiry',
    source: 'Adya, G-single: all reads of a transaction see one state',
    breaks: 'a read that waits for log time keeps the first key from before the wait',
    patches: [
      {
        file: 'packages/replica/src/reads/view-reads.ts',
        find: '    let response = {};',
        replace: `    let response = {};
    const fresh = view.read.bind(view);
    view.read = (id) => {
      query.first ??= { id, found: fresh(id, true) };
      return query.first.id === id && query.first.found ? query.first.found : fresh(id, true);
    };`,
      },
    ],
    options: { ...aimedAt(['slow-disk'], 1), workload: 'strings' },
    setting: [...shortTtls, only(`commands: named(/^(psetex|exists) /), keys: 3`)],
    foundBy,
  },
  {
    name: 'Redis command executed twice',
    source: 'Raft thesis §6.3: duplicates are detected by request identity',
    breaks: 'effects are logged without the identity of their request, so a resent request is executed again',
    patches: [
      {
        file: 'packages/replica/src/writes/execution-round.ts',
        find: 'replaced.push({ identity,',
        replace: 'replaced.push({ identity: undefined,',
      },
    ],
    foundBy,
  },
  {
    name: 'Redis effects of a stale leader',
    source: 'effects are valid only on the state that they were computed from',
    breaks: 'a deposed leader executes the requests that it holds, and forwards their effects to its successor',
    patches: [
      {
        file: sequencer,
        find: '      this.#requests.clear();',
        replace:
          '      if (raft.lead === 0 || !isReady()) return;\n      void this.#runRound();\n      this.#requests.clear();',
      },
      {
        file: 'packages/replica/src/driver/driver.ts',
        find: 'this.#stopped || !raft.isLeader',
        replace: 'this.#stopped',
      },
      noRevisionCheck,
      ...noPositionChecks,
    ],
    options: { workload: 'strings', faults: ['isolation', 'pause', 'transfer'] },
    foundBy,
  },
  {
    name: 'Redis effects on top of a skipped duplicate',
    source: 'effects are valid only on the state that they were computed from',
    breaks: 'the leader executes a resent request again, and later effects include what the state machine then skips',
    setting: [
      {
        file: 'packages/replica/src/writes/execution-round.ts',
        find: ' && this.#machine.replyTo(identity) === undefined',
        replace: '',
      },
    ],
    patches: [noRevisionCheck],
    options: { workload: 'strings', faults: ['duplication', 'delay', 'transfer'] },
    foundBy,
  },
  {
    name: 'a key missing from the pending set',
    source: 'a request may run ahead of the log only if no unapplied entry changes what it reads',
    breaks: 'the leader overlooks the keys of native increments, and the replicas must refuse its effects',
    patches: [missesIncrements],
    foundBy: ['the leader knows its pending keys'],
  },
  {
    name: 'a key missing from the pending set, and no guard',
    source: 'a request may run ahead of the log only if no unapplied entry changes what it reads',
    breaks: 'a Redis write undoes a native increment that the leader has overlooked',
    patches: [
      missesIncrements,
      { file: effectsCommand, find: 'const isCurrent = reads', replace: 'const isCurrent = []' },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'a missing barrier',
    source: 'an entry whose keys are unknown may change any key',
    breaks: 'a new leader executes requests before it has applied the entries of earlier terms',
    patches: [{ file: pendingWrites, find: 'if (index > this.#knownIndex) this.#barrierIndex = index;', replace: '' }],
    options: { ...aimedAt(['transfer', 'slow-disk']), workload: 'counters', faultEveryMs: 200 },
    foundBy: ['the leader knows its pending keys'],
  },
  {
    name: 'a missing barrier for an untracked entry',
    source: 'an entry whose keys are unknown may change any key',
    breaks: 'the leader executes requests behind an entry that it has not decoded',
    patches: [{ file: pendingWrites, find: 'this.#barrierIndex = entry.index;', replace: 'continue;' }],
    foundBy: ['the leader knows its pending keys'],
  },
];
