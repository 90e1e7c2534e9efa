/** Every operation that there is. To add one: a file with its definition, and its name in one of these lists. */

import { backupBegin, backupEnd, backupHold, backupRead, backupRelease } from './backup/backup.ts';
import { backupReport } from './backup/report.ts';
import {
  restoreBegin,
  restoreChunk,
  restoreCommit,
  restoreCopy,
  restoreDrop,
  restoreStatus,
} from './backup/restore.ts';
import { check } from './cluster/check.ts';
import { cleanup } from './cluster/cleanup.ts';
import { drain } from './cluster/drain.ts';
import { keys } from './cluster/keys.ts';
import { members } from './cluster/members.ts';
import { promoteMember, removeMember, replaceMember, stepDown } from './cluster/membership.ts';
import { overview } from './cluster/overview.ts';
import { listQuotas, setQuota } from './cluster/quotas.ts';
import { slowlog } from './cluster/slowlog.ts';
import { stats } from './cluster/stats.ts';
import { status } from './cluster/status.ts';
import { time } from './cluster/time.ts';
import { createToken, listTokens, revokeToken } from './cluster/tokens.ts';
import type { AnswerOfDefinition, RequestOfDefinition } from './definition.ts';
import { access } from './internal/access.ts';
import { effects, execute } from './internal/execute.ts';
import { expire } from './internal/expire.ts';
import { flush } from './internal/flush.ts';
import { mark } from './internal/mark.ts';
import { allocateMember, updateMember } from './internal/members.ts';
import { evict, quotaBaseline } from './internal/quotas.ts';
import { reclaim } from './internal/reclaim.ts';
import { refresh } from './internal/refresh.ts';
import { scopedDelete, scopedWrite } from './internal/scoped.ts';
import { setVersion } from './internal/set-version.ts';
import { setWallOffset } from './internal/set-wall-offset.ts';
import { proxyQueries } from './proxy/queries.ts';
import { proxyWrites } from './proxy/writes.ts';
import { count } from './sessions/count.ts';
import { deleteByUser } from './sessions/delete-by-user.ts';
import { deleteUnchanged } from './sessions/delete-unchanged.ts';
import { get } from './sessions/get.ts';
import { list } from './sessions/list.ts';
import { loadMembers } from './sessions/load-members.ts';
import { meta } from './sessions/meta.ts';
import { readMembers } from './sessions/read-members.ts';
import { revokeSessions } from './sessions/revoke-sessions.ts';
import { save } from './sessions/save.ts';
import { take } from './sessions/take.ts';
import { touchDue } from './sessions/touch-due.ts';
import { txn } from './sessions/txn.ts';
import { watch } from './sessions/watch.ts';
import { txnParts } from './txn-parts.ts';

/** What clients can write: codes 1 to 63. Those that may also stand in a transaction are listed in `txn-parts.ts`. */
export const writes = [
  ...txnParts,
  save,
  take,
  deleteByUser,
  deleteUnchanged,
  revokeSessions,
  txn,
  loadMembers,
  restoreBegin,
  restoreChunk,
  restoreCommit,
  restoreDrop,
  restoreCopy,
  backupHold,
  backupRelease,
  createToken,
  revokeToken,
  setQuota,
  ...proxyWrites,
] as const;

/** What clients can ask of the state: codes 64 to 127, as those below. */
const stateQueries = [
  get,
  meta,
  touchDue,
  readMembers,
  list,
  count,
  watch,
  stats,
  cleanup,
  keys,
  backupBegin,
  backupRead,
  backupEnd,
  restoreStatus,
  listTokens,
  listQuotas,
  time,
] as const;

/** What clients can ask about the cluster: its nodes know that, not the state. */
export const clusterQueries = [
  status,
  members,
  check,
  stepDown,
  removeMember,
  replaceMember,
  promoteMember,
  overview,
  drain,
  slowlog,
  backupReport,
] as const;

export const queries = [...stateQueries, ...clusterQueries, ...proxyQueries] as const;

/** What only the cluster itself writes: codes from 128 on. A client may never send one. */
export const systemWrites = [
  expire,
  access,
  allocateMember,
  updateMember,
  mark,
  setVersion,
  scopedWrite,
  scopedDelete,
  execute,
  effects,
  reclaim,
  quotaBaseline,
  evict,
  refresh,
  setWallOffset,
  flush,
] as const;

type WriteDefinition = (typeof writes)[number];
type QueryDefinition = (typeof queries)[number];
type SystemWriteDefinition = (typeof systemWrites)[number];

export type ClientCommand = RequestOfDefinition<WriteDefinition>;
export type SystemCommand = RequestOfDefinition<SystemWriteDefinition>;
export type Command = ClientCommand | SystemCommand;
export type Query = RequestOfDefinition<QueryDefinition>;
export type StateQuery = RequestOfDefinition<(typeof stateQueries)[number]>;
export type ClusterQuery = RequestOfDefinition<(typeof clusterQueries)[number]>;
/** What a client may send. */
export type Request = ClientCommand | Query;

export type CommandType = Command['type'];
export type Operation = Request['type'];
export type OperationType = Operation | CommandType;

/** What an operation is asked with. */
export type RequestOf<T extends OperationType> = Extract<Request | SystemCommand, { readonly type: T }>;
/** The answer to each operation. */
export type Answers = {
  [D in WriteDefinition | QueryDefinition as D['type']]: AnswerOfDefinition<D>;
};
/** What the cluster's own commands answer, to the node that proposed them. */
export type SystemAnswers = { [D in SystemWriteDefinition as D['type']]: AnswerOfDefinition<D> };
