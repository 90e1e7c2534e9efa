import { counter, type Metric, nodeGauge, sample } from './metric.ts';

export const redisMetrics: readonly Metric[] = [
  nodeGauge(
    'holdfast_redis_connections',
    'Open connections to the Redis port. They are included in holdfast_client_connections.',
    ({ meters }) => meters.redis.connections,
  ),
  counter(
    'holdfast_redis_connections_accepted_total',
    'Connections accepted by the Redis port.',
    ({ redis }) => redis.acceptedConnections,
  ),
  counter(
    'holdfast_redis_connections_rejected_total',
    'Connections rejected by the Redis port at its connection limit.',
    ({ redis }) => redis.rejectedConnections,
  ),
  counter('holdfast_redis_commands_total{command}', 'Redis commands accepted by this node, by command.', (meters) =>
    [...meters.redis.commands].flatMap(([command, { calls }]) => sample(calls, { command })),
  ),
  counter(
    'holdfast_redis_unsupported_commands_total{command}',
    'Unsupported Redis commands, also in scripts, by command. Words that may be no command count as other.',
    ({ requests }) => [...requests.unsupported.calls].flatMap(([command, calls]) => sample(calls, { command })),
  ),
  counter(
    'holdfast_redis_unsupported_subscriptions_total{event}',
    'Subscriptions to keyspace events that are never sent, such as hset, by event.',
    ({ requests }) => [...requests.unsentEvents.calls].flatMap(([event, calls]) => sample(calls, { event })),
  ),
  counter(
    'holdfast_redis_errors_total',
    'Error replies to Redis clients, including unknown commands and failed authentication.',
    ({ redis }) => redis.errorReplies,
  ),
];
