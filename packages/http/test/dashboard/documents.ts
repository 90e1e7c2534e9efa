/** Sample responses of `/v1/cluster`. */
import type { NodeOverview, Overview, SlowEntry } from '@holdfast/protocol';

const SAMPLES = 120;

export function nodeOf(name: string, changes: Partial<NodeOverview> = {}): NodeOverview {
  return {
    name,
    address: `127.0.0.1:740${name.at(-1)}`,
    http: null,
    role: 'follower',
    state: 'up',
    downSinceMs: null,
    behind: 0,
    roundTripMs: 0.612,
    fsyncP99Ms: 1.4,
    memoryBytes: 182_402_112,
    diskFreeBytes: 81_000_000_000,
    disk: 'ok',
    clockOffsetMs: -1,
    version: '0.1.0',
    startedAtMs: Date.now() - 90_000_000,
    clients: 12,
    readsPerSecond: 3_103.3,
    writesPerSecond: 613.3,
    readP99Ms: 2,
    writeP99Ms: 6.1,
    backupAtMs: null,
    backupProblem: null,
    backupEveryMs: 3_600_000,
    ...changes,
  };
}

/** A member for which no metrics are known. */
export function silentNode(name: string): NodeOverview {
  const { address, http } = nodeOf(name);
  const known: Partial<NodeOverview> = { name, address, http, state: 'down', downSinceMs: Date.now() - 41_000 };
  return Object.fromEntries(
    Object.keys(nodeOf(name)).map((key) => [key, known[key as keyof NodeOverview] ?? null]),
  ) as never;
}

export function overviewOf(changes: Partial<Overview> = {}): Overview {
  const atMs = Date.now();
  const wave = (middle: number, height: number) =>
    Array.from({ length: SAMPLES }, (_, at) => middle + height * Math.sin(at / 9) + height * 0.3 * Math.sin(at * 1.7));
  return {
    atMs,
    clusterId: 'fd64199afb7ec10d',
    toldBy: 'n1',
    verdict: { level: 'good', title: 'Healthy: tolerates 1 node failure', findings: [] },
    checks: [
      {
        name: 'backups',
        level: 'notice',
        summary: 'none',
        findings: [
          { code: 'backup-unscheduled', level: 'notice', text: 'No node takes scheduled backups.', command: null },
        ],
      },
    ],
    leader: 'n1',
    term: 5,
    sessions: 124_806,
    sessionBytes: 63_000_000,
    shards: Array.from({ length: 64 }, (_, at) => 1_950 + Math.round(60 * Math.sin(at * 2.1))),
    nodes: [nodeOf('n1', { role: 'leader', backupAtMs: atMs - 720_000 }), nodeOf('n2'), nodeOf('n3')],
    history: {
      everyMs: 5_000,
      sessions: wave(124_000, 500).map(Math.round),
      readsPerSecond: wave(9_300, 300).map((value, at) => (at > 60 && at < 66 ? null : value)),
      writesPerSecond: wave(1_840, 200),
    },
    happened: [
      { atMs: atMs - 60_000, kind: 'leader', text: 'n1 leads since n3 fell silent', detail: 'term 5' },
      { atMs: atMs - 720_000, kind: 'backup', text: 'n1 took an incremental backup', detail: '3.1 MiB' },
    ],
    writeParts: [
      { name: 'network to followers', medianMs: 1.4 },
      { name: 'fsync on a majority', medianMs: 1.2 },
      { name: 'apply and answer', medianMs: 0.3 },
    ],
    ...changes,
  };
}

export function trafficOf(name: string): Pick<Overview, 'tokens' | 'clients'> {
  const rates = { requestsPerSecond: 900, errorsPerSecond: 30, receivedBytesPerSecond: 9e4, sentBytesPerSecond: 4e5 };
  const token = { token: name, ...rates, executionMsPerSecond: 350 };
  return { tokens: [token], clients: [{ ...token, host: name, address: name }] };
}

/** An overview with this name in every text field. */
export function slowEntryOf(name: string): SlowEntry {
  const names = { node: name, operation: name, outcome: name, token: name, address: name, script: name };
  const phases = { executionMs: 0, busyMs: 90, diskMs: 0, quorumMs: 30 };
  const what = { reason: 'size', protocol: 'redis', key: `${name}…`, database: 0, sizeBytes: 634_880 } as const;
  return { id: 1, atMs: Date.now(), durationMs: 120, phases, ...what, ...names };
}
