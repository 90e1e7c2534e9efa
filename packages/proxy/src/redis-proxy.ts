import type { Timer } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import { isSocketPath, RequestService, Resources } from '@holdfast/frontend';
import { Meters } from '@holdfast/monitoring';
import { describe, problemOf, timeouts } from '@holdfast/protocol';
import {
  limitRedisMemory,
  type RedisBackend,
  type RedisListener,
  type ServerContext,
  SharedState,
  type Statistics,
} from '@holdfast/redis';
import { RemoteAccess } from '@holdfast/redis/proxy';
import { type ProxyContext, ProxyCounters, type ProxyPlatform, type ProxySettings } from './context.ts';
import { ProxyAuthenticator } from './proxy-authenticator.ts';
import { Relay } from './relay.ts';
import { RemoteChanges } from './remote-changes.ts';
import { RemoteMessages } from './remote-messages.ts';
import { Upstreams } from './upstreams.ts';

const CONNECT_RETRY_MS = 1_000;
/** How often the sliding windows of the latency and traffic metrics advance. */
const METER_TURN_MS = 10_000;
const PROBE_MS = 1_000;
const noPeers = { reachable: () => [], request: () => Promise.reject(new Error('a proxy has no peers')) };

/** Creates the Redis listener. The simulator supplies one that opens no socket. */
export type OpenListener = (backend: RedisBackend, statistics: Statistics) => RedisListener | Promise<RedisListener>;

/** A node's Redis front end, backed by the remote cluster instead of a local replica. It stores nothing. */
export class RedisProxy {
  readonly meters: Meters;
  readonly counters = new ProxyCounters();
  readonly upstreams: Upstreams;
  readonly #context: ProxyContext;
  readonly #requests: RequestService;
  readonly #authenticator: ProxyAuthenticator;
  readonly #messages: RemoteMessages;
  readonly #backend: RedisBackend;
  #listener: RedisListener | undefined;
  #releaseCaches: (() => void) | undefined;
  #meterTimer: Timer | undefined;
  #isStopping = false;

  private constructor(platform: ProxyPlatform, settings: ProxySettings) {
    const { clock, soon, random, randomBytes, memoryLimit, descriptorsMax } = platform;
    const { log, ignoredSettings } = settings;
    const context = { platform, clock, log, ignoredSettings, counters: this.counters };
    this.#context = context;
    const meters = new Meters(() => clock.monotonicMs(), clock.idleMs?.bind(clock));
    this.meters = meters;
    meters.info.provide('local-token', () => ({ tokenFileProblem: settings.localTokenProblem?.() }));
    const resources = new Resources({ clock, log, meters, memoryLimit, descriptorsMax, isProxy: true });
    const proxyId = Buffer.from(randomBytes(4)).toString('hex');
    const upstreams = new Upstreams(context, settings, { proxy: platform.gauges().version, proxyId });
    this.upstreams = upstreams;
    const server = (): ServerContext => this.listener.context;
    const changes = new RemoteChanges(context, upstreams, server);
    const messages = new RemoteMessages(context, upstreams, server);
    this.#messages = messages;
    const requests = new RequestService({
      route: () => new Relay(context, upstreams, messages),
      resources,
      clock,
      // A proxy's replies leave on the next tick, so recording them needs no further turn of the event loop.
      soon: (run) => process.nextTick(run),
      randomBytes,
      meter: meters.requests,
      log,
    });
    this.#requests = requests;
    this.#authenticator = new ProxyAuthenticator(context, settings, upstreams, requests.audit);
    requests.attachState({
      causeOf: (id) => changes.causeOf(id),
      committed() {
        const { index = 0, machineVersion: version = 0, replicas = 0 } = upstreams.some?.status ?? {};
        return { index, version, replicas };
      },
    });
    this.#backend = {
      authenticator: this.#authenticator,
      report: log,
      requests,
      soon,
      random,
      cluster: new RemoteAccess(changes, messages, { soon, upstreamOf: (principal) => upstreams.of(principal) }),
      clusterMode: settings.clusterMode,
      shared: new SharedState({ ...noPeers, clock }, random, (kind, name) => messages.onSubscription(kind, name)),
      hasStarted: () => true,
      health: () => (this.#isStopping ? 'draining' : upstreams.problem === undefined ? 'ready' : 'no_quorum'),
      // Always false: true would disconnect the clients so that they try another node, but they know only this proxy.
      isCutOff: () => false,
      otherListeners: async () => [],
      get timeMs() {
        const upstream = upstreams.some;
        return Math.floor(upstream === undefined ? clock.wallMs() : clock.monotonicMs() + upstream.timeOffsetMs);
      },
    };
  }

