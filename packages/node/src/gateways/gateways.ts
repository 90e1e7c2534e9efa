import { isLoopback, joinHostPort, splitHostPort } from '@holdfast/base';
import type { Authenticator } from '@holdfast/frontend';
import {
  type Backend,
  localPrincipal,
  Requester,
  RequestService,
  retryingRoute,
  rootPrincipal,
} from '@holdfast/frontend';
import { HttpListener } from '@holdfast/http';
import { cacheDatabases, type Meters } from '@holdfast/monitoring';
import { invalid } from '@holdfast/protocol';
import {
  CacheKeeper,
  databaseOf,
  type Health,
  infoText,
  limitRedisMemory,
  MasterNames,
  ProxyService,
  type RedisListener,
  SentinelListener,
  type ServerContext,
  type SharedState,
  type Statistics,
  serverContext,
  type Topology,
} from '@holdfast/redis';
import { electionTimeoutMs } from '@holdfast/replica';
import { defaults, type NodeConfig, type SecretsReload } from '../config.ts';
import type { Member } from '../member.ts';
import type { Platform } from '../platform.ts';
import type { EmbeddedNode, ServingNode } from '../running-node.ts';
import { createAuthenticator, useRootSecrets } from '../start/authentication.ts';
import { createResources } from '../start/resources.ts';
import { type CurrentNode, httpBackend, redisBackend, sharedRedisState } from './backends.ts';
import type { OwnRedisListener } from './redis-peers.ts';

/** A node's HTTP and Redis listeners, which stay open across in-process restarts. */
export class Gateways {
  readonly meters: Meters;
  readonly requests: RequestService;
  readonly authenticator: Authenticator;
  readonly #platform: Platform;
  readonly #config: NodeConfig;
  readonly #current: CurrentNode = { member: undefined, node: undefined };
  readonly #shared: SharedState;
  readonly #masterNames = new MasterNames();
  readonly #releaseCaches: () => void;
  readonly #ignoredSettings: string[] = [];
  #tokenFileProblem: string | undefined;
  #areOpen = false;
  #isClosing = false;
  #http: HttpListener | undefined;
  #redis: RedisListener | undefined;
  #redisInfo: ServerContext | undefined;
  #sentinel: SentinelListener | undefined;
  #caches: CacheKeeper | undefined;

