import { problemOf, proof, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Channel, Host } from '@holdfast/transport';
import { Conversation } from '../rpc/conversation.ts';
import {
  decodeQuestion,
  encodeFoundingRefusal,
  encodeStanding,
  foundingProofParts,
  foundingProtocol,
  isProved,
  type Standing,
} from './founding-protocol.ts';

const frameTimeoutMs = 2_000;
const servedMax = 64;

export interface FoundingDoorPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly token: Uint8Array | undefined;
  /** What this node is, as its disk has it. */
  readonly standing: () => Standing;
}

/** Tells other nodes how this one stands, from before it belongs to a cluster until its process ends. Changes nothing. */
export function openFoundingDoor({ host, clock, token, standing }: FoundingDoorPorts): void {
  let served = 0;

  async function answer(channel: Channel): Promise<void> {
    const conversation = new Conversation(channel, clock);
    served += 1;
    try {
      const ends = [channel.remote.peerId, host.peerId] as const;
      const given = decodeQuestion(await conversation.next(frameTimeoutMs));
      if (!isProved(token, given, foundingProofParts('asker', ...ends))) throw otherToken(token, given);
      const own = token === undefined ? null : proof(token, ...foundingProofParts('answerer', ...ends));
      conversation.send(encodeStanding(own, standing()));
    } catch (error) {
      const failure = { code: 'INTERNAL', problem: problemOf(error) } as const;
      conversation.send(encodeFoundingRefusal(error instanceof RequestError ? error : new RequestError(failure)));
    }
    // The asker closes when it has read the answer; one that does not is cut off.
    await conversation.next(frameTimeoutMs).catch(() => undefined);
    served -= 1;
    void conversation.close();
  }

  host.handle(foundingProtocol, (channel) => {
    if (served >= servedMax)
      channel.abort(new Error(`the limit of ${servedMax} concurrent bootstrap requests has been reached`));
    else void answer(channel);
  });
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
