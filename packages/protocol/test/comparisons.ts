import { RequestError } from '../src/index.ts';

/** The same values with plain Uint8Arrays, however the decoder views them. */
export function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (Array.isArray(value)) return value.map(plain);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, plain(field)]));
}

export function isCode(code: string): (error: unknown) => boolean {
  return (error) => error instanceof RequestError && error.code === code;
}
