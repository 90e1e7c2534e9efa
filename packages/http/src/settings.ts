/** Settings of the HTTP listener. */
export interface HttpSettings {
  /** `host:port`; port 0 picks a free one. */
  readonly listen: string;
  /** If the port cannot be bound, log a warning and start without HTTP instead of failing. Default false. */
  readonly isOptional?: boolean | undefined;
  /** Maximum number of concurrent connections. Default 4,096. Memory and file descriptor limits may lower it. */
  readonly connectionsMax?: number | undefined;
  /** Additional hostnames allowed in the Host header. Unknown names are rejected to prevent DNS rebinding. */
  readonly names?: readonly string[] | undefined;
  /** PEM file with the TLS certificate and its chain; requires `keyFile`. Default: no TLS. */
  readonly certificateFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /**
   * PEM file with CA certificates. Clients then need a certificate that one of them has issued, except for `/livez`,
   * `/readyz` and `/metrics`.
   */
  readonly clientCaFile?: string | undefined;
  /** Interval between checks for a renewed certificate, which is loaded without a restart. Default 10,000. */
  readonly certificateCheckMs?: number | undefined;
}
