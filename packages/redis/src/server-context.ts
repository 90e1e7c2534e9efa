import { randomBytes } from 'node:crypto';
import type { RedisBackend } from './backend.ts';
import { infoText } from './commands/server-info.ts';
import type { ServerContext } from './connection/client-session.ts';
import { IdleTimeout } from './connection/idle-timeout.ts';
import type { ExecutionEnvironment } from './execution/keyspace.ts';
import { SlowRuns } from './execution/slow-runs.ts';
import { valueBytesWithin } from './memory-limits.ts';
import { KeyEvents } from './messages/key-events.ts';
import { SlowLogNumbers } from './slow-log-numbers.ts';
import type { Statistics } from './statistics.ts';
import { Tracking } from './tracking/tracking.ts';

/** A node without a Redis listener also needs a context, to execute scripts as leader. It uses the default arguments. */
export function serverContext(
  backend: RedisBackend,
  statistics: Statistics,
  sessions: ServerContext['sessions'] = new Map(),
  tcpPort = (): number => 0,
): ServerContext {
  const { shared, requests, report, cluster } = backend;
  const { channels } = shared;
  const { changes, watcher } = cluster;
  return {
    cluster,
    shared,
    channels,
    changes,
    keyEvents: new KeyEvents(channels, watcher, report, (id, revision) => requests.state.causeOf(id, revision)),
    tracking: new Tracking(changes, requests, report),
    idleTimeout: new IdleTimeout(requests.clock, sessions),
    slowRuns: new SlowRuns(),
    slowLogNumbers: new SlowLogNumbers(),
    backend,
    sessions,
    runId: randomBytes(20).toString('hex'),
    startedMs: performance.now(),
    ...statistics,
    tcpPort,
  };
}

/** The environment of commands that this process executes on its own replica. */
export function environmentOf(context: ServerContext): ExecutionEnvironment {
  const { backend } = context;
  return {
    scripts: backend.shared.scripts,
    random: backend.random,
    valueBytesMax: valueBytesWithin(backend.requests.resources.memory),
    subscribers: backend.shared.counts,
    subscriberCount: (publication) => backend.shared.counts.receivers(publication),
    info: (requester, args) => infoText(context, requester, args),
  };
}
