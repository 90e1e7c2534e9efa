import type { Logger } from '@holdfast/base';
import type { SessionMachine } from '@holdfast/sessions';
import type { Engine } from '@holdfast/storage';
import type { Clock, Timer } from '../time/clock.ts';

/** The pause after each slice, normally up to 1 MiB, which limits scrubbing to about 40 MiB per second. */
const PAUSE_MS = 25;
/** The pause during a backup or snapshot transfer, which needs the CPU and verifies the same rows anyway. */
const YIELDING_PAUSE_MS = 1_000;
const INTERVAL_MS = 86_400_000;

interface ScrubberPorts {
  readonly machine: () => Pick<SessionMachine, 'verify'>;
  readonly engine: Pick<Engine, 'scrub'>;
  readonly isSendingState: () => boolean;
  readonly clock: Clock;
  readonly report: Logger;
  readonly onFatal: (error: unknown) => void;
}

/** Reads the engine's data after startup and then daily, to find damage before a request does. */
export class Scrubber {
  readonly #ports: ScrubberPorts;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: ScrubberPorts) {
    this.#ports = ports;
  }

  start(): void {
    this.#run().catch((error) => {
      if (!this.#isStopped) this.#ports.onFatal(error);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #run(): Promise<void> {
    const { machine, engine, isSendingState, clock, report } = this.#ports;
    const pause = () => this.#sleep(isSendingState() ? YIELDING_PAUSE_MS : PAUSE_MS);
    for (;;) {
      const beganMs = clock.monotonicMs();
      await machine().verify(pause);
      await engine.scrub?.(pause);
      if (this.#isStopped) return;
      report('info', 'the stored state passed verification', { tookMs: Math.round(clock.monotonicMs() - beganMs) });
      await this.#sleep(INTERVAL_MS);
    }
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (!this.#isStopped) this.#timer = this.#ports.clock.after(delayMs, resolve);
    });
  }
}
