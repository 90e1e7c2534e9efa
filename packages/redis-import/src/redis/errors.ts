import { invalid } from '@holdfast/protocol';
import { ErrorReply } from '@redis/client';

/** A failure of Redis that may be temporary. Its error code and exit code are those of an unreachable node. */
export class RedisUnavailable extends Error {
  override readonly name = 'RedisUnavailable';
  readonly code = 'UNREACHABLE';
  readonly address: string;
  readonly problem: string;
  readonly hint: string;

  constructor(address: string, problem: string, hint?: string) {
    super(`Redis at ${address} is unavailable: ${problem.trim()}`);
    this.address = address;
    this.problem = problem.trim();
    this.hint =
      hint ??
      (/certificate|SSL/i.test(problem)
        ? 'pass the CA with --redis-ca, and a client certificate with --redis-cert and --redis-key'
        : 'check the address, the network and the TLS options, then run the command again; any keys already copied are kept');
  }
}

/** Redis is full. Waiting would not help, because the next attempt writes the same keys. */
export class RedisFull extends Error {
  override readonly name = 'RedisFull';
  readonly code = 'NO_SPACE';
  readonly hint = 'raise maxmemory, or select fewer keys, then run the command again';
}

/** A Redis Cluster whose slots are moving, or lack a primary that can be reached. */
export class ClusterUnstable extends RedisUnavailable {
  constructor(
    address: string,
    problem: string,
    hint = 'run the command again once redis-cli --cluster check reports no problem',
  ) {
    super(address, problem, `not all keys were read; ${hint}`);
  }
}

/** Whether a node of a Redis Cluster knows and permits a command, but does not serve its key now. */
export function isSlotError(reply: unknown): boolean {
  return reply instanceof ErrorReply && /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN) /.test(reply.message);
}

export function commandError(address: string, command: string, error: ErrorReply): Error {
  const { message } = error;
  if (isSlotError(error)) return new ClusterUnstable(address, `it does not serve a key's slot (${message})`);
  const problem = `Redis at ${address} rejected ${command}: ${message}`;
  if (/(^|: )OOM /.test(message)) return new RedisFull(problem);
  if (/(^|: )(READONLY|MISCONF|NOREPLICAS|BUSY|LOADING) /.test(message))
    return new RedisUnavailable(address, message, 'make Redis accept writes, then run the command again');
  if (/unknown command/i.test(message)) return invalid(problem, `${command} is required; enable it in Redis`);
  if (!message.startsWith('NOPERM')) return invalid(problem, 'check the settings and limits of the Redis server');
  if (message.includes('to access'))
    return invalid(problem, 'grant the Redis user ~*, or select the keys it may access with --prefix');
  const alternative = command === 'SELECT' ? ', or end the URL with /0 to copy only database 0' : '';
  return invalid(problem, `grant the Redis user +${command.toLowerCase()}${alternative}`);
}
