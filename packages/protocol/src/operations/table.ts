/** All operations. To add one, define it in its own file and add it to one of these lists. */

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
import { deletionReport } from './cluster/deletion-report.ts';
import { drain } from './cluster/drain.ts';
import { history } from './cluster/history.ts';
import { historySince } from './cluster/history-since.ts';
import { keys } from './cluster/keys.ts';
import { members } from './cluster/members.ts';
import { promoteMember, removeMember, replaceMember, stepDown } from './cluster/membership.ts';
import { overview } from './cluster/overview.ts';
import { listPolicies, removePolicy, setPolicy } from './cluster/policies.ts';
import { listQuotas, setQuota } from './cluster/quotas.ts';
import { slowlog } from './cluster/slowlog.ts';
import { stats } from './cluster/stats.ts';
import { status } from './cluster/status.ts';
import { time } from './cluster/time.ts';
import { createToken, listTokens, revokeToken } from './cluster/tokens.ts';
import type { RequestOfDefinition, ResponseOfDefinition } from './definition.ts';
import { access } from './internal/access.ts';
import { dropTombstones } from './internal/drop-tombstones.ts';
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
import { revokeKeys } from './sessions/revoke-keys.ts';
import { revokeSessions } from './sessions/revoke-sessions.ts';
import { save } from './sessions/save.ts';
import { setTags } from './sessions/set-tags.ts';
import { setUser } from './sessions/set-user.ts';
import { take } from './sessions/take.ts';
import { touchDue } from './sessions/touch-due.ts';
import { txn } from './sessions/txn.ts';
import { watch } from './sessions/watch.ts';
import { txnParts } from './txn-parts.ts';

/** Client writes: codes 1 to 63. Those allowed in transactions are listed in `txn-parts.ts`. */
export const writes = [
  ...txnParts,
  save,
  take,
  deleteByUser,
  deleteUnchanged,
  revokeSessions,
  revokeKeys,
  setUser,
  setTags,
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
  setPolicy,
  removePolicy,
  ...proxyWrites,
] as const;

/** Queries of the stored state. All queries have codes 64 to 127. */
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
  listPolicies,
  time,
] as const;

/** Queries about the cluster. The node answers them outside its state machine. */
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
  history,
  historySince,
  deletionReport,
] as const;

export const queries = [...stateQueries, ...clusterQueries, ...proxyQueries] as const;

/** The cluster's internal writes: codes from 128. A client may never send one. */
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
  dropTombstones,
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
/** Any request that a client may send. */
export type Request = ClientCommand | Query;

export type CommandType = Command['type'];
export type Operation = Request['type'];
export type OperationType = Operation | CommandType;

export type RequestOf<T extends OperationType> = Extract<Request | SystemCommand, { readonly type: T }>;
/** The response type of each operation. */
export type Answers = {
  [D in WriteDefinition | QueryDefinition as D['type']]: ResponseOfDefinition<D>;
};
/** The result of each internal command, as returned to the proposing node. */
export type SystemResults = { [D in SystemWriteDefinition as D['type']]: ResponseOfDefinition<D> };
