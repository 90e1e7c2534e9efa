import type { Client } from '@holdfast/client';
import type { Probe, Subject } from '@holdfast/http';
import type { Gauges, Meters } from '@holdfast/monitoring';
import { type ClusterStatus, describe, type Overview } from '@holdfast/protocol';
import type { NodeConfig } from '../config.ts';
import { processGauges } from '../meters/process-gauges.ts';
import { type CurrentNode, starting } from './current-node.ts';

/** This node as its HTTP port sees it: from before it has opened its disk on, and through all its lives. */
export class HttpSubject implements Subject {
  readonly token: Uint8Array | undefined;
  readonly report: NodeConfig['log'];
  readonly meters: Meters;
  readonly #current: CurrentNode;
  #client: Client | undefined;

  constructor({ token, log }: NodeConfig, meters: Meters, current: CurrentNode) {
    this.token = token;
    this.report = log;
    this.meters = meters;
    this.#current = current;
  }

  client(): Client {
    const { node } = this.#current;
    if (node === undefined) throw starting();
    this.#client ??= node.client();
    return this.#client;
  }

  overview(): Overview {
    const { member } = this.#current;
    if (member === undefined) throw starting();
    return member.observation.overview();
  }

  async notReady(probe: Probe): Promise<string | undefined> {
    const { member } = this.#current;
    return member === undefined ? describe(starting().failure) : member.observation.problem(probe);
  }

  status(): ClusterStatus {
    const { member } = this.#current;
    if (member === undefined) throw starting();
    return member.status();
  }

  gauges(): Gauges {
    return { process: processGauges(), member: this.#current.member?.observation.gauges() };
  }
}
