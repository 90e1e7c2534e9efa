/** How to bring up three nodes of one system. */
import type { SystemName } from '../model.ts';
import type { Scene } from '../processes.ts';

export interface RunningSystem {
  readonly name: SystemName;
  /** `host:port` of every node a client may use. */
  readonly addresses: readonly string[];
  /** Their listeners for the Redis protocol, if they have any. */
  readonly redisAddresses?: readonly string[];
  /** A token for Redis clients, if the nodes have a root secret. */
  readonly password?: string | undefined;
  /** Index of the node that leads now: the pipelined client of every system talks to that one. */
  leader(): Promise<number>;
  /** Sets or removes a policy with `--touch-after 1%` for all keys. */
  skipRefreshes?(isOn: boolean): Promise<unknown>;
  /** Kills a node, and resolves to a function that starts it again. */
  kill?(index: number): Promise<() => Promise<void>>;
  /** Ends what `start` opened in this process. */
  close?(): Promise<void>;
}

export interface System {
  readonly name: SystemName;
  /** Program that must be installed; undefined for our own. */
  readonly program: string | undefined;
  start(scene: Scene, program: string): Promise<RunningSystem>;
}
