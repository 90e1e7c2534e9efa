/**
 * How a proxy ends its connections. Its clients have no other server, and wait until the next process has started, so this
 * must be quick. They reconnect without an error if they find the connection closed before they send, so it is closed in a
 * pause: a close right behind a reply would cross the next command.
 */
import { type Clock, Threshold } from '@holdfast/base';
import type { Connection } from './connection.ts';

const pollMs = 5;
/** The pause in which a connection is closed at first. The longer the stop takes, the shorter a pause will do. */
const pauseMs = new Threshold('redis.stopPauseMs', 80, [1, 20]);
const pauseShrinksForMs = 450;
/** From then on, no connection may start another pipeline. */
const cutOffMs = new Threshold('redis.stopCutOffMs', 600, [1, 20]);
/** The further time for the rest of a pipeline. After a cut, some libraries send all of it again. */
const pipelineMs = new Threshold('redis.stopPipelineMs', 200, [0, 1]);
/** See `ClientSocket.end`. */
const lingerMs = 100;

/**
 * Resolves when all connections have closed, or after `timeoutMs`.
 * @param connections loses those that close, and gains those that finish a TLS handshake
 * @param hasSockets whether any socket is open, if only for a handshake
 */
export async function closeInPauses(
  connections: ReadonlyMap<number, Connection>,
  hasSockets: () => boolean,
  clock: Clock,
  timeoutMs: number,
): Promise<void> {
  const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => clock.after(delayMs, resolve));
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  const pausedSinceMs = new Map<Connection, number>();

  const mayClose = (connection: Connection): boolean => {
    const { waiter, isAtRest, lastReadAtMs } = connection;
    // It gets no reply, because a null would tell the client that its timeout has passed.
    if (waiter?.isBlocked === true && !waiter.isPopping) return true;
    const sinceMs = pausedSinceMs.get(connection);
    if (!isAtRest) pausedSinceMs.delete(connection);
    else if (sinceMs === undefined || sinceMs <= lastReadAtMs) pausedSinceMs.set(connection, clock.monotonicMs());
    else return pauseMs.isReachedBy(clock.monotonicMs() - sinceMs + (pauseMs.value * elapsedMs()) / pauseShrinksForMs);
    return false;
  };

  while ((connections.size > 0 || hasSockets()) && !cutOffMs.isReachedBy(elapsedMs())) {
    const open = [...connections.values()].filter(({ isEnding }) => !isEnding);
    // Subscribers go last, so that they get what the others still publish.
    const mayPublish = open.some(({ subscriptions }) => subscriptions === 0);
    for (const connection of open.filter(mayClose)) {
      if ((mayPublish && connection.subscriptions > 0) || cutOffMs.isReachedBy(elapsedMs())) continue;
      // One at a time, each right after a poll for input.
      await sleep(0);
      if (mayClose(connection)) connection.close(lingerMs);
    }
    await sleep(pollMs);
  }
  while (connections.size > 0 && elapsedMs() < cutOffMs.value + timeoutMs) {
    const isLate = pipelineMs.isReachedBy(elapsedMs() - cutOffMs.value);
    for (const connection of connections.values()) {
      if (!isLate) connection.closeAfterInput(lingerMs);
      // All other clients would wait for a subscriber that does not read.
      else if (connection.isEnding && connection.isOnlySendingMessages) connection.destroy();
      else connection.close(lingerMs);
    }
    await sleep(pollMs);
  }
}
