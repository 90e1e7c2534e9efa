import type { Fields, Packed } from '@holdfast/protocol';
import type { Endpoints, OtherPort } from '@holdfast/redis';
import type { QueryCodec } from '../rpc/query-codec.ts';

export type Published = readonly [channel: Uint8Array, message: Uint8Array, database: number | null];

export interface RedisQuestions {
  /** Where the far node takes clients of Redis now. Earlier releases know neither this question nor the next. */
  'redis-port': { question: Record<never, never>; answer: OtherPort | null };
  /** Exchanges Redis and Sentinel addresses. Since 0.2.0. */
  'redis-endpoints': { question: Endpoints; answer: Endpoints };
  /** For the subscribers of its Redis port. The second form adds the publisher's database, for scoped subscribers. */
  publish: { question: { readonly messages: readonly Published[] }; answer: Record<never, never> };
  'publish-in-database': RedisQuestions['publish'];
  /** A request to the peer's `SharedState`. Since version 3. */
  'redis-state': { question: { readonly body: Uint8Array }; answer: Uint8Array };
}

function pack({ redis, sentinel }: Endpoints): readonly Packed[] {
  return [redis ?? '', sentinel ?? ''];
}

function read(fields: Fields): Endpoints {
  return { redis: fields.text('redis') || null, sentinel: fields.text('sentinel') || null };
}

export const redisCodecs: { readonly [K in keyof RedisQuestions]: QueryCodec<RedisQuestions[K]> } = {
  'redis-port': {
    ask: () => [],
    readQuestion: () => ({}),
    answer: (port) => (port === null ? [] : [port.address, port.isAdvertised]),
    readAnswer: (fields) =>
      fields.left === 0 ? null : { address: fields.text('address'), isAdvertised: fields.boolean('isAdvertised') },
  },
  'redis-endpoints': { ask: pack, readQuestion: read, answer: pack, readAnswer: read },
  'publish-in-database': {
    ask: ({ messages }) => messages.flat(),
    readQuestion: (fields) => {
      const messages: Published[] = [];
      while (fields.left > 0)
        messages.push([fields.bytes('channel'), fields.bytes('message'), fields.integerOrNull('database')]);
      return { messages };
    },
    answer: () => [],
    readAnswer: () => ({}),
  },
  publish: {
    ask: ({ messages }) => messages.flatMap((published) => published.slice(0, 2)),
    readQuestion: (fields) => {
      const messages: Published[] = [];
      while (fields.left > 0) messages.push([fields.bytes('channel'), fields.bytes('message'), null]);
      return { messages };
    },
    answer: () => [],
    readAnswer: () => ({}),
  },
  'redis-state': {
    ask: ({ body }) => [body],
    readQuestion: (fields) => ({ body: fields.bytes('body') }),
    answer: (body) => [body],
    readAnswer: (fields) => fields.bytes('body'),
  },
};
