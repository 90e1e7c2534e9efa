import type { PlantedBug } from './planted-bug.ts';
import { wideSessions, wrongReplies } from './settings.ts';

/** Bugs in the state machine. */
export const sessionBugs: readonly PlantedBug[] = [
  {
    name: 'expiry by local clock',
    source: 'etcd#7320, #9395, #13294, #17132',
    breaks: 'each node takes the time of an entry from its own clock when it applies it',
    patches: [
      {
        file: 'packages/replica/src/state/applier.ts',
        find: "import type { Clock } from '../time/clock.ts';",
        replace: `import { stampTime } from '@holdfast/protocol';
import type { Clock } from '../time/clock.ts';`,
      },
      {
        file: 'packages/replica/src/state/applier.ts',
        find: '      return this.#ports.machine().apply({ index, term, payload: data });',
        replace: `      const payload = data.slice();
      if (payload.length > 0) stampTime(payload, Math.floor(this.#ports.clock.wallMs()));
      return this.#ports.machine().apply({ index, term, payload });`,
      },
    ],
    foundBy: ['equal states'],
  },
  {
    name: 'applied index not atomic with state',
    source: 'etcd 3.5 postmortem (#13766)',
    breaks: 'a stored state says that it ends one entry earlier than it does: that entry is applied twice',
    patches: [
      {
        file: 'packages/sessions/src/machine-state.ts',
        find: '    state.version,\n    state.appliedIndex,',
        replace: '    state.version,\n    Math.max(1, state.appliedIndex - 1),',
      },
    ],
    foundBy: ['equal replies', 'equal states', 'a node stops only for its disk', ...wrongReplies],
  },
  {
    name: 'a write keeps the reads that it has stored',
    source: 'docs/internals/decisions.md, "Counting a read loads no session"',
    breaks: 'the reads before a write count twice, on all nodes alike',
    patches: [
      {
        file: 'packages/sessions/src/records/record-store.ts',
        find: '.isData(data));\n    this.accesses?.remove(record);',
        replace: '.isData(data));',
      },
    ],
    foundBy: ['counted reads'],
  },
  {
    name: 'time stamp going back',
    source: 'etcd#9395: leases live again under a new leader',
    breaks: 'log time falls when a leader with a late clock takes over: what had expired is there again',
    patches: [
      {
        file: 'packages/sessions/src/entry-applier.ts',
        find: 'const timeMs = Math.max(state.logTimeMs, header.timeMs);',
        replace: 'const timeMs = header.timeMs;',
      },
      {
        file: 'packages/replica/src/time/cluster-clock.ts',
        find: '  nowMs(): number {\n',
        replace: '  nowMs(): number {\n    if (this.#term !== 0) return Math.floor(this.#clock.wallMs());\n',
      },
    ],
    // The node may also crash, because its deduplication table asserts that time never goes back.
    foundBy: ['log time grows', 'sessions expire on time', 'a node stops only for its disk', ...wrongReplies],
  },
  {
    name: 'sessions live on after their time',
    source: 'express-session: a store that never looks at maxAge; etcd#9395',
    breaks: 'every session lives half a minute longer than it was given',
    patches: [
      {
        file: 'packages/sessions/src/records/session-record.ts',
        find: 'ttlMs === null ? Number.MAX_SAFE_INTEGER : timeMs + ttlMs;',
        replace: 'ttlMs === null ? Number.MAX_SAFE_INTEGER : timeMs + ttlMs + 30_000;',
      },
    ],
    foundBy: ['sessions expire on time', ...wrongReplies],
  },
  {
    name: 'sweeper misses checkpointed sessions',
    source: 'an expiry index that covers only the cache',
    breaks: 'a session that expires after it was written to a block is never removed',
    patches: [
      {
        file: 'packages/tables/src/blocks/segment.ts',
        find: 'if (isLive) this.bounds.note(',
        replace: 'if (false) this.bounds.note(',
      },
    ],
    foundBy: ['expired sessions are swept'],
  },
  {
    name: 'log out everywhere forgets one',
    source: 'expressjs/session#504, #865: sessions of a user found by an index of the application',
    breaks: 'one session of the user stays',
    patches: [
      {
        file: 'packages/sessions/src/commands/user-commands.ts',
        find: '...context, isAtomic }, ids,',
        replace: '...context, isAtomic }, ids.slice(1),',
      },
    ],
    foundBy: ['effects match the model', ...wrongReplies],
  },
  {
    name: 'take returns an expired session',
    source: 'written without reading the workloads',
    breaks: 'a session can be used between its expiry and the next sweep',
    patches: [
      {
        file: 'packages/sessions/src/commands/move-commands.ts',
        find: 'if (record === undefined || !isLive(record, times.timeMs)) return notFound(id);',
        replace:
          'if (record === undefined || !isLive(record, Math.min(times.timeMs, record.lastAccessedAt))) return notFound(id);',
      },
    ],
    foundBy: ['replies match the model', ...wrongReplies],
  },
  {
    name: 'byte order mark dropped',
    source: 'Holdfast 0.2.0',
    breaks: 'a command on a long key that begins with a byte order mark changes another key',
    patches: [
      {
        file: 'packages/protocol/src/bytes/legacy-text.ts',
        find: 'return isLegacy ? new LegacyUnpacker(bytes) : new Unpacker(bytes);',
        replace: 'return new LegacyUnpacker(bytes);',
      },
    ],
    foundBy: ['valid writes succeed', ...wrongReplies],
  },
  {
    name: 'unbounded work per entry',
    source: 'Holdfast 0.2.0',
    breaks: 'a small transaction rewrites a large session once for each of its operations',
    patches: [
      {
        file: 'packages/sessions/src/commands/work-meter.ts',
        find: 'return this.#state.version >= sinceVersion.workBudget;',
        replace: 'return false;',
      },
    ],
    setting: wideSessions('txn'),
    options: { workload: 'boundaries', inputBytes: 200_000, nodes: 1, faults: [] },
    foundBy: ['bounded work per entry'],
  },
  {
    name: 'kept replies block all writers',
    source: 'Holdfast 0.2.0',
    breaks: 'the replies of clients that have left fill the client table, and every write is refused',
    patches: [
      {
        file: 'packages/sessions/src/clients/client-table.ts',
        find: 'problem ??= this.#refuseInEntry(name);',
        replace: "if (this.#totals.sizeBytes >= memoryBytes.value) problem = 'full';",
      },
      {
        file: 'packages/sessions/src/clients/client-table.ts',
        find: 'if (this.#state.version >= sinceVersion.spilledClients && this.#isOverLimit()) {',
        replace: 'if (false) {',
      },
    ],
    foundBy: ['a new client can write'],
  },
  {
    name: 'page merge leaks a page',
    source: 'B+tree: a merge frees the right page',
    breaks: 'the emptied page stays stored forever',
    patches: [
      { file: 'packages/sessions/src/collections/tree.ts', find: 'pager.free(parent.pageAt(nextAt));', replace: '' },
    ],
    options: { workload: 'collections', nodes: 1, seconds: 10, faults: [] },
    foundBy: ['no orphan pages', 'a node stops only for its disk', 'checkpoints are intact'],
  },
  {
    name: 'eviction is not checked again at apply',
    source: 'docs/reference/quotas.md',
    breaks: 'a session that is read after the leader chose it is evicted',
    patches: [
      {
        file: 'packages/sessions/src/quotas/quota-commands.ts',
        find: 'record === undefined || !quota.mayEvict(record, times.timeMs)',
        replace: 'record === undefined',
      },
    ],
    options: { workload: 'quotas', nodes: 1, seconds: 5, faults: ['slow-disk'], faultEveryMs: 300, thresholds: [] },
    foundBy: ['protected sessions stay'],
  },
  {
    name: 'quota baseline includes later writes',
    source: 'docs/reference/quotas.md',
    breaks: 'writes between the creation of a quota and its scan are counted twice',
    patches: [
      {
        file: 'packages/sessions/src/quotas/quotas.ts',
        find: 'let sizeBytes = 0 - quota.sizeBytes;',
        replace: 'let sizeBytes = 0;',
      },
    ],
    options: { workload: 'quotas' },
    foundBy: ['quota usage'],
  },
  {
    name: 'quotas ignore collections',
    source: 'docs/reference/quotas.md',
    breaks: 'new lists and sorted sets take a scope over its quota',
    patches: [
      {
        file: 'packages/sessions/src/quotas/effect-charge.ts',
        find: "else if (effect.type === 'store' || effect.type === 'collection') {",
        replace: "else if (effect.type === 'store') {",
      },
    ],
    options: { workload: 'quotas' },
    foundBy: ['quota limits'],
  },
];
