/** The overview as OpenAPI tells it: with every field that it has. */
import type { Finding, Happening, HealthCheck, History, NodeOverview, Overview, Verdict } from '@holdfast/protocol';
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
  } satisfies Record<keyof Finding, Schema>);

const check = object({
  name: is(text, 'Stable identifier, such as `quorum`'),
  level: oneOf('Highest severity; `unknown` if data is missing', 'unknown', 'notice', ...levels),
  summary: is(text, 'What was measured'),
  findings: is(listOf(findingOf('notice', 'warning', 'bad')), 'Findings, most severe first'),
} satisfies Record<keyof HealthCheck, Schema>);

const verdict = object({
  level: oneOf('`bad`: sessions cannot be read or written', ...levels),
  title: is(text, 'The answer in a sentence'),
  findings: is(listOf(findingOf('warning', 'bad')), 'Findings, most severe first'),
} satisfies Record<keyof Verdict, Schema>);

const node = object({
  name: is(text, 'Name of the node'),
  address: is(text, 'Where members and clients reach it'),
  http: maybe(text, 'Where it answers HTTP'),
  role: oneOf('What it does in the cluster', 'leader', 'follower', 'learner', null),
  state: oneOf('Whether it answers', 'up', 'down'),
  downSinceMs: maybe(number, 'Since when it is down'),
  behind: maybe(integer, 'Log entries that it lacks'),
  roundTripMs: maybe(number, 'From the node that tells, and back'),
  fsyncP99Ms: maybe(number, '99 of 100 syncs of its log took no longer'),
  memoryBytes: maybe(integer, 'Memory of its process'),
  diskFreeBytes: maybe(integer, 'Room on its disk'),
  disk: oneOf('Whether that is enough', 'ok', 'low', 'full', null),
  clockOffsetMs: maybe(number, 'Its clock against that of the node that tells'),
  version: maybe(text, 'What it runs'),
  startedAtMs: maybe(number, 'When it was started'),
  clients: maybe(integer, 'Connections of clients'),
  readsPerSecond: maybe(number, 'Reads that clients ask it for'),
  writesPerSecond: maybe(number, 'Writes that clients ask it for'),
  readP99Ms: maybe(number, '99 of 100 reads took no longer'),
  writeP99Ms: maybe(number, '99 of 100 writes took no longer'),
  backupAtMs: maybe(number, 'When it took its newest backup'),
  backupProblem: maybe(text, 'Why its last backup failed'),
} satisfies Record<keyof NodeOverview, Schema>);

const history = object({
  everyMs: is(number, 'Time between two samples'),
  sessions: samples('Sessions in the cluster'),
  readsPerSecond: samples('Reads of all nodes together'),
  writesPerSecond: samples('Writes of all nodes together'),
} satisfies Record<keyof History, Schema>);

const happening = object({
  atMs: is(number, 'When'),
  kind: is(text, 'What it is about, such as `leader` or `disk`'),
  text: is(text, 'What happened'),
  detail: maybe(text, 'A duration, an address or a term'),
} satisfies Record<keyof Happening, Schema>);

export const overview = object({
  atMs: is(number, 'When it was so, in ms since 1970'),
  clusterId: is(text, 'Id of the cluster'),
  toldBy: is(text, 'Name of the node that tells'),
  verdict: is(verdict, 'Overall health'),
  checks: is(listOf(check), 'Health checks, as printed by `holdfast doctor`'),
  leader: maybe(text, 'Name of the node that leads; null: nobody does'),
  term: is(integer, 'Grows with every election'),
  sessions: is(integer, 'Sessions in the cluster'),
  sessionBytes: is(integer, 'Size of their data'),
  shards: is(listOf(integer), 'Sessions in each shard'),
  nodes: is(listOf(node), 'Every member'),
  history: is(history, 'The last ten minutes'),
  happened: is(listOf(happening), 'What changed lately, the newest first'),
  writeParts: is(
    listOf(object({ name: is(text, 'Name of the part'), medianMs: is(number, 'Half of them took no longer') })),
    'What takes longest in a write',
  ),
} satisfies Record<keyof Overview, Schema>);
