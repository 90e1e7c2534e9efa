import { computeAuthCode, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { RpcServer } from '../rpc/server.ts';
import {
  type BootstrapState,
  bootstrapAuthParts,
  bootstrapPoll,
  bootstrapProtocol,
  isAuthenticated,
} from './bootstrap-protocol.ts';

export interface BootstrapServerPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly token: () => Uint8Array | undefined;
  /** This node's bootstrap state, as persisted on disk. */
  readonly state: () => BootstrapState;
}

/** Reports this node's state to nodes that are looking for a cluster. Runs until `host` closes, even after the bootstrap. */
export function startBootstrapServer({ host, clock, token: currentToken, state }: BootstrapServerPorts): void {
  new RpcServer(bootstrapProtocol, {
    host,
    clock,
    handle({ authCode: given }, stream) {
      const token = currentToken();
      const ends = [stream.channel.remote.peerId, host.peerId] as const;
      if (!isAuthenticated(token, given, bootstrapAuthParts('asker', ...ends))) throw otherToken(token, given);
      const own = token === undefined ? null : computeAuthCode(token, ...bootstrapAuthParts('answerer', ...ends));
      stream.send(bootstrapPoll.response, { ...state(), authCode: own });
    },
  }).start();
}

function otherToken(token: Uint8Array | undefined, given: Uint8Array | null): RequestError {
  const problem =
    token === undefined
      ? 'the remote node has no token'
      : given === null
        ? 'the remote node requires a token'
        : 'the remote node uses a different token';
  return new RequestError({ code: 'NOT_AUTHORISED', problem, hint: 'start all nodes with the same --token-file' });
}
