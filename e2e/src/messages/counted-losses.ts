/** Matches lost messages with the moments at which a proxy counted a possible loss. */
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { ProxyProcess } from '../proxy-process.ts';
import type { Loss } from './numbered-messages.ts';

const POLL_MS = 100;
/** A proxy may count a loss this long before or after the interruption that its subscriber sees. */
const SLACK_MS = 1_000;
const metrics = { gap: 'holdfast_proxy_message_gaps_total', unconfirmed: 'holdfast_proxy_unconfirmed_messages_total' };

/** One increment of a counter of the proxy at `port`, between two readings. */
export interface Count {
  readonly kind: keyof typeof metrics;
  readonly port: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Reads the proxies' counters until `action` has ended. */
export async function countsDuring<T>(
  proxies: readonly ProxyProcess[],
  action: () => Promise<T>,
): Promise<[T, Count[]]> {
  const counts: Count[] = [];
  const newReader = async (proxy: ProxyProcess, kind: Count['kind']): Promise<() => Promise<void>> => {
    let fromMs = performance.now();
    let seen = await proxy.metric(metrics[kind]);
    return async () => {
      const startMs = performance.now();
      const value = await proxy.metric(metrics[kind]);
      for (; seen < value; seen += 1) counts.push({ kind, port: proxy.port, fromMs, untilMs: performance.now() });
      fromMs = startMs;
    };
  };
  const readers = await Promise.all(
    proxies.flatMap((proxy) => [newReader(proxy, 'gap'), newReader(proxy, 'unconfirmed')]),
  );
  let isOver = false;
  const poll = async (): Promise<void> => {
    for (let isLast = false; !isLast;) {
      isLast = isOver;
      await sleep(POLL_MS);
      await Promise.all(readers.map((read) => read()));
    }
  };
  const acting = action().finally(() => {
    isOver = true;
  });
  const [result] = await Promise.all([acting, poll()]);
  return [result, counts];
}

/** Whether, around the loss, the subscriber's proxy counted a gap, or the publisher's counted each message as unconfirmed. */
export function isCounted(loss: Loss, counts: readonly Count[]): boolean {
  const near = counts.filter(
    ({ fromMs, untilMs }) => untilMs >= loss.fromMs - SLACK_MS && fromMs <= loss.untilMs + SLACK_MS,
  );
  if (near.some(({ kind, port }) => kind === 'gap' && port === loss.subscriberPort)) return true;
  return near.filter(({ kind, port }) => kind === 'unconfirmed' && port === loss.publisherPort).length >= loss.messages;
}
