/** A node without a cluster: speaks the client protocol over a real host, and answers as a test tells it to. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Advice,
  type Answers,
  type Authenticate,
  type Challenge,
  type ClientCommand,
  decodeAuthenticate,
  decodeCommandBody,
  decodeHello,
  decodeIdentify,
  decodeQuery,
  decodeRequestFrame,
  type Extensions,
  encodeAdvice,
  encodeChallenge,
  encodeLeader,
  encodeReplyFrame,
  encodeResponse,
  encodeWelcome,
  type Failure,
  type FailureCode,
  frameKind,
  type Hello,
  isClientCommandCode,
  nodeAuthCode,
  nodeFeatures,
  type Operation,
  type Request,
  RequestError,
  verifierOf,
  verifyClientAuthCode,
  type Welcome,
  type WireReply,
  type WireRequest,
} from '@holdfast/protocol';
import { type Channel, createHost, type Host } from '@holdfast/transport';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { refuseClient } from '../../node/src/clients/client-listener.ts';
import { setTimeout } from '../../transport/src/timers.ts';
import { pingRequest } from '../src/connections/probes.ts';
import { Client, type ClientOptions } from '../src/index.ts';

/** A request as the node got it. */
export interface Got {
  readonly request: Request;
  readonly wire: WireRequest;
  readonly hello: Hello;
  /** The number of the frame that carried the request on its channel, from 1. */
  readonly frame: number;
  readonly channel: Channel;
}

export type Outcome = Failure | 'silence' | { readonly answer: object };

export class FakeNode {
  readonly host: Host;
  readonly got: Got[] = [];
  readonly hellos: Hello[] = [];
  readonly channels = new Set<Channel>();
  clusterId = 'cluster-1';
  logTimeMs = 1_700_000_000_000;
  token: Uint8Array | undefined;
  members: Welcome['members'] = [];
  name = 'n1';
  /** Added to those that every node sends. */
  extensions: Extensions = {};
  /** The leader that the node reports. */
  leader: string | null = null;
  /** If set, sent instead of a challenge. */
  refusal: Failure | undefined;
  silentHandshake = false;
  /** The number of probes that it got. They are not in `got`. */
  probes = 0;
  cancellations = 0;
  /** The channels on which it answers neither requests nor probes. */
  isDead: (channel: Channel) => boolean = () => false;
  /** How long its replies take. */
  delayMs = 0;
  probeFailure: Failure | undefined;
  /** How each request ends; default: with `responseFor`. */
  decide: (got: Got) => Outcome = ({ request }) => ({ answer: responseFor(request) });

  constructor(host: Host) {
    this.host = host;
    host.handle('/holdfast/client/1', (channel) => this.#accept(channel), { anyone: true });
  }

  get address(): string {
    return this.host.address ?? assert.fail('it does not listen');
  }

  /** The sequence numbers of the received writes, in order. */
  get sequences(): number[] {
    return this.got.map(({ wire }) => wire.sequence).filter((sequence) => sequence > 0);
  }

  /** Resolves once `got` holds this many requests. */
  async received(count: number): Promise<void> {
    while (this.got.length < count) await sleep(2);
  }

  #accept(channel: Channel): void {
    this.channels.add(channel);
    channel.onClose = () => this.channels.delete(channel);
    channel.onFrame = (frame) => {
      if (this.silentHandshake) return;
      const hello = decodeHello(frame);
      this.hellos.push(hello);
      if (this.refusal !== undefined) return refuseClient(channel, this.refusal);
      const challenge = { clusterId: this.clusterId, nonce: new Uint8Array(randomBytes(32)) };
      channel.send(encodeChallenge(challenge));
      channel.onFrame = (next) => this.#welcome(channel, hello, challenge, decodeAuthenticate(next));
    };
  }

