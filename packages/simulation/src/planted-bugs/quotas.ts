import type { PlantedBug } from './planted-bug.ts';

const source = 'docs/operating/quotas.md';
const options = { workload: 'quotas' } as const;

export const quotaBugs: readonly PlantedBug[] = [
  {
    name: 'eviction is not checked again at apply',
    source,
    breaks: 'a session that is read after the leader chose it is evicted',
    patches: [
      {
        file: 'packages/sessions/src/quotas/quota-commands.ts',
        find: 'record === undefined || !quota.mayEvict(record, times.timeMs)',
        replace: 'record === undefined',
      },
    ],
    options: { ...options, nodes: 1, seconds: 5, faults: ['slow-disk'], faultEveryMs: 300, thresholds: [] },
    foundBy: ['protected sessions stay'],
  },
  {
    name: 'first reads are counted in batches',
    source,
    breaks: 'a session is evicted between its first read and the replication of that read',
    patches: [
      {
        file: 'packages/replica/src/maintenance/read-counter.ts',
        find: 'return this.#machine().quotas.awaitsFirstRead(record);',
        replace: 'return false;',
      },
    ],
    options,
    foundBy: ['protected sessions stay'],
  },
  {
    name: 'quota baseline includes later writes',
    source,
    breaks: 'writes between the creation of a quota and its scan are counted twice',
    patches: [
      {
        file: 'packages/sessions/src/quotas/quotas.ts',
        find: 'let sizeBytes = 0 - quota.sizeBytes;',
        replace: 'let sizeBytes = 0;',
      },
    ],
    options,
    foundBy: ['quota usage'],
  },
  {
    name: 'quotas ignore collections',
    source,
    breaks: 'new lists and sorted sets take a scope over its quota',
    patches: [
      {
        file: 'packages/sessions/src/quotas/effect-charge.ts',
        find: "else if (effect.type === 'store' || effect.type === 'collection') {",
        replace: "else if (effect.type === 'store') {",
      },
    ],
    options,
    foundBy: ['quota limits'],
  },
];
