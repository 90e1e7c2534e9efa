/** Disaster recovery: turns one surviving node into a cluster with a single voter. */
import { invalid } from '@holdfast/protocol';
import {
  type LoginChoice,
  type LoginCounts,
  loginsAtRisk,
  type MemberRecord,
  missingLoginChoice,
  recoveredSnapshot,
} from '@holdfast/sessions';
import {
  commitRecovery,
  type KnownMember,
  Log,
  type NodeRecord,
  noCompression,
  recoveryWorkPaths,
  SnapshotFiles,
} from '@holdfast/storage';
import { logOptions, openStorage } from '../state/storage-boot.ts';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';
import { countLogins, endLogins } from './logins.ts';
import { type HistoryPosition, successorOf } from './successor.ts';
import type { Survivor } from './survivor.ts';
import {
  activeTokens,
  chosenTokens,
  missingTokenChoice,
  revokeTokens,
  type TokenChoice,
  tokensAtRisk,
} from './tokens.ts';

export interface RecoveryPlan extends HistoryPosition, LoginCounts {
  readonly survivor: MemberRecord;
  readonly retired: readonly MemberRecord[];
  readonly dropSessions: boolean;
  readonly loginChoice: LoginChoice | undefined;
  /** The names of the survivor's tokens that have not expired. */
  readonly tokens: readonly string[];
  /** Those to revoke. Undefined until the operator has chosen. */
  readonly revokedTokens: readonly string[] | undefined;
}

interface PlanOptions {
  readonly wallMs: number;
  readonly dropSessions: boolean;
  readonly loginChoice?: LoginChoice | undefined;
  readonly tokenChoice?: TokenChoice | undefined;
}

/** Changes nothing. @throws {RequestError} VALIDATION */
export async function planRecovery(
  { record, machine, term }: Survivor,
  { wallMs, dropSessions, loginChoice, tokenChoice }: PlanOptions,
): Promise<RecoveryPlan> {
  const { nodeId, epoch = 0 } = record;
  const survivor = machine.member(nodeId);
  if (survivor === undefined) {
    throw invalid(
      `according to its own log, ${record.name} is not a member of the cluster`,
      'recover another node, or export this one with holdfast backup create DIR --data and restore into a new cluster',
    );
  }
  const retired = machine.members.filter((member) => member !== survivor);
  const tokens = activeTokens(machine);
  return {
    ...successorOf({ epoch, revision: machine.revision, term }, nodeId, wallMs),
    survivor,
    retired,
    dropSessions,
    loginChoice,
    tokens,
    revokedTokens: chosenTokens(tokens, tokenChoice),
    ...(await countLogins(machine)),
  };
}

/** Why the operator must still choose to end or to keep the plan's logins. Undefined if no choice is missing. */
export function undecidedLogins({ logins, loginChoice, dropSessions }: RecoveryPlan): string | undefined {
  if (logins === 0 || loginChoice !== undefined || dropSessions) return undefined;
  return loginsAtRisk('this node', logins, "it may lack the cluster's last writes");
}

/** The same for the plan's tokens. */
export function undecidedTokens({ tokens, revokedTokens }: RecoveryPlan): string | undefined {
  return tokens.length === 0 || revokedTokens !== undefined ? undefined : tokensAtRisk(tokens);
}

/**
 * Carries out a plan, and closes `survivor`. After a crash, the next start has either the old or the new data.
 * @throws {StorageError | RequestError}
 */
export async function recover(ports: StorageBootPorts, survivor: Survivor, plan: RecoveryPlan): Promise<void> {
  const problem = undecidedLogins(plan);
  if (problem !== undefined) throw missingLoginChoice(problem);
  const tokenProblem = undecidedTokens(plan);
  if (tokenProblem !== undefined) throw missingTokenChoice(tokenProblem);
  revokeTokens(survivor.machine, plan.revokedTokens ?? []);
  if (plan.loginChoice === 'end') await endLogins(survivor.machine);
  const record: NodeRecord = {
    ...survivor.record,
    epoch: plan.epoch,
    recovery: recoveryOf(survivor.record, plan),
    members: [knownMember(plan.survivor)],
    addresses: [],
    configurationIndex: survivor.machine.appliedIndex + 1,
  };
  const staging = stagingPorts(ports);
  try {
    await writeFirstState(staging, survivor, plan);
    await survivor.close();
    // Builds the engine, and proves that the new files open before they replace anything.
    const { machine, engine, log } = await openStorage(staging, record);
    await machine.close();
    await engine.close();
    await log.close();
    await ports.disk.syncDirectory(staging.directory.logDirectory);
  } catch (error) {
    await ports.disk.remove(staging.directory.path).catch(() => {});
    throw error;
  }
  await commitRecovery(ports.disk, ports.directory.path, record);
}

/** A repeated recovery has no members left to retire, so it keeps the list from the first recovery. */
function recoveryOf({ epoch = 0, recovery }: NodeRecord, { retired }: RecoveryPlan): Required<NodeRecord>['recovery'] {
  if (recovery === undefined || retired.length > 0) return { fromEpoch: epoch, retired: retired.map(knownMember) };
  return { fromEpoch: recovery.fromEpoch, retired: recovery.retired };
}

function knownMember({ nodeId, peerId, address, name }: MemberRecord): KnownMember {
  return { nodeId, peerId, address, name };
}

/** Writes the recovered state as a snapshot, with an empty log after it. */
async function writeFirstState(
  ports: StorageBootPorts,
  { machine, record }: Survivor,
  plan: RecoveryPlan,
): Promise<void> {
  const { disk, directory, compression = noCompression, keyring, randomBytes, hashBytes } = ports;
  const conf = { voters: [record.nodeId], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const meta = { index: machine.appliedIndex + 1, term: plan.term, conf };
  const envelope = { compression, keyring, randomBytes };
  const files = await SnapshotFiles.open(disk, directory.snapshotDirectory, record.clusterId, envelope);
  const { chunks, release } = await machine.snapshotChunks();
  await files.keep(meta, recoveredSnapshot(chunks, { ...plan, meta }, hashBytes)).finally(release);
  const hardState = { term: meta.term, vote: 0, commit: meta.index };
  const log = await Log.create(disk, { ...logOptions(ports, record), base: meta, hardState });
  await log.close();
}

function stagingPorts(ports: StorageBootPorts): StorageBootPorts {
  const path = recoveryWorkPaths(ports.directory.path).staging;
  const directory = {
    path,
    logDirectory: `${path}/log`,
    engineDirectory: `${path}/engine`,
    snapshotDirectory: `${path}/snapshots`,
  };
  return { ...ports, directory, report: () => {} };
}
