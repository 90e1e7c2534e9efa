/** The member's side of a join: authenticates both ends, then grants the new node an ID. */

import type { Logger } from '@holdfast/base';
import {
  type AuditLog,
  type Authenticator,
  type Credential,
  invalidCredential,
  passwordCredential,
} from '@holdfast/frontend';
import { computeAuthCode, problemOf, RequestError, verifyAuthCode } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host, Remote } from '@holdfast/transport';
import { RpcServer } from '../rpc/server.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { VERSION } from '../version.ts';
import {
  CHALLENGE_BYTES,
  type JoinHello,
  type JoinReply,
  type JoinRequest,
  joinAdmission,
  joinAuthParts,
  joinHandshake,
  joinProtocol,
} from './join-protocol.ts';

/** The limit on peers whose last join failure is remembered. A caller can generate any number of peer IDs. */
const FAILURES_MAX = 256;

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

export function joinServer(options: JoinServerOptions): RpcServer<JoinHello> {
  const { clusterId, authenticator, randomBytes, host, clock, allocate, audit, log } = options;
  /** The last failure logged for each peer. It suppresses repeats, since a joiner keeps retrying until there is a quorum. */
  const failures = new Map<string, string>();
  return new RpcServer(joinProtocol, { host, clock, handle: admit, onError: noteFailure });

  function noteFailure(error: unknown, { peerId, address }: Remote): void {
    const problem = problemOf(error);
    if (failures.get(peerId) === problem) return;
    if (failures.size >= FAILURES_MAX) failures.clear();
    failures.set(peerId, problem);
    log('warn', 'a join failed', { peerId, address, problem });
  }

  async function admit(hello: JoinHello, stream: RpcStream): Promise<void> {
    const { peerId, address, loopback } = stream.channel.remote;
    const caller = { address, isLocal: loopback };
    // A join is authenticated by a root secret, never an access token. During a rotation there are two. This node sends
    // its auth code before it can tell which one the joiner has, so the joiner chooses with `useNextSecret`.
    const token = authenticator.rootSecrets.at(hello.useNextSecret ? -1 : 0);
    if (token === undefined && !loopback)
      throw refused('this member does not accept joins from other machines', NO_TOKEN_HERE);
    if (token === undefined && hello.hasToken)
      throw refused('a token was supplied, but this cluster does not use one', NO_TOKEN_HERE);
    const tokenRequired = token !== undefined && (hello.hasToken || authenticator.anonymous(caller) === undefined);
    // Refuses at once a joiner that needs a secret and has none.
    if (!hello.hasToken) await authenticator.authenticate(caller, []);
    const challenges = { joiner: hello.challenge, member: randomBytes(CHALLENGE_BYTES) };
    const peers = { joiner: peerId, member: host.peerId };
    const ownAuthCode = tokenRequired
      ? computeAuthCode(token, ...joinAuthParts('member', peers, clusterId, challenges))
      : null;
    const { member: challenge } = challenges;
    stream.send(joinHandshake.response, {
      clusterId,
      challenge,
      tokenRequired,
      authCode: ownAuthCode,
      release: VERSION,
    });
    const { authCode: given, ...joiner } = await stream.receive(joinAdmission.request, joinProtocol.requestTimeoutMs);
    const credentials: Credential[] = [];
    if (tokenRequired) {
      const isValid =
        given !== null && verifyAuthCode(token, given, ...joinAuthParts('joiner', peers, clusterId, challenges));
      credentials.push(isValid ? passwordCredential(token) : invalidCredential);
    }
    const { principal } = await authenticator.authenticate(caller, credentials);
    const reply = await allocate({ ...joiner, peerId });
    audit.action(principal, 'join', 'ok', `nodeId=${reply.nodeId} name=${JSON.stringify(joiner.name)}`);
    stream.send(joinAdmission.response, reply);
    failures.delete(peerId);
    log('info', 'a node joined', { node: reply.nodeId, peerId });
  }
}

const NO_TOKEN_HERE =
  'start the members with --token-file and the same secret, or join without one from the same machine';

function refused(problem: string, hint: string): RequestError {
  return new RequestError({ code: 'NOT_AUTHORISED', problem, hint });
}
