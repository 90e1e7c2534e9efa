/** The Holdfast client, with its option, result and error types. */
export {
  type EventFilter,
  type Failure,
  type FailureCode,
  type FailureReason,
  hintFor,
  isRequestError,
  isRetryable,
  type ListFilter,
  type ListItem,
  RequestError,
  type SaveAnswer,
  type SessionMetadata,
  type Transaction,
  type TxnAnswer,
} from '@holdfast/protocol';
export type {
  IncrementOptions,
  ListAllOptions,
  ListOptions,
  LoadedSession,
  ReadOptions,
  SaveOptions,
  StoreOptions,
  TouchOptions,
} from './call-options.ts';
export { Client } from './client.ts';
export type { ClientApi } from './client-api.ts';
export type { DeleteManyOptions, DeleteMatchingOptions } from './delete-many.ts';
export type { ClientOptions, RequestOptions } from './options.ts';
export { Watch, type WatchApi, type WatchEvent, type WatchOptions } from './watch.ts';
