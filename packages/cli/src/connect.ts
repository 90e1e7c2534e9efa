/** Creates the cluster client. Only commands that talk to a cluster load this module. */
import { Client } from '@holdfast/client';
import type { ConnectOptions, SessionClient } from './io.ts';

export function connectClient({ nodes, timeoutMs, token }: ConnectOptions): SessionClient {
  return new Client({ nodes: [...nodes], timeoutMs, ...(token === undefined ? {} : { token }) });
}
