/** One line of `INFO commandstats`. */
export class CommandStats {
  readonly name: string;
  calls = 0;
  /** The total time from reading each command to having its reply. */
  totalMs = 0;
  /**
   * Commands refused before execution, such as for their argument count or the connection's state. They do not count as
   * calls.
   */
  rejected = 0;
  failed = 0;

  constructor(name: string) {
    this.name = name;
  }
}

/** Connections and commands of the Redis listener since the process started. */
export class RedisMeter {
  /** Open now. */
  connections = 0;
  acceptedConnections = 0;
  /** Connections that arrived at the connection limit, including those of administrators, who are still served. */
  rejectedConnections = 0;
  errorReplies = 0;
  /** The rate between the last two calls of `sample`. */
  commandsPerSecond = 0;
  /** Keys evicted from databases used as LRU caches while this node was the leader. */
  evictedKeys = 0;
  receivedBytes = 0;
  sentBytes = 0;
  readonly commands = new Map<string, CommandStats>();
  #sampled: { readonly atMs: number; readonly total: number } | undefined;

  sample(atMs: number): void {
    const now = { atMs, total: this.commandsTotal };
    const last = this.#sampled ?? now;
    this.commandsPerSecond = (1_000 * (now.total - last.total)) / (atMs - last.atMs || 1);
    this.#sampled = now;
  }

  /** @param name from the command table, never from a client: it becomes a metric label */
  statsOf(name: string): CommandStats {
    let stats = this.commands.get(name);
    if (stats === undefined) {
      stats = new CommandStats(name);
      this.commands.set(name, stats);
    }
    return stats;
  }

  get commandsTotal(): number {
    return [...this.commands.values()].reduce((sum, { calls }) => sum + calls, 0);
  }
}
