/** The clients of one kind of workload. */
export interface Scenario {
  /** Resolves after `stop`. */
  run(): Promise<void>;
  stop(): void;
  /** Runs the final checks, once the cluster is healthy. @throws {Violation} */
  readAll(): Promise<void>;
}
