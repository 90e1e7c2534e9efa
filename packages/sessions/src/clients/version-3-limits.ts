/**
 * Up to state machine version 3, a full deduplication table refuses writes. Old logs depend
 * on these exact decisions and texts.
 */
import { limits } from '@holdfast/protocol';
import type { Client, ReplyTotals } from './client-record.ts';

const REPLIES_MAX = 1_000_000;
const LARGE_BYTES_MAX = 64 * 1_048_576;

export function refuseNewClient(clients: number): string | undefined {
  if (clients < limits.clientsMax) return undefined;
  return `the cluster has reached its limit of ${limits.clientsMax} clients with recent writes`;
}

/** Returns the reason to refuse a write if there is no space to cache its reply. */
export function refuseReply(client: Client, sequence: number, totals: ReplyTotals): string | undefined {
  const { clientKeptBytesMax } = limits;
  const { largeBytes } = client.replies;
  if (totals.count >= REPLIES_MAX) {
    return `the cluster has reached its limit of ${REPLIES_MAX} unacknowledged write replies`;
  }
  // Exempt the client's oldest pending write. Until it is answered, the client cannot acknowledge and free any reply.
  if (largeBytes >= clientKeptBytesMax && sequence !== client.lowestUnanswered) {
    return `this client has ${largeBytes} bytes of unacknowledged take and transaction replies; the limit is ${clientKeptBytesMax}`;
  }
  if (totals.largeBytes >= LARGE_BYTES_MAX) {
    return `the cluster retains too many unacknowledged take and transaction replies (${totals.largeBytes} bytes)`;
  }
  return undefined;
}
