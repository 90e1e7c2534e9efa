/**
 * Closes a stopping proxy's connections. This must be quick, because its clients have no other server until the next
 * process starts. Clients reconnect without an error if they find the connection closed before they send. So each
 * connection is closed while idle: a close right after a reply would race with the next command.
 */
import { type Clock, Threshold } from '@holdfast/base';
import type { RespConnection } from './resp-connection.ts';

const POLL_MS = 5;
/** How long a connection must be idle to be closed. The requirement shrinks as the stop proceeds. */
const pauseMs = new Threshold('redis.stopPauseMs', 80, [1, 20]);
const PAUSE_SHRINKS_FOR_MS = 450;
/** This long after the stop begins, no connection may start another pipeline. */
const cutOffMs = new Threshold('redis.stopCutOffMs', 600, [1, 20]);
/** Extra time to finish a pipeline. Some libraries resend the whole of an interrupted pipeline. */
const pipelineMs = new Threshold('redis.stopPipelineMs', 200, [0, 1]);
/** How long a closing socket still accepts input, to avoid a TCP reset. See `ClientSocket.end`. */
const LINGER_MS = 100;

/**
 * Resolves when all connections have closed, or after `cutOffMs` plus `timeoutMs`.
 * @param connections a live map, which changes as connections close or finish a TLS handshake
 * @param hasSockets whether any socket is open, if only for a handshake
 */
export async function closeInPauses(
  connections: ReadonlyMap<number, RespConnection>,
  hasSockets: () => boolean,
  clock: Clock,
  timeoutMs: number,
): Promise<void> {
  const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => clock.after(delayMs, resolve));
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  const pausedSinceMs = new Map<RespConnection, number>();

  const mayClose = (connection: RespConnection): boolean => {
    const { waiter, isAtRest, lastReadAtMs } = connection;
    // Close a blocked client without a reply, because a null reply would claim that its timeout has passed.
    if (waiter?.isBlocked === true && !waiter.isPopping) return true;
    const sinceMs = pausedSinceMs.get(connection);
    if (!isAtRest) pausedSinceMs.delete(connection);
    else if (sinceMs === undefined || sinceMs <= lastReadAtMs) pausedSinceMs.set(connection, clock.monotonicMs());
    else
      return pauseMs.isReachedBy(clock.monotonicMs() - sinceMs + (pauseMs.value * elapsedMs()) / PAUSE_SHRINKS_FOR_MS);
    return false;
  };

  while ((connections.size > 0 || hasSockets()) && !cutOffMs.isReachedBy(elapsedMs())) {
    const open = [...connections.values()].filter(({ isEnding }) => !isEnding);
    // Subscribers go last, so that they get what the others still publish.
    const mayPublish = open.some(({ subscriptions }) => subscriptions === 0);
    for (const connection of open.filter(mayClose)) {
      if ((mayPublish && connection.subscriptions > 0) || cutOffMs.isReachedBy(elapsedMs())) continue;
      // Yield before each close, so that newly arrived input is seen.
      await sleep(0);
      if (mayClose(connection)) connection.close(LINGER_MS);
    }
    await sleep(POLL_MS);
  }
  while (connections.size > 0 && elapsedMs() < cutOffMs.value + timeoutMs) {
    const isLate = pipelineMs.isReachedBy(elapsedMs() - cutOffMs.value);
    for (const connection of connections.values()) {
      if (!isLate) connection.closeAfterInput(LINGER_MS);
      // A subscriber that does not read would delay the restart for all other clients.
      else if (connection.isEnding && connection.isOnlySendingMessages) connection.destroy();
      else connection.close(LINGER_MS);
    }
    await sleep(POLL_MS);
  }
}
