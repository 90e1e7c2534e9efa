/** A client and a request sink that tests of the client handler watch. */

import {
  decodeErrorFrame,
  decodeReplyFrame,
  decodeWelcome,
  encodeAuthCode,
  encodeCommandBody,
  encodeHello,
  encodeQuery,
  encodeRequestFrame,
  type Failure,
  frameKind,
  type Hello,
  handshakeAuthCode,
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

export class TestClient {
  readonly frames: Uint8Array[] = [];
  readonly replies: WireReply[] = [];
  replyFrames = 0;
  welcome: Welcome | undefined;
  refused: Failure | undefined;
  isClosed = false;
  readonly channel: Channel;

  constructor(channel: Channel) {
    this.channel = channel;
    channel.onFrame = (frame) => {
      const kind = frameKind(frame);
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
    const client = new TestClient(await cluster.complete(host.dial(address, '/holdfast/client/1', {})));
    await client.hello();
    await cluster.until(() => client.welcome !== undefined);
    const { clusterId, nonce: nodeNonce } = client.welcome as Welcome;
    const peers = { clientPeerId: host.peerId, nodePeerId: client.channel.remote.peerId };
    const handshake = { clusterId, ...peers, clientNonce: bytes(32), nodeNonce };
    client.channel.send(encodeAuthCode(handshakeAuthCode(rootSecret, 'client', handshake)));
    return client;
  }

  async hello(fields: Partial<Hello> = {}): Promise<void> {
    const hello: Hello = {
      protocolVersion: 1,
      clientId: bytes(16),
      createdMs: null,
      clusterId: null,
      nonce: bytes(32),
      ...fields,
    };
    this.channel.send(encodeHello(hello));
    await settled();
  }

  async send(...requests: WireRequest[]): Promise<void> {
    this.channel.send(joined(encodeRequestFrame(requests)));
    await settled();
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
