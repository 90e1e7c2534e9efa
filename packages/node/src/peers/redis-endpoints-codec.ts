import type { Fields, Packed } from '@holdfast/protocol';
import type { Endpoints } from '@holdfast/redis';

function pack({ redis, sentinel }: Endpoints): readonly Packed[] {
  return [redis ?? '', sentinel ?? ''];
}

function read(fields: Fields): Endpoints {
  return { redis: fields.text('redis') || null, sentinel: fields.text('sentinel') || null };
}

/** Both sides send their own endpoints. */
export const redisEndpointsCodec = { ask: pack, readQuestion: read, answer: pack, readAnswer: read };
