import type { SourcePatch } from '../patching/source-patch.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Entries are applied while the engine is written, and it is written often. */
const slowWrites: readonly SourcePatch[] = [
  {
    file: 'packages/storage/src/engine/level-engine.ts',
    find: 'const OPERATIONS_PER_TURN = 1_024;',
    replace: 'const OPERATIONS_PER_TURN = 2;',
  },
  {
    file: 'packages/replica/src/state/state-keeper.ts',
    find: 'const FLUSH_DIRTY_BYTES_IN_MEMORY = 1_048_576;',
    replace: 'const FLUSH_DIRTY_BYTES_IN_MEMORY = 4_096;',
  },
];

/** The sessions of a client change several times while the engine is written once. */
const verySlowWrites: readonly SourcePatch[] = [
  ...slowWrites,
  {
    file: 'packages/simulation/src/process/node.ts',
    find: 'life.after(1, resolve)',
    replace: 'life.after(100, resolve)',
  },
];

/** As if there were millions of sessions, and memory for few. */
const littleMemory: readonly SourcePatch[] = [
  {
    file: 'packages/sessions/src/session-machine.ts',
    find: 'const defaultMemoryBytes = 256 * 1_048_576;',
    replace: 'const defaultMemoryBytes = 2_048;',
  },
];

/** A session is lost, older than it was, or another's: who notices first is chance. */
const signsOfLoss = [
  'equal states',
  'equal replies',
  'linearizability',
  'durable stays durable',
  'a node stops only for its disk',
] as const;

/** Sessions in the memory of the state machine, and their way to the engine. */
export const memoryBugs: readonly PlantedBug[] = [
  {
    name: 'a place used again while it is being written',
    source: 'use after free in a copy-on-write store',
    breaks: 'the engine gets what another session has put into the place meanwhile',
    patches: [
      {
        file: 'packages/sessions/src/memory/entries.ts',
        find: 'if (this.isSeen(place)) this.#seen.push(place);\n    else this.#passing.push(place);',
        replace: 'this.#passing.push(place);',
      },
    ],
    setting: [...slowWrites, ...littleMemory],
    foundBy: signsOfLoss,
  },
  {
    name: 'an entry lost as its table grows',
    source: 'incremental rehashing',
    breaks: 'a session is not found after the table has grown, and an older one is read from the engine',
    patches: [
      {
        file: 'packages/sessions/src/memory/place-table.ts',
        find: 'for (let at = 0; at < slots.length; at += 2) {',
        replace: 'for (let at = 2; at < slots.length; at += 2) {',
      },
    ],
    setting: [
      {
        file: 'packages/sessions/src/memory/place-table.ts',
        find: 'const segmentBits = 10;',
        replace: 'const segmentBits = 1;',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'a change lost that comes during a write',
    source: 'a dirty mark cleared after the write, not before',
    breaks: 'a session that changes while it is being written counts as written, and is let go',
    patches: [
      {
        file: 'packages/sessions/src/memory/changes.ts',
        find: '    this.add(by);',
        replace: '    if (!this.isWriting) this.add(by);',
      },
    ],
    setting: [...slowWrites, ...littleMemory],
    foundBy: signsOfLoss,
  },
  {
    name: 'a removal forgotten while it is being written',
    source: 'a tombstone dropped too early',
    breaks: 'a session that was removed, stored and removed again comes back from the engine',
    patches: [
      {
        file: 'packages/sessions/src/records/engine-knowledge.ts',
        find: 'this.#set(by, Number.NaN, 0, bits.stored);',
        replace: 'this.#set(by, Number.NaN, 0, 0);',
      },
    ],
    setting: [...verySlowWrites, ...littleMemory],
    foundBy: [...signsOfLoss, 'equal snapshots'],
  },
];
