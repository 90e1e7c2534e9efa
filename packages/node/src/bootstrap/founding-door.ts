import { proof, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { RpcServer } from '../rpc/server.ts';
import { foundingPoll, foundingProofParts, foundingProtocol, isProved, type Standing } from './founding-protocol.ts';

export interface FoundingDoorPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly token: () => Uint8Array | undefined;
  /** This node's bootstrap state, as persisted on disk. */
  readonly standing: () => Standing;
}

/** Serves read-only bootstrap polls, from before this node belongs to a cluster until its process ends. */
export function openFoundingDoor({ host, clock, token: currentToken, standing }: FoundingDoorPorts): void {
  new RpcServer(foundingProtocol, {
    host,
    clock,
    handle({ proof: given }, stream) {
      const token = currentToken();
      const ends = [stream.channel.remote.peerId, host.peerId] as const;
      if (!isProved(token, given, foundingProofParts('asker', ...ends))) throw otherToken(token, given);
      const own = token === undefined ? null : proof(token, ...foundingProofParts('answerer', ...ends));
      stream.send(foundingPoll.response, { ...standing(), proof: own });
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
