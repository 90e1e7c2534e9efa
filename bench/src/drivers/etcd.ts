import assert from 'node:assert/strict';
import { cpuUsOf } from '../../../e2e/src/cpu.ts';
import { EtcdClient } from '../../../e2e/src/etcd/client.ts';
import { Histogram } from '../../../e2e/src/histogram.ts';
import type { LoadGenerator } from '../client-process.ts';
import type { Order, RunReport, Traffic } from '../model.ts';
import { isPage } from '../traffic/senders.ts';

/** Sends puts and linearizable gets with etcd's Go client, which multiplexes all callers on one connection. */
export class EtcdGenerator implements LoadGenerator {
  readonly #program: string;
  #prepared: { readonly client: EtcdClient; readonly traffic: Traffic } | undefined;

  constructor(program: string) {
    this.#program = program;
  }

  async order(order: Order): Promise<RunReport[]> {
    if (order.type === 'prepare-traffic') {
      const { traffic } = order;
      await this.#prepared?.client.kill();
      this.#prepared = { client: new EtcdClient(this.#program, traffic.addresses[0] ?? ''), traffic };
      await this.#prepared.client.createKeys(traffic);
      return [];
    }
    assert.ok(order.type === 'run-traffic' && this.#prepared !== undefined, `etcd cannot run ${order.type} now`);
    const { client, traffic } = this.#prepared;
    const { keys, valueBytes, request } = traffic;
    const cpuUs = (): number => cpuUsOf([client.pid ?? 0]) ?? Number.NaN;
    const beforeUs = cpuUs();
    const writeShare = Number(request === 'SET' || request === 'store');
    const load = { callers: order.inFlightMax, keys, valueBytes, writeShare, putsAfterGet: isPage(request) };
    const latenciesUs = await client.load({ ...order, ...load });
    const histogram = new Histogram();
    for (const latencyUs of latenciesUs) histogram.record(latencyUs);
    const buckets = histogram.toArray();
    return [{ operations: histogram.count, errors: 0, firstError: undefined, cpuUs: cpuUs() - beforeUs, buckets }];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#prepared?.client.kill();
  }
}
