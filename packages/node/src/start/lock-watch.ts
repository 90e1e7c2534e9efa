import type { Clock } from '@holdfast/replica';
import type { DataDirectory } from '@holdfast/storage';

/** The poll interval. If the lock is removed, two processes may share the directory for about this long. */
const CHECK_MS = 1_000;

export interface LockWatch {
  /** Resolves with the cause when this node loses its exclusive lock. */
  readonly lost: Promise<Error>;
  stop(): void;
}

export function watchLock(directory: DataDirectory, clock: Clock): LockWatch {
  let isStopped = false;
  let stopTimer = () => {};
  const lost = new Promise<Error>((resolve) => {
    const poll = () =>
      directory.checkLock().then(pollLater, (error: Error) => {
        if (!isStopped) resolve(error);
      });
    const pollLater = () => {
      if (isStopped) return;
      const timer = clock.after(CHECK_MS, () => void poll());
      stopTimer = () => timer.cancel();
    };
    pollLater();
  });
  return {
    lost,
    stop() {
      isStopped = true;
      stopTimer();
    },
  };
}
