/** The requests that a connection sends on its own behalf. Each kind has a reserved request number. */
import { encodeQuery, encodeRequestFrame, operationCodes, timeouts, type WireRequest } from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';

function requestOf(number: number, type: 'time' | 'members'): WireRequest {
  const [operationCode, timeoutMs] = [operationCodes[type], timeouts.client.probeMs];
  return { number, operationCode, timeoutMs, sequence: 0, lowestUnanswered: 0, body: encodeQuery({ type }) };
}

/** Checks a node's health with the cheapest linearizable read. Every access role permits it. */
export const probeRequest: WireRequest = requestOf(0, 'time');
/** Measures a node's distance with a query that it answers without its peers. Every access role permits it. */
export const pingRequest: WireRequest = requestOf(0xffff_ffff, 'members');

/** One of these requests, in flight. */
export class Probe {
  readonly sentAtMs: number;
  resolve: (isServed: boolean) => void = () => {};
  readonly result: Promise<boolean> = new Promise((resolve) => {
    this.resolve = resolve;
  });

  constructor(channel: Channel, request: WireRequest, nowMs: number) {
    this.sentAtMs = nowMs;
    channel.send(...encodeRequestFrame([request]));
  }
}
