/** A client and a request sink that tests of the client handler watch. */

import {
  clientAuthCode,
  clientFeatures,
  decodeChallenge,
  decodeErrorFrame,
  decodeReplyFrame,
  decodeWelcome,
  type Extensions,
  encodeAuthenticate,
  encodeCommandBody,
  encodeHello,
  encodeQuery,
  encodeRequestFrame,
  type Failure,
  frameKind,
  type HandshakeTranscript,
  type Hello,
  markNonce,
  operationCodes,
  type Query,
  type ReplyTarget,
  type RequestIdentity,
  type RequestOf,
  type RequestSink,
  storeCommand,
  type Welcome,
  type WireReply,
  type WireRequest,
} from '@holdfast/protocol';

import type { Channel } from '@holdfast/transport';
import { settled } from '../../../test-kit/src/manual-clock.ts';
import { bytes, joined } from '../../replica/test/messages.ts';
import { rootSecret } from '../../simulation/src/cluster/platform.ts';
import type { VirtualCluster } from '../../simulation/src/cluster/virtual-cluster.ts';

interface Submitted {
  readonly query?: Query;
  readonly identity?: RequestIdentity;
  readonly operationCode?: number;
  readonly timeoutMs: number;
  readonly target: ReplyTarget;
  readonly number: number;
}

export class TestSink implements RequestSink {
  readonly submitted: Submitted[] = [];

  submitWrite(
    identity: RequestIdentity,
    operationCode: number,
    _body: Uint8Array,
    timeoutMs: number,
    target: ReplyTarget,
    number: number,
  ): void {
    this.submitted.push({ identity, operationCode, timeoutMs, target, number });
  }

  submitQuery(query: Query, timeoutMs: number, target: ReplyTarget, number: number): void {
    this.submitted.push({ query, timeoutMs, target, number });
  }
}

const clientNonce = markNonce(bytes(32));

export class TestClient {
  readonly frames: Uint8Array[] = [];
  readonly replies: WireReply[] = [];
  replyFrames = 0;
  welcome: Welcome | undefined;
  refused: Failure | undefined;
  isClosed = false;
  /** Set once the node has sent its challenge. */
  transcript: HandshakeTranscript | undefined;
  /** The root secret with which the client answers the challenge. */
  secret: Uint8Array | undefined;
  /** What it sends with that answer. If undefined, it leaves the challenge unanswered. */
  extensions: Extensions | undefined = clientFeatures;
  readonly channel: Channel;
  readonly #peerId: string;

  constructor(channel: Channel, peerId = channel.selfId ?? '') {
    this.channel = channel;
    this.#peerId = peerId;
    channel.onFrame = (frame) => {
      const kind = frameKind(frame);
      if (kind === 'challenge') this.#authenticate(frame);
      if (kind === 'welcome') this.welcome = decodeWelcome(frame);
      if (kind === 'error') this.refused = decodeErrorFrame(frame);
      if (kind !== 'replies') return;
      this.replyFrames += 1;
      this.replies.push(...decodeReplyFrame(frame));
    };
    channel.onClose = () => {
      this.isClosed = true;
    };
  }

  /** Connects to a node of a simulated cluster with the root secret. */
  static async connect(cluster: VirtualCluster, address: string): Promise<TestClient> {
    const host = cluster.world.clientHost();
    const client = new TestClient(await cluster.complete(host.dial(address, '/holdfast/client/1', {})), host.peerId);
    client.secret = rootSecret;
    await client.hello();
    await cluster.until(() => client.welcome !== undefined);
    return client;
  }

  async hello(fields: Partial<Hello> = {}): Promise<void> {
    const hello: Hello = {
      protocolVersion: 1,
      clientId: bytes(16),
      createdMs: null,
      clusterId: null,
      nonce: clientNonce,
      ...fields,
    };
    this.channel.send(encodeHello(hello));
    await settled();
  }

  async send(...requests: WireRequest[]): Promise<void> {
    this.channel.send(joined(encodeRequestFrame(requests)));
    await settled();
  }

  #authenticate(challenge: Uint8Array): void {
    const { clusterId, nonce: nodeNonce } = decodeChallenge(challenge);
    const { channel, secret, extensions } = this;
    const peers = { clientPeerId: this.#peerId, nodePeerId: channel.remote.peerId };
    this.transcript = { clusterId, ...peers, clientNonce, nodeNonce };
    const authCodes =
      secret === undefined ? [] : [{ tokenName: null, authCode: clientAuthCode(secret, this.transcript) }];
    if (extensions !== undefined) channel.send(encodeAuthenticate({ authCodes, extensions }));
  }
}

export function store(number: number, fields: Partial<RequestOf<'store'>> = {}): WireRequest {
  const command = { ...storeCommand(`session-${number}`, bytes(10), {}), ...fields };
  const body = encodeCommandBody(command);
  return { number, operationCode: operationCodes.store, timeoutMs: 1_000, sequence: number, lowestUnanswered: 1, body };
}

export function get(number: number): WireRequest {
  const body = encodeQuery({ type: 'get', id: 'session', stale: false });
  return { number, operationCode: operationCodes.get, timeoutMs: 500, sequence: 0, lowestUnanswered: 0, body };
}

export function status(number: number): WireRequest {
  return { ...get(number), operationCode: operationCodes.status, body: encodeQuery({ type: 'status' }) };
}

export function slowlog(number: number): WireRequest {
  const body = encodeQuery({ type: 'slowlog', limit: 10, token: null, reset: false });
  return { ...get(number), operationCode: operationCodes.slowlog, body };
}

export function code(reply: WireReply | undefined): string | undefined {
  return reply === undefined || reply.ok ? undefined : reply.failure.code;
}
