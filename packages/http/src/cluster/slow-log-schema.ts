import type { SlowEntry, SlowLogPage, SlowPhases } from '@holdfast/protocol';
import { integer, is, listOf, number, object, orNull, type Schema, text } from '../openapi/schema.ts';

const phases = object({
  executionMs: is(number, 'Executing this Redis command, script or transaction'),
  busyMs: is(number, 'The node was busy, mostly with other requests'),
  diskMs: is(number, "Waiting for the node's fsync"),
  quorumMs: is(number, 'Waiting for the leader or a quorum'),
} satisfies Record<keyof SlowPhases, Schema>);

const entry = object({
  id: is(integer, 'Increases with time'),
  atMs: is(number, 'When the request ended, in Unix milliseconds'),
  node: is(text, 'The node that executed or received it'),
  reason: is({ type: 'string', enum: ['execution', 'size', 'latency'] }, 'Why it was logged'),
  durationMs: is(number, 'Duration on that node'),
  phases: is(phases, 'The parts of the duration'),
  protocol: is({ type: 'string', enum: ['native', 'http', 'redis'] }, 'Protocol of the client'),
  operation: is(text, 'Operation or Redis command'),
  outcome: is(text, '`ok`, an error code, or `aborted`'),
  token: is(text, "Name of the client's token"),
  address: is(text, 'Address of the client'),
  key: is(orNull(text), 'The start of the first key, followed by an ellipsis'),
  database: is(integer, 'Redis database of that key'),
  script: is(orNull(text), 'SHA-1 of the Lua script'),
  sizeBytes: is(integer, 'Size of the request and its reply'),
} satisfies Record<keyof SlowEntry, Schema>);

export const slowLog = object({
  entries: is(listOf(entry), 'Newest first; `limit` applies to each reason'),
  total: is(integer, 'Number of matching entries'),
  missing: is(listOf(text), 'Members that are down'),
} satisfies Record<keyof SlowLogPage, Schema>);
