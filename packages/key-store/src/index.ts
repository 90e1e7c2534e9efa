/** Keys and values of applications in Holdfast: what the stores for Keyv, unstorage and Better Auth have in common. */
export { KeyStore } from './key-store.ts';
export { idOf } from './long-keys.ts';
export { type AnyClient, type KeyStoreOptions, ttlMsOf } from './options.ts';
export { readMany } from './pages.ts';
