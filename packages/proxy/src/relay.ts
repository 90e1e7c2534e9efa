import { senderOption } from '@holdfast/client/internal';
import { type ListenerCall, lateWrite, type RedisCommand, type RequestRoute } from '@holdfast/frontend';
import { type Failure, failureOf, isWrite, type Request, timeouts, transferMs } from '@holdfast/protocol';
import type { ProxyContext } from './context.ts';
import type { RemoteMessages } from './remote-messages.ts';
import type { Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';
import { WriteFence } from './write-fence.ts';

const noReplica: Failure = { code: 'INTERNAL', problem: 'a proxy has no replica, and no rights of its own' };
const stuck: Failure = { code: 'NO_QUORUM', problem: 'the cluster has not completed an earlier write' };
const CATCH_UP_POLL_MS = 50;

/** Sends the requests of the Redis front end to the cluster, each with the credential of its caller. */
export class Relay implements RequestRoute {
  readonly #context: ProxyContext;
  readonly #upstreams: Upstreams;
  readonly #messages: RemoteMessages;
  readonly #fence: WriteFence;

  constructor(context: ProxyContext, upstreams: Upstreams, messages: RemoteMessages) {
    this.#context = context;
    this.#upstreams = upstreams;
    this.#messages = messages;
    this.#fence = new WriteFence(context);
  }

  send(call: ListenerCall, timeoutMs: number): void {
    const upstream = this.#upstreams.of(call.principal);
    if (upstream === undefined || call.request.type === 'view') {
      call.fail(noReplica);
      return;
    }
    const request = publicFormOf(call.request);
    const waitMs = Math.max(
      timeoutMs,
      upstream.timeoutMs + ('units' in request ? transferMs(request.units.length) : 0),
    );
    if (isWrite(request)) void this.#write(upstream, call, request, waitMs);
    else settle(call, request, upstream.request(request, { timeoutMs: waitMs }));
  }

  async #write(upstream: Upstream, call: ListenerCall, first: Request, timeoutMs: number): Promise<void> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const earlier = this.#fence.orphans(timeoutMs);
    const signal = this.#fence.open(upstream, call);
    if (earlier !== undefined) await earlier;
    const subscribing = this.#messages.subscribing(upstream);
    if (subscribing !== undefined) await subscribing;
    // After a process pause, wait until pending socket input is read: the client may have given up and disconnected.
    while (call.awaitsCatchUp(clock.monotonicMs()))
      await new Promise<void>((resolve) => clock.after(CATCH_UP_POLL_MS, resolve));
    const spareMs = deadlineMs - clock.monotonicMs() - timeouts.attemptMsMin;
    if (spareMs < 0) return call.fail(stuck);
    // A busy leader may reply "not applied, try again". Stop retrying after half of `spareMs`. The write then fails as
    // not applied, and the client can safely resend it. An attempt closer to the deadline could time out, which would
    // leave the outcome unknown.
    call.start(spareMs / 2, (nowMs) => {
      const request = call.request.type === 'execute' ? publicFormOf(call.request) : first;
      const options = { timeoutMs: deadlineMs - nowMs, signal, reason: call.reason, [senderOption]: call };
      if (call.isLate(nowMs)) call.fail(lateWrite);
      else settle(call, request, upstream.request(request, options));
    });
  }
}

function settle(call: ListenerCall, { type }: Request, response: Promise<object>): void {
  response.then(
    (value) => call.reply(type, value),
    (error) => call.fail(failureOf(error)),
  );
}

/** Translates the front end's internal write commands into requests of Holdfast's client protocol. */
function publicFormOf(request: Request | RedisCommand): Request {
  if (request.type === 'execute') return { type: 'redis-write', units: request.input };
  if (request.type === 'refresh') return { type: 'redis-expire', id: request.id, ttlMs: request.ttlMs };
  if (request.type === 'flush') return { type: 'redis-begin-flush', database: request.database ?? null };
  if (request.type !== 'effects') return request;
  if (request.causes.length > 0) return { type: 'redis-flush', ids: request.causes.map(({ id }) => id) };
  const items = request.operations.map((operation) => {
    if (operation.type !== 'store') throw new Error(`the front end has proposed a ${operation.type} directly`);
    return { id: operation.id, data: operation.data, ttlMs: operation.ttlMs };
  });
  return { type: 'redis-set', items };
}