  /** Resolves once the proxy listens. It needs no cluster for that. */
  static async start(
    platform: ProxyPlatform,
    settings: ProxySettings,
    openListener: OpenListener,
  ): Promise<RedisProxy> {
    const proxy = new RedisProxy(platform, settings);
    const { meters } = proxy;
    proxy.#listener = await openListener(proxy.#backend, {
      meter: meters.redis,
      meters,
      gauges: () => ({ process: platform.gauges(), member: undefined }),
      countKeys: async () => {},
      keyspace: () => undefined,
    });
    proxy.#authenticator.isOnUnixSocket = isSocketPath(proxy.listener.address);
    const { resources, pauses } = proxy.#requests;
    proxy.#releaseCaches = limitRedisMemory(resources.memory, proxy.#backend.shared);
    resources.memory.start();
    if (settings.inheritsListener === true) pauses.startAfterPause();
    else pauses.start();
    proxy.#turnMeters();
    void proxy.#connectEarly();
    return proxy;
  }

  get listener(): RedisListener {
    if (this.#listener === undefined) throw new Error('the proxy does not listen yet');
    return this.#listener;
  }

  /**
   * Why commands would fail now; undefined if they would not. With no credential in use, it only checks that a node is
   * reachable.
   */
  async problem(): Promise<string | undefined> {
    if (this.#isStopping) return 'the proxy is stopping';
    const { accepted, problem, nodes } = this.upstreams;
    if (accepted.size > 0) return problem && describe(problem);
    const { clock, dialler } = this.#context.platform;
    const timeout = new AbortController();
    const timer = clock.after(PROBE_MS, () => timeout.abort());
    const reach = async (address: string): Promise<void> =>
      void (await dialler.dial(address, '/holdfast/client/1', { signal: timeout.signal })).close();
    try {
      await Promise.any(nodes.map(reach));
      return undefined;
    } catch (error) {
      return `no node answered at ${nodes.join(', ')}: ${problemOf((error as AggregateError).errors[0])}`;
    } finally {
      timer.cancel();
      timeout.abort();
    }
  }

  /**
   * Stops listening, gives the commands in progress time to finish, and closes the connections. Blocked clients get no
   * reply.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.listener.closeQuickly(timeouts.requestMs);
    this.#requests.close();
    this.#requests.resources.memory.stop();
    this.#releaseCaches?.();
    this.#meterTimer?.cancel();
    await this.#messages.flush();
    await this.upstreams.close();
    this.#requests.audit.flush();
  }

  /** If callers need no password, connects at startup, to learn their rights and the node addresses in advance. */
  async #connectEarly(): Promise<void> {
    const { anonymousCheck } = this.#authenticator;
    const { closing } = this.#requests;
    while (anonymousCheck.appliesTo({ address: '', isLocal: true }) && !closing.aborted) {
      try {
        return await anonymousCheck.run();
      } catch {
        await pause(this.#context.clock, CONNECT_RETRY_MS, closing);
      }
    }
  }

  readonly #turnMeters = (): void => {
    this.#meterTimer = this.#context.clock.after(METER_TURN_MS, this.#turnMeters);
    this.meters.turn();
    this.meters.redis.sample(this.#context.clock.monotonicMs());
  };
}
