/** Keyv over Holdfast. */
export type { KeyvHoldfastOptions } from './keyv-store-base.ts';
export { Keyv5Holdfast } from './keyv5.ts';
export { Keyv6Holdfast } from './keyv6.ts';
