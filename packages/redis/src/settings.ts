/** Where a node answers the Redis protocol, and how. */
export interface RedisSettings {
  /** `host:port`; port 0 picks a free one. */
  readonly listen: string;
  /** `host:port` at which all clients reach this very node. Only with it do nodes that stop move clients here. */
  readonly advertise?: string;
  /** The operator's certificate with its chain, and its key, as PEM files. Without them nothing is encrypted. */
  readonly certificateFile?: string;
  readonly keyFile?: string;
  /** How often these files are looked at: a renewed certificate is taken without a restart. Default 10,000. */
  readonly certificateCheckMs?: number;
  /** `host:port` where the questions of clients to a Redis Sentinel are answered. Default: nowhere. */
  readonly sentinel?: string;
  /** `host:port` at which clients reach the Sentinel port, if a port mapping changes it. */
  readonly sentinelAdvertise?: string;
  /** Databases that are caches. Every node should have the same: the leader sees to it. Default: none, nothing is evicted. */
  readonly caches?: readonly CacheSettings[];
}

/** A database whose keys may go. */
export interface CacheSettings {
  /** 1 to 15. Database 0 has the sessions of native clients, too. */
  readonly database: number;
  /** Of ids and data. Beyond it, keys that were used longest ago are deleted. */
  readonly sizeBytesMax: number;
  /** Keys without an expiry are deleted when nobody has used them for so long. Default: never. */
  readonly unusedMsMax?: number;
}
