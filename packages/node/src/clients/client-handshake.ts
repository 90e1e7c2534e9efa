/** The node's side of the handshake: extended if the client offers it, basic with clients before 0.2.0. */
import {
  decodeAuthenticate,
  decodeHello,
  decodeProof,
  type Extensions,
  encodeChallenge,
  encodeWelcome,
  type Hello,
  handshakeProof,
  isSameProof,
  nodeProof,
  nonceBytes,
  offersExtended,
  type ProvenHandshake,
  protocolVersion,
  RequestError,
  verifierOf,
  verifyClientProof,
  type Welcome,
} from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';

export interface HandshakePorts {
  readonly selfPeerId: string;
  readonly clusterId: string;
  readonly token: Uint8Array | undefined;
  readonly randomBytes: (size: number) => Uint8Array;
  /** The current state of this node and the cluster, for a new client. */
  readonly welcome: () => Pick<Welcome, 'name' | 'logTimeMs' | 'leader' | 'members' | 'extensions'>;
}

/** The result of a successful handshake. */
export interface AcceptedClient {
  readonly clientId: Uint8Array;
  readonly bornMs: number;
  /** Empty after a basic handshake. */
  readonly extensions: Extensions;
}

export class ClientHandshake {
  readonly #channel: Channel;
  readonly #ports: HandshakePorts;
  readonly #onAccepted: (client: AcceptedClient) => void;
  #next: (frame: Uint8Array) => void = (frame) => this.#receiveHello(decodeHello(frame));

  constructor(channel: Channel, ports: HandshakePorts, onAccepted: (client: AcceptedClient) => void) {
    this.#channel = channel;
    this.#ports = ports;
    this.#onAccepted = onAccepted;
  }

  /** @throws {RequestError} why the connection must be closed */
  receive(frame: Uint8Array): void {
    const step = this.#next;
    this.#next = unexpectedFrame;
    step(frame);
  }

  #receiveHello(hello: Hello): void {
    const { clusterId, token, randomBytes, selfPeerId } = this.#ports;
    const { remote } = this.#channel;
    if (hello.clusterId !== null && hello.clusterId !== clusterId) {
      throw new RequestError({ code: 'WRONG_CLUSTER', expected: hello.clusterId, actual: clusterId });
    }
    if (token === undefined && !remote.loopback) throw notAuthorised('this node serves its own machine only');
    const transcript = {
      clusterId,
      clientPeerId: remote.peerId,
      nodePeerId: selfPeerId,
      clientNonce: hello.nonce,
      nodeNonce: randomBytes(nonceBytes),
    };
    if (offersExtended(hello.nonce)) this.#extended(hello, transcript);
    else this.#basic(hello, transcript);
  }

  /** The client authenticates first, and learns nothing about the members or the secret until it has. */
  #extended(hello: Hello, transcript: ProvenHandshake): void {
    const { clusterId, nodeNonce: nonce } = transcript;
    this.#channel.send(encodeChallenge({ clusterId, nonce }));
    this.#next = (frame) => {
      const { proofs, extensions } = decodeAuthenticate(frame);
      const { token } = this.#ports;
      let proof: Uint8Array | null = null;
      if (token !== undefined && (proofs.length > 0 || !this.#channel.remote.loopback)) {
        const verifier = verifierOf(token);
        if (!proofs.some((given) => verifyClientProof(verifier, given.proof, transcript))) {
          throw notAuthorised(proofs.length > 0 ? 'the token is not the one of this cluster' : 'a token is required');
        }
        proof = nodeProof(verifier, transcript);
      }
      const about = { extensions: {}, ...this.#ports.welcome() };
      this.#channel.send(encodeWelcome({ protocolVersion, clusterId, ...about, nonce, tokenRequired: false, proof }));
      this.#onAccepted({ ...identityOf(hello, about.logTimeMs), extensions });
    };
  }

  #basic(hello: Hello, transcript: ProvenHandshake): void {
    const { clusterId, nodeNonce: nonce } = transcript;
    const { token } = this.#ports;
    const { extensions: _unsupported, ...about } = this.#ports.welcome();
    const tokenRequired = token !== undefined && !this.#channel.remote.loopback;
    const proof = token === undefined ? null : handshakeProof(token, 'node', transcript);
    this.#channel.send(encodeWelcome({ protocolVersion, clusterId, ...about, nonce, tokenRequired, proof }));
    const client = { ...identityOf(hello, about.logTimeMs), extensions: {} };
    // A local client may send a proof although none is required; a wrong one is refused all the same.
    this.#next = (frame) => {
      const given = decodeProof(frame);
      if (token !== undefined && !isSameProof(given, handshakeProof(token, 'client', transcript))) {
        throw notAuthorised('the token is not the one of this cluster');
      }
      if (tokenRequired) this.#onAccepted(client);
    };
    if (!tokenRequired) this.#onAccepted(client);
  }
}

function identityOf({ clientId, bornMs }: Hello, logTimeMs: number): Pick<AcceptedClient, 'clientId' | 'bornMs'> {
  // Copied: a view would keep the frame alive as long as the connection.
  return { clientId: new Uint8Array(clientId), bornMs: bornMs ?? logTimeMs };
}

function unexpectedFrame(): never {
  throw new RequestError({
    code: 'VALIDATION',
    problem: 'unexpected frame in the handshake',
    hint: 'authenticate once, and wait for the welcome',
  });
}

function notAuthorised(problem: string): RequestError {
  const hint = "give the cluster's token with --token-file or HOLDFAST_TOKEN_FILE";
  return new RequestError({ code: 'NOT_AUTHORISED', problem, hint });
}
