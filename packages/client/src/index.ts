/** The Holdfast client, with its option, result and error types. */
export {
  type EndCause,
  type EventFilter,
  type Failure,
  type FailureCode,
  type FailureReason,
  type HistoryItem,
  hintFor,
  isRequestError,
  isRetryable,
  type ListFilter,
  type ListItem,
  type RecentHistory,
  RequestError,
  type SaveAnswer,
  type SessionMetadata,
  type Transaction,
  type TxnAnswer,
  type UserHistory,
} from '@holdfast/protocol';
export { Client } from './client.ts';
export type { ClientApi } from './client-api.ts';
export type {
  IncrementOptions,
  ListAllOptions,
  ListOptions,
  LoadedSession,
  ReadOptions,
  SaveOptions,
  StoreOptions,
  TouchOptions,
} from './operations/call-options.ts';
export type { DeleteManyOptions, DeleteMatchingOptions } from './operations/delete-many.ts';
export type { HistoryOptions } from './operations/history.ts';
export type { HistorySinceOptions } from './operations/history-since.ts';
export { Watch, type WatchApi, type WatchEvent, type WatchOptions } from './operations/watch.ts';
export type { ClientOptions, RequestOptions } from './options.ts';
