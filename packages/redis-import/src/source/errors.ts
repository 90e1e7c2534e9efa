import { invalid } from '@holdfast/protocol';
import type { ReplyError } from '@holdfast/redis/values';

/** A failure of the source that may be temporary. It has the code, and so the exit code, of an unreachable node. */
export class SourceUnavailable extends Error {
  override readonly name = 'SourceUnavailable';
  readonly code = 'UNREACHABLE';
  readonly hint: string;

  constructor(address: string, problem: string, hint?: string) {
    super(`Redis at ${address} is unavailable: ${problem.trim()}`);
    this.hint =
      hint ??
      (/certificate|SSL/i.test(problem)
        ? 'pass the CA with --redis-ca, and a client certificate with --redis-cert and --redis-key'
        : 'check the address, the network and the TLS options, then run the import again; copied keys are kept');
  }
}

/** Explains why the source rejected a command that the import needs. */
export function commandError(address: string, command: string, { message }: ReplyError): Error {
  const problem = `Redis at ${address} rejected ${command}: ${message}`;
  if (!message.startsWith('NOPERM')) return invalid(problem, `the import requires ${command}; enable it on the source`);
  if (message.includes('to access'))
    return invalid(problem, 'grant the Redis user ~*, or select the keys it may read with --prefix');
  const alternative = command === 'SELECT' ? ', or end the URL with /0 to import only database 0' : '';
  return invalid(problem, `grant the Redis user +${command.toLowerCase()}${alternative}`);
}
