/** Removes from a reply what may differ between two correct servers. */
import type { Command } from './random-commands.ts';
import type { Resp } from './resp-client.ts';

export function comparable(reply: Resp, { args: [name = ''], parts }: Command): Resp {
  if (name.includes('RAND')) return mapScalars(reply, (text) => text.replace(/^([$,]).*/s, '$1'));
  if (name.startsWith('Z') && name !== 'ZSCAN') return mapScalars(reply, comparableScore);
  if (typeof reply === 'string') {
    // TTLs are multiples of 100 seconds, and a test takes less than that.
    return name === 'TTL' && /^:\d/.test(reply) ? `:${Math.ceil(Number(reply.slice(1)) / 100)}00` : reply;
  }
  if (parts !== undefined) return reply.map((item, i) => comparable(item, parts[i - 1] ?? { args: [] }));
  if (name.endsWith('SCAN')) {
    return reply.map((item) => sorted(mapScalars(item, comparableScore), name === 'SSCAN' ? 1 : 2));
  }
  if (name === 'HGETALL') return sorted(reply, 2);
  return /^(HKEYS|HVALS|SMEMBERS|SPOP|SUNION|SINTER|SDIFF)$/.test(name) ? sorted(reply, 1) : reply;
}

/** Redis keeps the sign of zero only in large sorted sets, and printed 17 digits before version 7.2. */
function comparableScore(text: string): string {
  return /^[$,](-0|-?[\d.e+-]{17,})$/.test(text) ? text.charAt(0) + String(Number(text.slice(1))) : text;
}

function mapScalars(reply: Resp, change: (text: string) => string): Resp {
  return typeof reply === 'string' ? change(reply) : reply.map((item) => mapScalars(item, change));
}

function sorted(reply: Resp, groupSize: number): Resp {
  if (typeof reply === 'string') return reply;
  const groups: string[] = [];
  for (let at = 1; at < reply.length; at += groupSize) groups.push(reply.slice(at, at + groupSize).join(' '));
  return [...reply.slice(0, 1), ...groups.sort()];
}
