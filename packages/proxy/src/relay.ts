import { lateWrite, type RedisCommand, type RequestOrigin, type RequestRelay } from '@holdfast/frontend';
import {
  type EffectsAnswer,
  type Failure,
  failureOf,
  isWrite,
  type Request,
  RequestError,
  timeouts,
  transferMs,
} from '@holdfast/protocol';
import type { ProxyContext } from './context.ts';
import type { RemoteMessages } from './remote-messages.ts';
import type { Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';
import { type OpenWrite, WriteFence } from './write-fence.ts';

const notFound: Failure = { code: 'NOT_FOUND', id: '' };
const noReplica: Failure = { code: 'INTERNAL', problem: 'a proxy has no replica, and no rights of its own' };
const deferred: Failure = { code: 'OVERLOADED', problem: 'the write was deferred repeatedly, and nothing was written' };
const stuck: Failure = { code: 'NO_QUORUM', problem: 'the cluster has not completed an earlier write' };
const CATCH_UP_POLL_MS = 50;

/** Sends the requests of the Redis front end to the cluster, each with the credential of its caller. */
export class Relay implements RequestRelay {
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

  readonly send: RequestRelay['send'] = (origin, given, timeoutMs, target, others = []) => {
    const upstream = this.#upstreams.of(origin.principal);
    if (upstream === undefined || given.type === 'view') {
      target.fail(0, noReplica);
      return;
    }
    const request = publicFormOf(given);
    const waitMs = Math.max(
      timeoutMs,
      upstream.timeoutMs + ('units' in request ? transferMs(request.units.length) : 0),
    );
    const origins = [origin, ...others];
    const answer: Promise<object | undefined> = isWrite(request)
      ? this.#write(upstream, request, waitMs, origins)
      : upstream.request(request, { timeoutMs: waitMs });
    answer.then(
      (value) => {
        for (const { sender } of origins) sender?.onProgress(this.#context.clock.monotonicMs());
        if (value === undefined) target.fail(0, notFound);
        else target.reply(0, request.type, value);
      },
      (error) => target.fail(0, failureOf(error)),
    );
  };

  async #write(upstream: Upstream, request: Request, timeoutMs: number, origins: RequestOrigin[]): Promise<object> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const earlier = this.#fence.orphans(timeoutMs);
    const write = this.#fence.open(upstream, origins);
    let failure: Failure | undefined;
    try {
      if (earlier !== undefined) await earlier;
      const subscribing = this.#messages.subscribing(upstream);
      if (subscribing !== undefined) await subscribing;
      // After a pause of the proxy, the close of a client that has given up may wait behind its write.
      while (origins.some(({ sender }) => sender?.awaitsCatchUp(clock.monotonicMs())))
        await new Promise<void>((resolve) => clock.after(CATCH_UP_POLL_MS, resolve));
      if (deadlineMs - clock.monotonicMs() < timeouts.attemptMsMin) throw new RequestError(stuck);
      return await this.#apply(write, request, deadlineMs);
    } catch (error) {
      failure = failureOf(error);
      throw error;
    } finally {
      this.#fence.close(write, failure);
    }
  }

  async #apply({ upstream, origins, signal }: OpenWrite, request: Request, deadlineMs: number): Promise<object> {
    const { clock } = this.#context;
    for (let nowMs = clock.monotonicMs(); deadlineMs - nowMs >= timeouts.attemptMsMin; nowMs = clock.monotonicMs()) {
      if (origins.some((origin) => origin.isLate(nowMs))) throw new RequestError(lateWrite);
      const answer = await upstream.request(request, { timeoutMs: deadlineMs - nowMs, signal });
      // A deferral is the recorded result of that request ID and has written nothing, so the write needs a new ID.
      if ((answer as Partial<EffectsAnswer>).outcome !== 'retry') return answer;
    }
    throw new RequestError(deferred);
  }
}

/** The client operation for one of the front end's internal commands. */
function publicFormOf(request: Request | RedisCommand): Request {
  if (request.type === 'execute') return { type: 'redis-write', units: request.input };
  if (request.type === 'refresh') return { type: 'redis-expire', id: request.id, ttlMs: request.ttlMs };
  if (request.type === 'flush') return { type: 'redis-begin-flush', database: request.scope?.db ?? null };
  if (request.type !== 'effects') return request;
  if (request.causes.length > 0) return { type: 'redis-flush', ids: request.causes.map(({ id }) => id) };
  const items = request.operations.map((operation) => {
    if (operation.type !== 'store') throw new Error(`the front end has proposed a ${operation.type} directly`);
    return { id: operation.id, data: operation.data, ttlMs: operation.ttlMs };
  });
  return { type: 'redis-set', items };
}
