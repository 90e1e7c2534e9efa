/** Offline access to a data directory: `@holdfast/node/offline`. */
import { lstat, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { invalid, RequestError } from '@holdfast/protocol';
import {
  chosenTokens,
  type DowngradeOutcome,
  downgrade,
  type Losses,
  openSurvivor,
  planRecovery,
  type RecoveryPlan,
  recover,
  type StorageBootPorts,
  type Survivor,
  salvageSurvivor,
  type TokenChoice,
  undecidedLogins,
  undecidedTokens,
} from '@holdfast/replica';
import { type LoginChoice, type LoginOptions, loginChoiceOf } from '@holdfast/sessions';
import { DataDirectory, isRecoveryPending, type NodeRecord, reasonOf, settleRecovery } from '@holdfast/storage';
import type { NodeConfig } from '../config.ts';
import { asRequestError } from '../start/start-failure.ts';
import { keyringOf, storagePorts } from '../start/storage-ports.ts';
import { systemClock } from '../system-clock.ts';
import { systemPlatform } from '../system-platform.ts';
import { refuseUnfenced } from './fencing.ts';

export type { Losses, RecoveryPlan, Survivor, TokenChoice };
export type StoppedNodeOptions = Pick<NodeConfig, 'dataDirectory' | 'encryptionKeyFile' | 'log'>;

interface RecoverOptions extends StoppedNodeOptions, LoginOptions {
  readonly dropSessions: boolean;
  readonly tokenChoice?: TokenChoice | undefined;
  /** Drops the log entries from this index on. */
  readonly until?: number | undefined;
  /** Accepts a damaged directory: drops unreadable data, and truncates the log at the first entry that cannot apply. */
  readonly salvage?: boolean;
  /** Does not complete an interrupted recovery, which would happen before `confirm` is called. */
  readonly dryRun?: boolean;
  /** Called before `plan` is applied. Resolves to whether to proceed. */
  readonly confirm: (survivor: Survivor, plan: RecoveryPlan) => Promise<boolean>;
  /** Called after `confirm` if the node holds logins, and no option decides about them. Without a choice, the recovery fails. */
  readonly chooseLogins?: (problem: string) => Promise<LoginChoice | undefined>;
  /** The same for its tokens. */
  readonly chooseTokens?: (problem: string) => Promise<TokenChoice | undefined>;
}

interface RecoveryOutcome {
  /** The state that was read from the data directory. Its storage is already closed. */
  readonly survivor: Survivor;
  readonly plan: RecoveryPlan;
  readonly isRecovered: boolean;
}

interface StoppedNode {
  readonly ports: StorageBootPorts;
  readonly record: NodeRecord;
}

/** Runs `read` on the newest state in a directory. The node can be started again afterwards. @throws {RequestError} */
export function readStoppedNode<T>(options: StoppedNodeOptions, read: (survivor: Survivor) => Promise<T>): Promise<T> {
  return withDirectory(options, ({ ports, record }) => withSurvivor(openSurvivor(ports, record), read));
}

/** Converts a data directory into a cluster with one voter. @throws {RequestError} */
export function recoverNode(options: RecoverOptions): Promise<RecoveryOutcome> {
  return withDirectory(options, async (node) => {
    await refuseSeparateVolumes(node.ports.directory);
    await refuseUnfenced(node.record, []);
    const open = options.salvage ? salvageSurvivor : openSurvivor;
    return withSurvivor(open(node.ports, node.record, { until: options.until }), async (survivor) => {
      const { dropSessions, tokenChoice } = options;
      const choices = { dropSessions, loginChoice: loginChoiceOf(options), tokenChoice };
      let plan = await planRecovery(survivor, { wallMs: systemClock.wallMs(), ...choices });
      if (!(await options.confirm(survivor, plan))) return { survivor, plan, isRecovered: false };
      const problem = undecidedLogins(plan);
      if (problem !== undefined) plan = { ...plan, loginChoice: await options.chooseLogins?.(problem) };
      const tokenProblem = undecidedLogins(plan) === undefined ? undecidedTokens(plan) : undefined;
      if (tokenProblem !== undefined)
        plan = { ...plan, revokedTokens: chosenTokens(plan.tokens, await options.chooseTokens?.(tokenProblem)) };
      // Check again that no member is running: time has passed, and the log may name more members.
      await refuseUnfenced(node.record, plan.retired);
      await recover(node.ports, survivor, plan);
      return { survivor, plan, isRecovered: true };
    });
  });
}

/** Checks that the previous release can start from this data directory. @throws {RequestError} */
export function downgradeNode(options: StoppedNodeOptions): Promise<DowngradeOutcome> {
  return withDirectory(options, ({ ports, record }) => downgrade(ports, record));
}

async function withDirectory<T>(
  options: StoppedNodeOptions & Pick<RecoverOptions, 'salvage' | 'dryRun'>,
  use: (node: StoppedNode) => Promise<T>,
): Promise<T> {
  const path = options.dataDirectory;
  let directory: DataDirectory | undefined;
  try {
    await refuseForeignDirectory(path);
    const keyring = await keyringOf(options);
    directory = await DataDirectory.open(path);
    const ports = storagePorts(systemPlatform, options, directory, keyring);
    if (options.dryRun && (await isRecoveryPending(ports.disk, path)))
      throw invalid(`an earlier recovery of ${path} was interrupted`, 'start the node, which completes that recovery');
    if (await settleRecovery(ports.disk, path)) options.log('warn', 'completed an interrupted recovery');
    const record = await directory.readNode();
    if (record?.hasLog !== true) throw invalid(`${path} contains no data`, 'use another node, or restore a backup');
    return await use({ ports, record });
  } catch (error) {
    throw options.salvage ? asRequestError(error) : withOfflineHint(asRequestError(error), path);
  } finally {
    await directory?.close();
  }
}

async function withSurvivor<T>(opening: Promise<Survivor>, use: (survivor: Survivor) => Promise<T>): Promise<T> {
  const survivor = await opening;
  return use(survivor).finally(() => survivor.close());
}

/** Replaces the hint of a CORRUPT error, which assumes a running node that can fetch the state from another member. */
function withOfflineHint(error: Error, path: string): Error {
  if (!(error instanceof RequestError) || error.failure.code !== 'CORRUPT') return error;
  const hint = `nothing was deleted. Use another node if one has the data; otherwise see what can be rescued with holdfast recover --data ${path} --salvage --dry-run`;
  return new RequestError({ ...error.failure, hint }, { cause: error });
}

/**
 * Refuses a path without `node.json`, because opening it would create a new data directory. Also refuses to run as root
 * in another user's directory, which would leave files that the node cannot read.
 */
async function refuseForeignDirectory(path: string): Promise<void> {
  const file = join(path, 'node.json');
  const { uid } = await stat(file).catch((error: unknown) => {
    throw invalid(`cannot read ${file}: ${reasonOf(error)}`, 'set --data to the data directory of a stopped node');
  });
  if (process.getuid?.() !== 0 || uid === 0) return;
  throw invalid(`${path} belongs to user ${uid}`, `run this command as that user: sudo -u '#${uid}' holdfast …`);
}

/** Recovery renames the log, engine and snapshot directories, so none may be a mount point or a symbolic link. */
async function refuseSeparateVolumes(directory: StorageBootPorts['directory']): Promise<void> {
  const { dev } = await stat(directory.path);
  for (const path of [directory.logDirectory, directory.engineDirectory, directory.snapshotDirectory]) {
    const found = await lstat(path).catch(() => undefined);
    if (found === undefined || (found.dev === dev && !found.isSymbolicLink())) continue;
    throw invalid(
      `${path} is a mount point or a symbolic link`,
      'copy the data directory to one volume (cp -aL), and recover the copy',
    );
  }
}
