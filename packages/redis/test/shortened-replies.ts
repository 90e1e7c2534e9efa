/** Holdfast shortens large replies of stream entries, which Redis never does. A shorter request to Redis must do the same. */
import type { Resp, RespClient } from '../../../test-kit/src/resp-client.ts';

type Words = readonly string[];

const itemsOf = (reply: Resp | undefined): readonly Resp[] => (typeof reply === 'object' ? reply.slice(1) : []);

/**
 * Makes Redis deliver only as many entries as Holdfast did, and returns its RESP2 reply. A read that got no entry stays
 * as it is, because the first one must always fit.
 */
export async function sendShortened(reference: RespClient, args: Words, ours: Resp): Promise<Resp> {
  const send = async (words: Words): Promise<Resp> => (await reference.send([words]))[0] ?? '';
  const countAt = args.indexOf('COUNT') + 1;
  const limitedTo = (count: number): Words =>
    count === 0 ? args : args.with(countAt, String(Math.min(count, Number(args[countAt]) || count)));
  if (typeof ours === 'string') return send(args);
  if (args[0] === 'XAUTOCLAIM') return send(limitedTo(itemsOf(ours).flatMap(itemsOf).length));
  if (!args[0]?.startsWith('XREAD')) return send(args);
  const keysAt = args.indexOf('STREAMS') + 1;
  const keyCount = (args.length - keysAt) / 2;
  const streams: Resp[] = [];
  for (const [at, key] of args.slice(keysAt, keysAt + keyCount).entries()) {
    const entries = itemsOf(itemsOf(ours).find((stream) => stream[1] === `$${key}`)?.[2]);
    const options = limitedTo(entries.length).slice(0, keysAt);
    streams.push(...itemsOf(await send([...options, key, args[keysAt + keyCount + at] ?? ''])));
  }
  return ['*', ...streams];
}

/** Whether `sendShortened` has an equivalent. A lower COUNT would also make XAUTOCLAIM skip fewer entries that are not idle. */
export function canShorten([name = '', , , , idleMs]: Words): boolean {
  return name.startsWith('X') && (name !== 'XAUTOCLAIM' || idleMs === '0');
}
