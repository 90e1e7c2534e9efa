/** The OpenAPI schema of the cluster overview. */
import type {
  ClientTraffic,
  ClusterEvent,
  Finding,
  HealthCheck,
  History,
  NodeOverview,
  OffsiteBackup,
  Overview,
  PolicyInfo,
  Reporter,
  TokenTraffic,
  Verdict,
} from '@holdfast/protocol';
import { integer, is, listOf, number, object, orNull, type Schema, text } from '../openapi/schema.ts';

const levels = ['good', 'warning', 'bad'] as const;
const samples = (description: string) => is(listOf(orNull(number)), description);
const maybe = (schema: Schema, description: string) => is(orNull(schema), description);
const oneOf = (description: string, ...choices: readonly (string | null)[]) => ({ enum: choices, description });

const findingOf = (...levels: readonly string[]) =>
  object({
    code: is(text, 'Stable identifier, also the `finding` label of alerts'),
    level: oneOf('Severity', ...levels),
    text: is(text, 'The problem and what to do'),
    command: maybe(text, 'Suggested command'),
    'nodeId?': is(integer, 'Id of the member, if the finding comes from a check of one member'),
  } satisfies Record<Exclude<keyof Finding, 'nodeId'> | 'nodeId?', Schema>);

const check = object({
  name: is(text, 'Stable identifier, such as `quorum`'),
  level: oneOf('Highest severity; `unknown` if data is missing', 'unknown', 'notice', ...levels),
  summary: is(text, 'What was measured'),
  findings: is(listOf(findingOf('notice', 'warning', 'bad')), 'Findings, most severe first'),
} satisfies Record<keyof HealthCheck, Schema>);

const verdict = object({
  level: oneOf('`bad`: sessions cannot be read or written', ...levels),
  title: is(text, 'One-line summary'),
  findings: is(listOf(findingOf('warning', 'bad')), 'Findings, most severe first'),
} satisfies Record<keyof Verdict, Schema>);

const node = object({
  nodeId: is(integer, 'Id of the member'),
  name: is(text, 'Name of the node'),
  address: is(text, 'Advertised address'),
  http: maybe(text, 'Address of the HTTP listener'),
  role: oneOf('Raft role', 'leader', 'follower', 'learner', null),
  state: oneOf('Reachability from the reporting node', 'up', 'down'),
  downSinceMs: maybe(number, 'When it became unreachable; null if that was before the reporting node started'),
  behind: maybe(integer, 'Replication lag in log entries'),
  roundTripMs: maybe(number, 'Round-trip time from the reporting node'),
  fsyncP99Ms: maybe(number, 'p99 fsync latency'),
  memoryBytes: maybe(integer, 'Resident memory'),
  diskFreeBytes: maybe(integer, 'Free disk space'),
  disk: oneOf('Disk space state', 'ok', 'low', 'full', null),
  clockOffsetMs: maybe(number, 'Clock offset from the reporting node'),
  version: maybe(text, 'Software version'),
  startedAtMs: maybe(number, 'Start time of the node'),
  clients: maybe(integer, 'Open client connections'),
  readsPerSecond: maybe(number, 'Read throughput'),
  writesPerSecond: maybe(number, 'Write throughput'),
  readP99Ms: maybe(number, 'p99 read latency'),
  writeP99Ms: maybe(number, 'p99 write latency'),
  backupAtMs: maybe(number, 'Time of its last backup'),
  backupProblem: maybe(text, 'Why its last backup failed'),
  backupEveryMs: maybe(number, 'Interval of its scheduled backups'),
  redis: maybe(text, 'Address of the Redis listener'),
  redisClients: maybe(integer, 'Open Redis connections'),
  redisCommandsPerSecond: maybe(number, 'Redis command throughput'),
  proxies: maybe(integer, 'Connected proxies, each counted once'),
  slow: oneOf('Why it was much slower than its peers within the last minute', 'disk', 'cpu', 'network', null),
  busyShare: maybe(number, 'How much of the last ten seconds its main thread was busy, from 0 to 1'),
  eventLoopDelayP99Ms: maybe(number, 'p99 event loop delay'),
  errorsPerSecond: maybe(number, 'Failed requests, averaged over the last minute'),
  leaseReadShare: maybe(
    number,
    "With `--lease-reads`, the share of the last minute's reads that it served alone, from 0 to 1",
  ),
} satisfies Record<keyof NodeOverview, Schema>);

const history = object({
  everyMs: is(number, 'Time between two samples'),
  sessions: samples('Sessions in the cluster'),
  readsPerSecond: samples('Read throughput of all nodes'),
  writesPerSecond: samples('Write throughput of all nodes'),
  redisCommandsPerSecond: samples('Redis command throughput of all nodes'),
  readP99Ms: samples('p99 read latency on the slowest node'),
  writeP99Ms: samples('p99 write latency on the slowest node'),
} satisfies Record<keyof History, Schema>);