  #welcome(channel: Channel, first: Hello, challenge: Challenge, { authCodes }: Authenticate): void {
    const transcript = {
      clusterId: challenge.clusterId,
      clientPeerId: channel.remote.peerId,
      nodePeerId: this.host.peerId,
      clientNonce: first.nonce,
      nodeNonce: challenge.nonce,
    };
    const verifier = this.token && verifierOf(this.token);
    if (verifier && !authCodes.some(({ authCode }) => verifyClientAuthCode(verifier, authCode, transcript))) {
      refuseClient(channel, { code: 'NOT_AUTHORISED', problem: 'wrong token', hint: '' });
      return;
    }
    const { name, logTimeMs, leader, members } = this;
    channel.send(
      encodeWelcome({
        protocolVersion: 1,
        ...challenge,
        name,
        logTimeMs,
        leader,
        members,
        tokenRequired: false,
        authCode: verifier === undefined ? null : nodeAuthCode(verifier, transcript),
        extensions: { ...nodeFeatures, ...this.extensions },
      }),
    );
    let hello = first;
    let frames = 0;
    channel.onFrame = (next) => {
      if (frameKind(next) === 'confirm' || frameKind(next) === 'read-clock') return;
      if (frameKind(next) === 'cancel') this.cancellations += 1;
      else if (frameKind(next) === 'identify') hello = { ...hello, ...decodeIdentify(next) };
      else this.#serve(channel, hello, ++frames, next);
    };
  }

  #serve(channel: Channel, hello: Hello, frame: number, bytes: Uint8Array): void {
    const replies: WireReply[] = [];
    for (const wire of decodeRequestFrame(bytes)) {
      const { operationCode, body } = wire;
      const request = isClientCommandCode(operationCode)
        ? (decodeCommandBody(operationCode, body) as ClientCommand)
        : decodeQuery(operationCode, body);
      const got = { request, wire, hello, frame, channel };
      if (wire.number === pingRequest.number) {
        if (!this.isDead(channel)) this.answer(got, { answer: { items: [] } });
        continue;
      }
      const isProbe = wire.number === 0;
      if (isProbe) this.probes += 1;
      else this.got.push(got);
      if (this.isDead(channel)) continue;
      const outcome = isProbe ? (this.probeFailure ?? { answer: { logTimeMs: 0, wallOffsetMs: 0 } }) : this.decide(got);
      if (outcome !== 'silence') replies.push(replyTo(got, outcome));
    }
    // In no particular order: replies are told apart by their numbers.
    const send = (): void => channel.send(...encodeReplyFrame(replies.reverse()));
    if (replies.length === 0) return;
    if (this.delayMs === 0) send();
    else setTimeout(send, this.delayMs).unref();
  }

  /** Responds to a request whose outcome was `silence`. */
  answer(got: Got, outcome: Exclude<Outcome, 'silence'> = { answer: responseFor(got.request) }): void {
    got.channel.send(...encodeReplyFrame([replyTo(got, outcome)]));
  }

  /** Tells its clients that another node leads. */
  sendLeader(address: string | null): void {
    this.leader = address;
    for (const channel of this.channels) channel.send(encodeLeader(address));
  }

  advise(advice: Advice | null): void {
    this.extensions = advice === null ? {} : { advice };
    for (const channel of this.channels) channel.send(encodeAdvice(advice));
  }

  /** Breaks every channel, as a crash would. */
  breakAll(): void {
    for (const channel of this.channels) channel.abort(new Error('crash'));
  }
}

function replyTo({ request, wire }: Got, outcome: Exclude<Outcome, 'silence'>): WireReply {
  const { number } = wire;
  if (!('answer' in outcome)) return { number, ok: false, failure: outcome };
  return { number, ok: true, body: encodeResponse(request.type, outcome.answer as Answers[Operation]) };
}

/** A plausible response; a session's data is its ID. */
function responseFor(request: Request): object {
  switch (request.type) {
    case 'get':
      return { id: request.id, data: Buffer.from([0xa0 + request.id.length, ...Buffer.from(request.id)]), metadata };
    case 'delete':
      return { deleted: request.ids.length, left: 0 };
    case 'count':
      return { count: 7 };
    default:
      return metadata;
  }
}

const clients: Client[] = [];
const nodes: FakeNode[] = [];

export async function startNode(listen = '127.0.0.1:0'): Promise<FakeNode> {
  const node = new FakeNode(await createHost({ listen }));
  nodes.push(node);
  return node;
}

export function clientOf(to: readonly (FakeNode | string)[], options: Partial<ClientOptions> = {}): Client {
  const addresses = to.map((node) => (typeof node === 'string' ? node : node.address));
  const client = new Client({ nodes: addresses, ...options });
  clients.push(client);
  return client;
}

export async function closeAll(): Promise<void> {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await Promise.all(nodes.splice(0).map(({ host }) => host.close()));
}

/** For `assert.rejects`. */
export const withCode = (code: FailureCode) => (error: unknown) => {
  assert.ok(error instanceof RequestError, String(error));
  assert.equal(error.code, code, error.message);
  return true;
};
