export { rootKey } from '@holdfast/tables';
export { namedIds } from '../commands/named-ids.ts';
export { type Checkpoint, readCheckpoint } from './checkpoint-reader.ts';
export { commandsOf, type LoggedWrite, writesOf } from './logged-writes.ts';
export { LossyReplay } from './lossy-replay.ts';
export type { UnreadableRange } from './readable-segments.ts';
export {
  type DroppedSession,
  hasLostSessions,
  mayBeLost,
  type Salvage,
  salvageCheckpoint,
  salvageSnapshot,
  UNREADABLE,
} from './snapshot-salvage.ts';
