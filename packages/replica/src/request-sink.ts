export type { ReplyTarget, RequestSink } from '@holdfast/protocol';
