/** Connections and commands of the Redis listener since the process started. */
export class RedisMeter {
  /** Open now. */
  connections = 0;
  acceptedConnections = 0;
  /** Refused at the connection limit. */
  rejectedConnections = 0;
  errorReplies = 0;
  readonly #commands = new Map<string, number>();

  /** @param name from the command table, never from a client: it becomes a metric label */
  countCommand(name: string): void {
    this.#commands.set(name, (this.#commands.get(name) ?? 0) + 1);
  }

  /** Calls by command name. */
  get commands(): ReadonlyMap<string, number> {
    return this.#commands;
  }

  get commandsTotal(): number {
    return [...this.#commands.values()].reduce((sum, calls) => sum + calls, 0);
  }
}
