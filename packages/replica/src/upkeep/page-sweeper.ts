import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';

const INTERVAL_MS = 500;
const COMMAND_TIMEOUT_MS = 5_000;
/** A few milliseconds of work on every node. */
const PAGES_PER_COMMAND = 256;

interface PageSweeperPorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly isLeader: () => boolean;
}

/** On the leader, frees the pages of deleted and trimmed collections, one bounded command at a time. */
export class PageSweeper {
  readonly #ports: PageSweeperPorts;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: PageSweeperPorts) {
    this.#ports = ports;
  }

  start(): void {
    if (this.#isStopped) return;
    // The queue is replicated, so after a failure the next sweep or the next leader continues.
    const again = (): void => this.start();
    this.#timer = this.#ports.clock.after(INTERVAL_MS, () => void this.#sweep().then(again, again));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #sweep(): Promise<void> {
    const { machine, commands, isLeader } = this.#ports;
    while (!this.#isStopped && isLeader() && machine().hasGarbage) {
      await commands.run({ type: 'reclaim', pages: PAGES_PER_COMMAND }, { timeoutMs: COMMAND_TIMEOUT_MS });
    }
  }
}
