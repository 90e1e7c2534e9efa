/** Lets new nodes in: checks that they may, shows them that this is the cluster they look for, hands out the id. */

import type { Logger } from '@holdfast/base';
import {
  type AuditLog,
  type Authenticator,
  type Credential,
  invalidCredential,
  passwordCredential,
} from '@holdfast/frontend';
import { problemOf, proof, RequestError, verifyProof } from '@holdfast/protocol';
import { type Clock, PeerError } from '@holdfast/replica';
import type { Channel, Host } from '@holdfast/transport';
import { Conversation } from '../rpc/conversation.ts';
import {
  challengeBytes,
  decodeJoinAsk,
  decodeJoinHello,
  encodeJoinChallenge,
  encodeJoinRefusal,
  encodeJoinReply,
  type JoinReply,
  type JoinRequest,
  joinProofParts,
  joinProtocol,
  nextSecretMarker,
} from './join-protocol.ts';

const joinsMax = 16;
const frameTimeoutMs = 5_000;
/** Strangers may call under as many keys as they like. */
const failuresMax = 256;

export interface JoinServerOptions {
  readonly host: Host;
  readonly clock: Clock;
  readonly clusterId: string;
  readonly authenticator: Authenticator;
  readonly randomBytes: (size: number) => Uint8Array;
  readonly log: Logger;
  readonly audit: Pick<AuditLog, 'action'>;
  /**
   * Gives the joiner an id and adds it as a learner, here or at the leader. The same (peerId, nonce) must get the same
   * id. RequestErrors reach the joiner, who tries again after NOT_READY, NO_QUORUM and OVERLOADED.
   */
  readonly allocate: (request: JoinRequest) => Promise<JoinReply>;
}

/** Serves `/holdfast/join/1`, the only thing besides the client protocol that strangers may speak. */
export class JoinServer {
  readonly #options: JoinServerOptions;
  readonly #conversations = new Set<Conversation>();
  /** What was last told of each peer: one that waits for a majority tries again twice a second. */
  readonly #failures = new Map<string, string>();

  constructor(options: JoinServerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.host.handle(joinProtocol, (channel) => void this.#serve(channel));
  }

  close(): void {
    for (const conversation of this.#conversations) conversation.abort(new PeerError('CLOSED', 'the node is stopping'));
  }

  async #serve(channel: Channel): Promise<void> {
    const { clock, log } = this.#options;
    const { peerId } = channel.remote;
    const conversation = new Conversation(channel, clock);
    try {
      if (this.#conversations.size >= joinsMax) {
        throw new RequestError({
          code: 'OVERLOADED',
          problem: `the limit of ${joinsMax} concurrent joins has been reached`,
        });
      }
      this.#conversations.add(conversation);
      const reply = await this.#admit(conversation, channel);
      conversation.send(encodeJoinReply(reply));
      this.#failures.delete(peerId);
      log('info', 'a node joined', { node: reply.nodeId, peerId });
    } catch (error) {
      this.#noteFailure(channel, problemOf(error));
      conversation.send(encodeJoinRefusal(error));
    }
    // The joiner closes when it has read the answer; one that does not is cut off.
    await conversation.next(frameTimeoutMs).catch(() => undefined);
    this.#conversations.delete(conversation);
    void conversation.close();
  }

  #noteFailure({ remote: { peerId, address } }: Channel, problem: string): void {
    if (this.#failures.get(peerId) === problem) return;
    if (this.#failures.size >= failuresMax) this.#failures.clear();
    this.#failures.set(peerId, problem);
    this.#options.log('warn', 'a join failed', { peerId, address, problem });
  }

  async #admit(conversation: Conversation, channel: Channel): Promise<JoinReply> {
    const { clusterId, authenticator, randomBytes, host, allocate } = this.#options;
    const { peerId, address, loopback } = channel.remote;
    const caller = { address, isLocal: loopback };
    const hello = decodeJoinHello(await conversation.next(frameTimeoutMs));
    // Tokens admit no members. The member proves itself first, so the joiner chooses the root secret.
    const wantsNext = nextSecretMarker.every((byte, i) => hello.challenge[i] === byte);
    const token = authenticator.rootSecrets.at(wantsNext ? -1 : 0);
    if (token === undefined && !loopback)
      throw refused('this member does not accept joins from other machines', noTokenHere);
    if (token === undefined && hello.hasToken)
      throw refused('a token was supplied, but this cluster does not use one', noTokenHere);
    const tokenRequired = token !== undefined && (hello.hasToken || authenticator.anonymous(caller) === undefined);
    // Refuses at once a joiner that needs a secret and has none.
    if (!hello.hasToken) await authenticator.authenticate(caller, []);
    const challenges = { joiner: hello.challenge, member: randomBytes(challengeBytes) };
    const peers = { joiner: peerId, member: host.peerId };
    const ownProof = tokenRequired ? proof(token, ...joinProofParts('member', peers, clusterId, challenges)) : null;
    const { member: challenge } = challenges;
    conversation.send(encodeJoinChallenge({ clusterId, challenge, tokenRequired, proof: ownProof }));
    const ask = decodeJoinAsk(await conversation.next(frameTimeoutMs));
    const credentials: Credential[] = [];
    if (tokenRequired) {
      const given = ask.proof ?? new Uint8Array(0);
      const isValid = verifyProof(token, given, ...joinProofParts('joiner', peers, clusterId, challenges));
      credentials.push(isValid ? passwordCredential(token) : invalidCredential);
    }
    const { principal } = await authenticator.authenticate(caller, credentials);
    const reply = await allocate({ peerId, nonce: ask.nonce, name: ask.name, address: ask.address });
    this.#options.audit.action(principal, 'join', 'ok', `nodeId=${reply.nodeId} name=${JSON.stringify(ask.name)}`);
    return reply;
  }
}

const noTokenHere =
  'start the members with --token-file and the same secret, or join without one from the same machine';

function refused(problem: string, hint: string): RequestError {
  return new RequestError({ code: 'NOT_AUTHORISED', problem, hint });
}
