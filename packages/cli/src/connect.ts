/** Creates the cluster client. Only commands that talk to a cluster load this module. */
import { Client } from '@holdfast/client';
import { toolOption } from '@holdfast/client/internal';
import type { ConnectOptions, SessionClient } from './io.ts';

export function connectClient({ nodes, timeoutMs, token, tool }: ConnectOptions): SessionClient {
  const options = { nodes: [...nodes], timeoutMs, token, [toolOption]: tool };
  return new Client(options);
}
