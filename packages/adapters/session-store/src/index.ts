/** Web sessions in Holdfast, for stores of any framework. */
export type { Baseline } from './baseline.ts';
export { type Callback, deliver, ignorable } from './callback.ts';
export { checkSwitch, type Duration, ttlMsOption } from './check-options.ts';
export {
  type CookieTtlOptions,
  checkTtlOptions,
  cookieOf,
  isSameCookie,
  reviveExpiry,
  ttlMsOf,
} from './cookie.ts';
export type { Deadline } from './deadline.ts';
export type { Device } from './devices.ts';
export type { IsSameField } from './fields.ts';
export { makeSessionsIgnorable } from './framework-promises.ts';
export type { SavedEvent, Serializer, SessionFields, SessionStoreOptions, StoreClient } from './options.ts';
export { SaveChain, SaveChains } from './save-chains.ts';
export { type ReadSession, SessionStore, type StoreCallOptions, type StoreSaveOptions } from './session-store.ts';
export type { UserName } from './user-name.ts';
