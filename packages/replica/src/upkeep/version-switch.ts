import type { Logger } from '@holdfast/base';
import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';

const LOOK_EVERY_MS = 1_000;
const COMMAND_TIMEOUT_MS = 5_000;

export interface VersionSwitchPorts {
  readonly nodeId: number;
  readonly isHeld: boolean;
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly isLeader: () => boolean;
  readonly hasLeader: () => boolean;
  readonly report: Logger;
}

/**
 * Rolling upgrades: registers in the log the newest state machine version this node can run and, on the leader,
 * switches to the newest that all members can run. A node that holds the upgrade registers the current version instead,
 * which binds leaders of every release, also while the node is down.
 */
export class VersionSwitch {
  readonly #ports: VersionSwitchPorts;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: VersionSwitchPorts) {
    this.#ports = ports;
  }

  start(): void {
    if (this.#isStopped) return;
    this.#timer = this.#ports.clock.after(LOOK_EVERY_MS, () => {
      // What fails now is tried again at the next look.
      void this.look()
        .catch(() => {})
        .then(() => this.start());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Does what is to be done now. @throws {RequestError} what a command of it failed with */
  async look(timeoutMs = COMMAND_TIMEOUT_MS): Promise<void> {
    const { nodeId, isHeld, machine, commands, isLeader, hasLeader, report } = this.#ports;
    if (!hasLeader()) return;
    const own = machine().member(nodeId);
    const max = isHeld ? machine().version : machine().versions.max;
    if (own !== undefined && own.machineVersion !== max) {
      const { name, address } = own;
      const update = { type: 'update-member', nodeId, name, address, machineVersion: max } as const;
      await commands.run(update, { timeoutMs });
    }
    const { version, commonVersion } = machine();
    if (!isLeader() || commonVersion <= version) return;
    const switched = await commands.run({ type: 'set-version', version: commonVersion }, { timeoutMs });
    report('info', 'every member has been upgraded; switched to a new state machine version', { ...switched });
  }
}
