import { randomBytes } from 'node:crypto';
import { localPrincipal, Requester } from '@holdfast/frontend';
import type { RedisBackend } from './backend.ts';
import type { PortFacts } from './connection/client-session.ts';
import { ChangeFeed } from './messages/change-feed.ts';
import { KeyEvents } from './messages/key-events.ts';
import type { Statistics } from './statistics.ts';
import { Tracking } from './tracking/tracking.ts';

/** The defaults describe a node without a Redis listener, which executes scripts while it leads. */
export function portFacts(
  backend: RedisBackend,
  statistics: Statistics,
  sessions: PortFacts['sessions'] = new Map(),
  tcpPort = (): number => 0,
): PortFacts {
  const { shared, requests, report } = backend;
  const { channels } = shared;
  const changes = new ChangeFeed(requests);
  const watcher = new Requester(requests, { ...localPrincipal('keyspace notifications'), role: 'read' });
  return {
    shared,
    channels,
    changes,
    keyEvents: new KeyEvents(channels, watcher, report, (id, revision) => requests.state.causeOf(id, revision)),
    tracking: new Tracking(changes, requests, report),
    backend,
    sessions,
    runId: randomBytes(20).toString('hex'),
    startedMs: performance.now(),
    ...statistics,
    tcpPort,
  };
}
