/** Members ping each other on the connection that Raft uses. The response is the peer's own measurements. */
import type { Clock } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { Host } from '@holdfast/transport';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { withStream } from '../rpc/client.ts';
import type { Protocol } from '../rpc/protocol.ts';
import { added, boolean, each, integer, list, members, message, nested } from '../rpc/schema.ts';
import { RpcServer } from '../rpc/server.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { RecentWaits } from './recent-waits.ts';

const SILENCE_MS = 4_000;
/** The shortest round trip in this window is the baseline, which is attributed to distance and not to slowness. */
const DISTANCE_SECONDS = 60;
/** A ping's delay is `round trip - JITTER_FACTOR * baseline`. The factor allows distant members more jitter. */
const JITTER_FACTOR = 1.5;

export interface PingReport {
  /** The responder's fsync latency. */
  readonly diskMs: number;
  /** The responder's ping delay to each peer; see `JITTER_FACTOR`. */
  readonly delays: readonly { readonly nodeId: NodeId; readonly delayMs: number }[];
  readonly canLead: boolean;
  /** How often the responder wants all members to ping. */
  readonly intervalMs: number;
  /** When slow leaders last tried to transfer leadership, on the cluster-wide clock, newest first. */
  readonly handOversAtMs: readonly number[];
  /** The responder looks healthy again, and `canLead` is false only because it was slow a short while ago. */
  readonly isRecovering?: boolean | undefined;
}

const ping = message('the ping', 1_024, members<Record<never, never>>({}));
const response = message(
  'the response to a ping',
  16_384,
  members<PingReport>({
    diskMs: integer,
    delays: list(members({ nodeId: integer, delayMs: integer })),
    canLead: boolean,
    intervalMs: integer,
    handOversAtMs: nested(each(integer)),
    isRecovering: added(boolean),
  }),
);
const pingProtocol: Protocol<object, 'members'> = {
  id: '/holdfast/ping/1',
  callers: 'members',
  request: ping,
  dialTimeoutMs: SILENCE_MS,
  requestTimeoutMs: SILENCE_MS,
  streamsMax: 64,
  refuse: () => undefined,
};

export interface PingPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly directory: MemberDirectory;
}

export function pingServer(ports: PingPorts, report: () => PingReport): RpcServer<object, 'members'> {
  return new RpcServer(pingProtocol, {
    ...ports,
    async handle(_first, stream, { nodeId }) {
      do stream.send(response, report());
      while ((await stream.receive(ping, SILENCE_MS)) && !ports.directory.isRemoved(nodeId));
    },
  });
}

/** Pings one peer for as long as it is connected. */
export class Pinger {
  /** Undefined while the peer is silent. */
  report: PingReport | undefined;
  /** When the last ping that the peer answered was sent. The link has worked in both directions since then. */
  confirmedAtMs: number | undefined;
  readonly delays = new RecentWaits();
  readonly #ports: PingPorts;
  readonly #nodeId: NodeId;
  readonly #closing = new AbortController();
  /** The shortest round trip of each second, newest first. */
  #shortestMs: number[] = [];
  #sentAtMs: number[] = [];
  #stream: RpcStream | undefined;
  #isRunning = false;

  constructor(ports: PingPorts, nodeId: NodeId) {
    this.#ports = ports;
    this.#nodeId = nodeId;
  }

  /** The shortest round trip of the last minute; infinite without samples. */
  get roundTripMs(): number {
    return Math.min(...this.#shortestMs);
  }

  send(): void {
    if (this.#stream === undefined) return;
    this.#sentAtMs.push(this.#ports.clock.monotonicMs());
    this.#stream.send(ping, {});
  }

  /** Call it every second. It starts a new second of samples, and opens the stream if there is none. */
  endSecond(): void {
    this.delays.endSecond();
    this.#shortestMs = [Number.POSITIVE_INFINITY, ...this.#shortestMs].slice(0, DISTANCE_SECONDS);
    if (!this.#isRunning) void this.#connect();
  }

  close(): void {
    this.#closing.abort();
  }

  async #connect(): Promise<void> {
    const { host, clock, directory } = this.#ports;
    const peer = directory.get(this.#nodeId);
    if (peer === undefined) return;
    this.#isRunning = true;
    const ports = { host, clock, signal: this.#closing.signal };
    await withStream(ports, pingProtocol, peer, (stream) => this.#read(stream)).catch(() => {});
    this.#stream = undefined;
    this.report = undefined;
    this.#isRunning = false;
  }

  async #read(stream: RpcStream): Promise<never> {
    this.#stream = stream;
    this.#sentAtMs = [];
    this.send();
    for (;;) {
      this.report = await stream.receive(response, SILENCE_MS);
      const nowMs = this.#ports.clock.monotonicMs();
      this.confirmedAtMs = this.#sentAtMs.shift() ?? nowMs;
      const tookMs = nowMs - this.confirmedAtMs;
      this.#shortestMs[0] = Math.min(this.#shortestMs[0] ?? tookMs, tookMs);
      this.delays.add(tookMs - JITTER_FACTOR * this.roundTripMs);
    }
  }
}