  constructor(platform: Platform, config: NodeConfig, meters: Meters) {
    const { clock, soon, randomBytes } = platform;
    this.#platform = platform;
    this.#shared = sharedRedisState(platform, this.#current);
    this.#config = config;
    this.meters = meters;
    meters.requests.slowLog.latencyMs = config.slowlogThresholdMs ?? defaults.slowlogThresholdMs;
    const resources = createResources(platform, config, meters);
    this.#releaseCaches = limitRedisMemory(resources.memory, this.#shared);
    resources.memory.start();
    this.requests = new RequestService({
      route: retryingRoute,
      cacheDatabases: () => cacheDatabases(meters.info.current),
      electionTimeoutMs: electionTimeoutMs(config.tickMs),
      resources,
      clock,
      soon,
      randomBytes,
      meter: meters.requests,
      log: config.log,
    });
    this.requests.pauses.start();
    this.authenticator = createAuthenticator(clock, config, meters, this.requests.audit);
    for (const problem of config.ignoredSettings ?? []) this.reportIgnored(problem);
    meters.info.provide('settings', () => ({
      ignoredSettings: [...this.#ignoredSettings, ...(config.changedSettings?.() ?? [])],
      tokenFileProblem: this.#tokenFileProblem,
    }));
  }

  /** Logs a setting that is not in effect, and reports it to the health checks. */
  readonly reportIgnored = (problem: string): void => {
    if (this.#ignoredSettings.includes(problem)) return;
    this.#ignoredSettings.push(problem);
    this.#config.log('warn', problem);
  };

  readonly reloadSecrets = (reload: SecretsReload): void => {
    this.#tokenFileProblem = 'problem' in reload ? reload.problem : undefined;
    if ('secrets' in reload) this.#setRootSecrets(...reload.secrets);
  };

  readonly #setRootSecrets: EmbeddedNode['setRootSecrets'] = (current, next) => {
    if (this.authenticator.rootSecrets.length === 0)
      throw invalid('this node has no root secret', 'restart it with a token');
    useRootSecrets(this.authenticator, this.#config.log, current, next);
    this.requests.audit.action(rootPrincipal('this node'), 'set-root-secrets', 'ok', `count=${next ? 2 : 1}`);
  };

  /** Sets the `Member` (the replica and its services) behind the listeners. Undefined while the node starts or restarts. */
  set member(member: Member | undefined) {
    this.#current.member = member;
    if (member !== undefined) return;
    this.requests.detach();
    this.authenticator.useTokens(undefined);
  }

  /**
   * Opens the listeners as soon as the node's listen address is known, before startup completes. Supervisors and
   * operators can then query the starting node's status, and clients learn that they should wait.
   * @param advertised the node's advertised address, if set. The HTTP listener accepts its host name too.
   * @throws {RequestError} VALIDATION
   */
  async open(nodeListen: string, advertised: string | undefined): Promise<void> {
    if (this.#areOpen) return;
    this.#areOpen = true;
    const { http, redis, log: report } = this.#config;
    const backend: Backend = {
      authenticator: this.authenticator,
      report,
      requests: this.requests,
      hasStarted: () => this.#current.node !== undefined,
    };
    if (http !== undefined) {
      const listen = http.listen ?? defaultHttpAddress(nodeListen);
      const names = [...(http.names ?? []), ...(advertised === undefined ? [] : [hostOf(advertised)])];
      const subject = httpBackend(this.#platform, backend, this.#current, this.meters);
      this.#http = await HttpListener.open({ ...http, listen, names }, subject);
      if (this.#http === undefined && (http.certificateFile ?? http.names) !== undefined) {
        this.reportIgnored(`the --http-* options are ignored, because HTTP cannot listen on ${listen}`);
      }
    }
    const subject = redisBackend(this.#platform, backend, this.#current, this.#shared, this.#health);
    const statistics: Statistics = {
      meter: this.meters.redis,
      meters: this.meters,
      gauges: () => ({ process: this.#platform.process.gauges(), member: this.#current.member?.observation.gauges() }),
      countKeys: this.#countKeys,
      keyspace: () => {
        void this.#countKeys();
        return this.#current.member?.observation.census.known;
      },
    };
    const serveProxies = (service: ProxyService): void => {
      this.requests.proxies = service;
      this.meters.info.provide('proxy-settings', () => ({ ignoredProxySettings: service.settings.current }));
    };
    if (redis === undefined) {
      this.#redisInfo = serverContext(subject, statistics);
      serveProxies(new ProxyService(this.#redisInfo, subject.cluster));
      return;
    }
    const listener = await this.#platform.openRedisListener(redis, subject, statistics);
    this.#redisInfo = listener.context;
    serveProxies(new ProxyService(listener.context, subject.cluster));
    this.#redis = listener;
    this.meters.info.provide('redis-listener', () => ({
      redisAddress: redis.advertise ?? reachedAt(listener.address, advertised ?? nodeListen),
      redisCertificateNotBeforeMs: listener.certificate?.validity.notBeforeMs,
      redisCertificateNotAfterMs: listener.certificate?.validity.notAfterMs,
      redisCertificateIsClientCa: listener.certificate?.validity.isClientCa,
      redisCertificateProblem: listener.certificate?.reloadProblem,
    }));
    if (redis.sentinel === undefined) return;
    const { openSentinelListener = SentinelListener.open } = this.#platform;
    this.#sentinel = await openSentinelListener(redis.sentinel, {
      authenticator: this.authenticator,
      resources: this.requests.resources,
      sentinelAddress: () =>
        this.#current.node === undefined ? null : this.#sentinelAddress(this.#current.node.advertised),
      certificate: listener.certificate,
      plaintext: redis.plaintext,
      topology: () => this.#topology(redis.advertise ?? listener.address),
      listedName: redis.sentinelName,
      names: this.#masterNames,
    });
  }

  /** @param nodeAddress the node's advertised address */
  redisForPeers(nodeAddress: string): OwnRedisListener {
    const advertised = this.#config.redis?.advertise;
    return {
      offer: () => {
        if (this.#redis === undefined || this.#health() !== 'ready') return null;
        const address = advertised ?? reachedAt(this.#redis.address, nodeAddress);
        return { address, isAdvertised: advertised !== undefined };
      },
      endpoints: () => ({ redis: this.#masterAddress(nodeAddress), sentinel: this.#sentinelAddress(nodeAddress) }),
      masterNames: this.#masterNames,
      refreshSentinel: () => this.#sentinel?.refresh(),
      // This node has gone out of service. Disconnect its Redis clients, because most of them ask a Sentinel for the
      // new master only when they reconnect.
      onWithdrawn: () => {
        if (this.#sentinel !== undefined && !this.#isClosing) void this.#redis?.sendClientsAway(this.#graceMs);
      },
      shared: this.#shared,
      info: (requester, args) => (this.#redisInfo === undefined ? '' : infoText(this.#redisInfo, requester, args)),
    };
  }

  /**
   * The advertised address of the HTTP listener. A wildcard host is replaced by the node's own.
   * @param nodeAddress the node's advertised address
   */
  httpAddress(nodeAddress: string): string | null {
    return this.#http === undefined ? null : reachedAt(this.#http.address, nodeAddress);
  }

  /** Attaches a node that has started, and returns it with its listeners' addresses. */
  serve(node: ServingNode): EmbeddedNode {
    this.#current.node = node;
    this.#shared.start(this.#platform.clock);
    this.#caches = this.#keepCaches(node);
    // Counts the keys now, so that the first INFO does not wait for it.
    if (this.#redis !== undefined) void this.#countKeys();
    const http = this.httpAddress(node.advertised);
    return {
      ...node,
      ...(http !== null && { http }),
      ...(this.#redis && { redis: this.#redis.address }),
      setRootSecrets: this.#setRootSecrets,
      stop: async () => {
        await this.#closeRedis();
        // Stop retrying requests, and end event streams, while their clients can still be answered.
        this.requests.close();
        // HTTP closes last, so that it can report that the node is stopping.
        await node.stop().finally(() => this.#closeRest());
      },
    };
  }

  /** Closes the listeners after a failed start. */
  async close(): Promise<void> {
    await this.#closeRedis();
    this.requests.close();
    await this.#closeRest();
  }

  async #closeRest(): Promise<void> {
    this.requests.resources.memory.stop();
    this.#releaseCaches();
    await this.#http?.close();
    this.authenticator.useTokens(undefined);
    this.requests.audit.flush();
  }

  readonly #countKeys: Statistics['countKeys'] = async () =>
    this.#current.member?.observation.census.totals(databaseOf).catch(() => undefined);

  /**
   * The Sentinel address to advertise. If Sentinel and Redis listen on the same host, it defaults to the host of
   * --redis-advertise, which is the name in their certificate.
   */
  #sentinelAddress(nodeAddress: string): string | null {
    const { redis } = this.#config;
    if (redis === undefined || this.#sentinel === undefined) return null;
    if (redis.sentinelAdvertise !== undefined) return redis.sentinelAdvertise;
    const { address } = this.#sentinel;
    if (redis.advertise !== undefined && hostOf(address) === hostOf(redis.listen)) {
      return joinHostPort(hostOf(redis.advertise), splitHostPort(address).port);
    }
    return reachedAt(address, redis.advertise ?? nodeAddress);
  }

  /** The address that Sentinels report if this node is the master. Null unless it is ready for Redis clients. */
  #masterAddress(nodeAddress: string): string | null {
    if (this.#redis === undefined || this.#health() !== 'ready') return null;
    const { address } = this.#redis;
    // If the node advertises a loopback address, do not substitute it for the Redis listener's wildcard host (0.0.0.0).
    // A Sentinel replaces the wildcard with the address at which its client reached it.
    return (
      this.#config.redis?.advertise ?? (isLoopback(hostOf(nodeAddress)) ? address : reachedAt(address, nodeAddress))
    );
  }

  #topology(ownAddress: string): Topology {
    const topology = this.#current.member?.sentinels.topology() ?? { master: undefined, sentinels: [] };
    const { master } = topology;
    // If nodes on different hosts serve Redis on loopback, the master's address can equal this node's own. That address
    // would lead the client to this node, so report no master while this node is not ready.
    if (master === ownAddress && this.#health() !== 'ready') return { ...topology, master: undefined };
    // If this node is the master and the only Sentinel, keep any wildcard host (0.0.0.0), so that each client gets the
    // host that it dialed. A fixed host is needed only when several Sentinels must give the same answer.
    const { node } = this.#current;
    const isOwn = node !== undefined && master === this.#masterAddress(node.advertised);
    return isOwn && topology.sentinels.length === 0 ? { ...topology, master: ownAddress } : topology;
  }

  readonly #health = (): Health => {
    const health = this.#current.member?.observation.readiness.health ?? 'not_ready';
    return this.#isClosing && health === 'ready' ? 'draining' : health;
  };

  get #graceMs(): number | undefined {
    return this.#current.member?.observation.readiness.drainGraceMs;
  }

  #keepCaches(node: ServingNode): CacheKeeper {
    return new CacheKeeper(this.#config.redisCaches ?? this.#config.redis?.caches ?? [], {
      requester: new Requester(this.requests, { ...localPrincipal('cache eviction'), role: 'app' }),
      nowMs: () => this.#current.member?.timeMs ?? this.#platform.clock.wallMs(),
      onEvicted: (keys) => {
        this.meters.redis.evictedKeys += keys;
      },
      isLeader: () => this.#current.member?.status().leader === node.name,
      report: this.#config.log,
    });
  }

  /** Redirects clients to another node before closing. Commands already received still get their replies. */
  async #closeRedis(): Promise<void> {
    this.#isClosing = true;
    this.#caches?.stop();
    this.#shared.stop();
    await this.#current.member?.sentinels.exchange();
    await this.#sentinel?.close();
    // Keep listening while clients leave, or a load balancer's health check would fail and cut their connections.
    if (this.#graceMs !== undefined) await this.#redis?.sendClientsAway(this.#graceMs);
    await this.#redis?.close();
  }
}

function reachedAt(listen: string, nodeAddress: string): string {
  const { host, port } = splitHostPort(listen);
  return host === '0.0.0.0' || host === '::' ? joinHostPort(hostOf(nodeAddress), port) : listen;
}

function hostOf(address: string): string {
  return splitHostPort(address).host;
}

/** The default HTTP address: loopback at the node's port plus 1,000, so that nodes on one machine do not collide. */
function defaultHttpAddress(nodeListen: string): string {
  const { port } = splitHostPort(nodeListen);
  if (port === 0) return '127.0.0.1:0';
  return `127.0.0.1:${port + (port > 64_535 ? -1_000 : 1_000)}`;
}