const clusterEvent = object({
  atMs: is(number, 'Time of the event'),
  kind: is(text, 'Category, such as `leader` or `disk`'),
  text: is(text, 'What happened'),
  detail: maybe(text, 'A duration, an address or a term'),
} satisfies Record<keyof ClusterEvent, Schema>);

const tokenTraffic = {
  token: is(text, 'Name of the token'),
  requestsPerSecond: is(number, "Requests and Redis commands. A proxy's batch counts once"),
  errorsPerSecond: is(number, 'Failed requests'),
  receivedBytesPerSecond: is(number, 'Size of the requests'),
  sentBytesPerSecond: is(number, 'Size of the data returned'),
  executionMsPerSecond: is(number, 'Time spent executing Redis commands and scripts'),
} satisfies Record<keyof TokenTraffic, Schema>;

const clientTraffic = {
  ...tokenTraffic,
  host: is(text, 'Host of the client'),
  address: is(text, 'Address of its busiest connection'),
} satisfies Record<keyof ClientTraffic, Schema>;

const offsiteBackup = object({
  copiedAtMs: maybe(number, 'Time of the last backup that was copied'),
  problem: maybe(text, 'Why the last run failed'),
  staleAfterMs: is(number, 'Age at which the last copy is overdue'),
} satisfies Record<keyof OffsiteBackup, Schema>);

const link = object({
  nodeId: is(integer, 'Id of the member'),
  ageMs: is(number, 'Time since the last ping that it answered was sent'),
});

const reporter = object({
  nodeId: is(integer, 'Id of the reporting node'),
  notReady: maybe(text, 'Why it is out of service'),
  refusesStores: is({ type: 'boolean' }, 'Whether writes that add data are refused for lack of disk space or memory'),
  memoryShare: is(number, 'Share of its memory budget in use'),
  voterIds: is(listOf(integer), 'Ids of the voters'),
  isChangingMembers: is({ type: 'boolean' }, 'Whether a membership change is in progress'),
  electionTimeoutMs: is(number, 'Its election timeout'),
  links: is(listOf(link), 'The members that it is connected to'),
} satisfies Record<keyof Reporter, Schema>);

type TouchAfter = 'touchAfterMs' | 'touchAfterPercent';

const policy = object({
  pattern: is(text, 'Redis glob pattern of the keys'),
  db: is(integer, 'Redis database of the keys'),
  stayDeletedMs: is(integer, 'How long a deleted key cannot be created again'),
  'touchAfterMs?': is(integer, 'A write that only postpones an expiry by less than this is skipped'),
  'touchAfterPercent?': is(number, 'The same, as a percentage of the TTL'),
  droppedTotal: is(integer, 'Writes that had no effect, because their key was deleted'),
  lateDropAgeMs: maybe(number, 'Time since a write was last dropped long after the deletion of its key'),
} satisfies Record<Exclude<keyof PolicyInfo, TouchAfter> | `${TouchAfter}?`, Schema>);

export const overview = object({
  atMs: is(number, 'Time of this report, in Unix milliseconds'),
  clusterId: is(text, 'Id of the cluster'),
  toldBy: is(text, 'Name of the reporting node'),
  verdict: is(verdict, 'Overall health'),
  checks: is(listOf(check), 'Health checks, as printed by `holdfast doctor`'),
  leader: maybe(text, 'Name of the leader, or null'),
  term: is(integer, 'Raft term'),
  sessions: is(integer, 'Sessions in the cluster'),
  sessionBytes: is(integer, 'Total size of session data in bytes'),
  shards: is(listOf(integer), 'Sessions in each shard'),
  nodes: is(listOf(node), 'Cluster members'),
  history: is(history, 'Metrics for the last ten minutes'),
  happened: is(listOf(clusterEvent), 'Recent cluster events, newest first'),
  writeParts: is(
    listOf(object({ name: is(text, 'Phase'), medianMs: is(number, 'Median latency') })),
    'Write latency by phase, slowest first',
  ),
  tokens: is(listOf(object(tokenTraffic)), 'The busiest tokens, averaged over the last minute'),
  clients: is(listOf(object(clientTraffic)), 'The busiest clients, by token and host'),
  offsiteBackup: maybe(offsiteBackup, 'What the off-site backup job has reported'),
  reporter: is(reporter, 'The state of the reporting node'),
  policies: is(listOf(policy), 'Policies, in order of precedence'),
} satisfies Record<keyof Overview, Schema>);
