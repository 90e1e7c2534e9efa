import { quiet, signsOfLoss } from './blocks.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Slows checkpoints, so that several entries are applied while one is written. */
const slowCheckpoints = [
  {
    file: 'packages/simulation/src/cluster/platform.ts',
    find: 'incarnation.after(1, resolve)',
    replace: 'incarnation.after(30, resolve)',
  },
];

/** Bugs in the state machine's in-memory sessions, and in writing them to the engine. */
export const memoryBugs: readonly PlantedBug[] = [
  {
    name: 'a place used again while it is being written',
    source: 'use after free in a copy-on-write store',
    breaks: 'the engine gets what another session has put into the place meanwhile',
    patches: [
      {
        file: 'packages/tables/src/memory/entries.ts',
        find: 'if (this.isSeen(address)) this.#retiredSeen.push(address);\n    else this.#retiredUnseen.push(address);',
        replace: 'this.#retiredUnseen.push(address);',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'an entry lost as its table grows',
    source: 'incremental rehashing',
    breaks: 'a session is not found after the table has grown, and an older one is read from the engine',
    patches: [
      {
        file: 'packages/tables/src/memory/address-table.ts',
        find: 'for (let at = 0; at < slots.length; at += 2) {',
        replace: 'for (let at = 2; at < slots.length; at += 2) {',
      },
    ],
    setting: [
      {
        file: 'packages/tables/src/memory/address-table.ts',
        find: 'const SEGMENT_BITS = 8;',
        replace: 'const SEGMENT_BITS = 1;',
      },
    ],
    options: quiet,
    foundBy: signsOfLoss,
  },
  {
    name: 'a change lost that comes during a write',
    source: 'a dirty mark cleared after the write, not before',
    breaks: 'a session that changes while it is being written counts as written, and is let go',
    patches: [
      {
        file: 'packages/tables/src/memory/changes.ts',
        find: '    this.add(by);',
        replace: '    if (!this.isWriting) this.add(by);',
      },
    ],
    setting: slowCheckpoints,
    options: quiet,
    foundBy: signsOfLoss,
  },
  {
    name: 'a removal forgotten while it is being written',
    source: 'a tombstone dropped too early',
    breaks: 'a session that is deleted during a checkpoint comes back from the engine',
    patches: [
      {
        file: 'packages/tables/src/memory/changes.ts',
        find: '    this.add(by);',
        replace:
          '    if (this.isWriting && entries.hasMark(by, marks.deleted)) entries.remove(by);\n    else this.add(by);',
      },
    ],
    foundBy: signsOfLoss,
  },
];
