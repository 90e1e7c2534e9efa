import type { Clock, Logger } from '@holdfast/base';
import { ConnectionMeter, MemoryMeter } from '@holdfast/monitoring';
import { ConnectionLimits } from './connection-limits.ts';
import { MemoryBudget, type MemoryBudgetPorts } from './memory-budget.ts';

export interface ResourcesPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly meters?: { readonly memory: MemoryMeter; readonly connections: ConnectionMeter };
  readonly memoryLimit?: MemoryBudgetPorts['limit'];
  readonly isProxy?: boolean;
  readonly descriptorsMax?: number | undefined;
}

/** The memory and descriptors that a node's listeners share. If unlimited, only each listener's own limits apply. */
export class Resources {
  readonly memory: MemoryBudget;
  readonly connections: ConnectionLimits;

  constructor({ clock, log, meters, memoryLimit, descriptorsMax, isProxy }: ResourcesPorts) {
    const meter = meters?.memory ?? new MemoryMeter();
    this.memory = new MemoryBudget({ clock, log, meter, limit: memoryLimit, isProxy });
    this.connections = new ConnectionLimits({
      clock,
      log,
      meter: meters?.connections ?? new ConnectionMeter(),
      memoryLimitBytes: this.memory.limitBytes,
      descriptorsMax,
    });
  }
}
