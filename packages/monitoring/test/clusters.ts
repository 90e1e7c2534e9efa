import { type JudgedCluster, type JudgedNode, judge } from '../src/index.ts';

export const atMs = 1_000_000_000;

export function node(name: string, more: Partial<JudgedNode> = {}): JudgedNode {
  return {
    name,
    address: `${name}:7400`,
    role: name === 'n1' ? 'leader' : 'follower',
    state: 'up',
    downSinceMs: null,
    disk: 'ok',
    fsyncP99Ms: 2,
    clockOffsetMs: 0,
    version: '0.2.0',
    startedAtMs: atMs - 9_000_000,
    waitsToVoteSinceMs: null,
    diskSlowSinceMs: null,
    cpuShortSinceMs: null,
    fallsBehindSinceMs: null,
    drainedUntilMs: null,
    backup: null,
    backupEveryMs: null,
    diskFreeBytes: 2 ** 34,
    roundTripMs: 1,
    occupant: null,
    info: {
      anonymousMemoryBytes: 2 ** 27,
      memoryLimitBytes: 2 ** 30,
      busyShare: 0.1,
      writesDone: 0,
      unsupportedCommands: [],
      connectionsMax: 1_000,
    },
    ...more,
  };
}

export const down = (forMs: number) => ({ state: 'down', downSinceMs: atMs - forMs }) as const;
export const backup = { timeMs: atMs - 60_000, runningMs: null, problem: null, warning: null };

/** Three nodes; `more` is how each differs from a healthy one. */
export function clusterOf(more: readonly Partial<JudgedNode>[], leader: string | null = 'n1'): JudgedCluster {
  const names = ['n1', 'n2', 'n3', ...more.slice(3).map((_, i) => `n${i + 4}`)];
  return {
    atMs,
    leader,
    sessionBytes: 0,
    tokens: [],
    quotas: [],
    policies: [],
    nodes: names.map((name, i) => node(name, more[i])),
  };
}

export function codesOf(...more: readonly Partial<JudgedNode>[]): string[] {
  return judge(clusterOf(more)).verdict.findings.map(({ code }) => code);
}
