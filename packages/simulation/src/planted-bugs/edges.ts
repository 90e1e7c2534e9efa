import type { SourcePatch } from '../patching/source-patch.ts';
import type { PlantedBug } from './planted-bug.ts';
import { wideSessions, wrongReplies } from './settings.ts';

const source = 'Holdfast 0.2.0';
const clientTable = 'packages/sessions/src/clients/client-table.ts';
const sequencer = 'packages/replica/src/writes/sequencer.ts';
const membership = 'packages/replica/src/members/membership.ts';

const keepsLongNames: SourcePatch = {
  file: 'packages/sessions/src/commands/field-revisions.ts',
  find: 'if (version >= sinceVersion.boundedFields) fields = fields.filter(isNameable);',
  replace: '',
};

/**
 * The leader computes a Redis command's effects from the state at log index n, so they are valid only as entry n + 1.
 * With these patches, they apply at any index if the state's revision matches.
 */
export const noPositionChecks: readonly SourcePatch[] = [
  { file: sequencer, find: ' && raft.lastIndex === round.baseIndex', replace: '' },
  { file: sequencer, find: 'if (raft.lastIndex !== index)', replace: 'if (false)' },
  {
    file: 'packages/sessions/src/commands/effects-command.ts',
    find: 'index !== undefined && index !== state.appliedIndex + 1',
    replace: 'false',
  },
];

/** Ways in which one client could corrupt or stop a cluster. */
export const edgeBugs: readonly PlantedBug[] = [
  {
    name: 'byte order mark dropped',
    source,
    breaks: 'a command on a long key that begins with a byte order mark changes another key',
    patches: [
      {
        file: 'packages/protocol/src/bytes/legacy-text.ts',
        find: 'return isLegacy ? new LegacyUnpacker(bytes) : new Unpacker(bytes);',
        replace: 'return new LegacyUnpacker(bytes);',
      },
    ],
    foundBy: [...wrongReplies, 'valid writes succeed'],
  },
  {
    name: 'length of a field name overflows',
    source,
    breaks: 'a last-write save records a removed name of 64 KiB with a 16-bit length, and the record cannot be read',
    patches: [
      keepsLongNames,
      {
        file: 'packages/sessions/src/records/field-history.ts',
        find: 'return hasOverflowed(view, range) ? overflowedLengths(view, range) : storedLengths(view, range);',
        replace: 'return hasOverflowed(view, range) ? undefined : storedLengths(view, range);',
      },
      {
        file: 'packages/sessions/src/records/stored-record.ts',
        find: '    return readFieldRevisions(slab, range) ?? noFields;',
        replace: `    const fields = readLegacyFieldRevisions(slab.bytes.subarray(range.from), range.count);
    if (fields === undefined) throw new RangeError('a field name is malformed');
    return fields;`,
      },
    ],
    setting: [
      ...wideSessions('save'),
      { file: 'packages/simulation/src/mix/inputs.ts', find: 'this.random.pick([2, 5, 16, 130])', replace: '2' },
    ],
    options: { workload: 'boundaries', inputBytes: 200_000, nodes: 1, faults: [], thresholds: [] },
    foundBy: [
      'a node stops only for its disk',
      'nothing is thrown',
      'checkpoints are intact',
      'the state can be restored',
    ],
  },
  {
    name: 'record too large to restore',
    source,
    breaks: 'the names that a last-write save removes stay in the record, which outgrows a chunk of a restore',
    patches: [
      keepsLongNames,
      {
        file: 'packages/sessions/src/restore/restore-source.ts',
        find: 'const short = withoutFieldRevisions(original);',
        replace: 'const short = original;',
      },
    ],
    // Scales down both the inputs and the restore chunk limit, because a seed with 8 MiB inputs takes ten times as
    // long.
    setting: [
      {
        file: 'packages/protocol/src/limits/limits.ts',
        find: 'restoreChunkBytesMax: 9 * 1_048_576,',
        replace: 'restoreChunkBytesMax: 300_000,',
      },
      ...wideSessions('save'),
      { file: 'packages/simulation/src/mix/inputs.ts', find: 'this.random.pick([2, 5, 16, 130])', replace: '130' },
    ],
    options: { workload: 'boundaries', inputBytes: 260_000, nodes: 1, faults: [], thresholds: [] },
    foundBy: ['the state can be restored'],
  },
  {
    name: 'writes overtake effects during a heartbeat pause',
    source,
    breaks: 'effects apply to another state than they were computed for, because the revision matches by coincidence',
    patches: [
      {
        file: sequencer,
        find: '        entries.set(key, step.value);',
        replace: '        entries.set(key, step.value);\n        this.#release(this.#requests, key);',
      },
      ...noPositionChecks,
    ],
    // Makes the leader pause for heartbeats after executing each batch of commands, and never before.
    setting: [
      { file: sequencer, find: 'pauseFor(this.#heldBytes)', replace: 'pauseFor(0)' },
      { file: 'packages/replica/src/driver/heartbeat-pauses.ts', find: 'INTERVAL_MS = 50', replace: 'INTERVAL_MS = 1' },
    ],
    options: { workload: 'counters', nodes: 1, seconds: 5, faults: [], thresholds: ['replica.heartbeatPauseBytes'] },
    foundBy: wrongReplies,
  },
  {
    name: 'unbounded work per entry',
    source,
    breaks: 'a small transaction rewrites a large session once for each of its operations',
    patches: [
      {
        file: 'packages/sessions/src/commands/work-meter.ts',
        find: 'return this.#state.version >= sinceVersion.workBudget;',
        replace: 'return false;',
      },
    ],
    setting: wideSessions('txn'),
    foundBy: ['bounded work per entry'],
    options: { workload: 'boundaries', inputBytes: 200_000, nodes: 1, faults: [] },
  },
  {
    name: 'kept replies block all writers',
    source,
    breaks: 'the replies of clients that have left fill the client table, and every write is refused',
    patches: [
      {
        file: clientTable,
        find: 'problem ??= this.#refuseInEntry(name);',
        replace: "if (this.#totals.sizeBytes >= memoryBytes.value) problem = 'full';",
      },
      {
        file: clientTable,
        find: 'if (this.#state.version >= sinceVersion.spilledClients && this.#isOverLimit()) {',
        replace: 'if (false) {',
      },
    ],
    foundBy: ['a new client can write'],
  },
  {
    name: 'caller with request IDs blocked by its own replies',
    source,
    breaks: 'a caller that never acknowledges replies is refused from its 53rd transaction on',
    patches: [
      { file: clientTable, find: 'if (isVersion3) problem ??= refuseReply(', replace: 'problem ??= refuseReply(' },
    ],
    foundBy: ['a new client can write', 'a node stops only for its disk'],
  },
  {
    name: 'client forgotten when the table is full',
    source: 'Raft thesis §6.3: a client whose session was evicted must not be taken for a new one',
    breaks: 'a retry is applied twice',
    patches: [
      {
        file: clientTable,
        find: 'this.#spilled.put(idOf(name), client, lastUsedMs + FORGOTTEN_AFTER_MS + 1);',
        replace: '',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'two removals at once',
    source,
    breaks: 'each removal is checked before the other takes effect, and together they lose the quorum',
    patches: [
      { file: membership, find: '!raft.hasPendingConfChange && ', replace: '' },
      { file: membership, find: '        check?.();', replace: '        if (submittedAtMs < 0) check?.();' },
    ],
    foundBy: ['removals keep a reachable quorum'],
    options: { nodes: 4, seconds: 10, faults: ['removals'] },
  },
];
