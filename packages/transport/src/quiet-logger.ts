import type { ComponentLogger, Logger } from '@libp2p/interface';

/** libp2p logs every frame, and its own logger is slower than this no-op even when disabled. */
const quiet: Logger = Object.assign(() => {}, {
  enabled: false,
  error: () => {},
  trace: () => {},
  newScope: () => quiet,
});

/** Discards libp2p's log. Errors and events already report its problems. */
export const quietLogger: ComponentLogger = { forComponent: () => quiet };
