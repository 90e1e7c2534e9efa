/** The commands `status`, `members` and `check`. */

import { formatTime } from '@holdfast/base';
import { isVoter, quorumMargin } from '@holdfast/monitoring';
import {
  type BackupStatus,
  type CheckReport,
  type ClusterStatus,
  isRequestError,
  isStalled,
  type NodeOverview,
  RequestError,
  type Verdict,
} from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import { printable } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import { type Cell, type Output, text } from '../output.ts';
import { findingLines, healthOf } from '../verdict.ts';

/** The findings that say that sessions cannot be stored. */
const WRITE_FAILURES: readonly string[] = ['no-space', 'no-memory', 'stores-refused', 'writes-failing'];

interface StatusOptions extends ClusterOptions {
  readonly check?: true;
}

export function statusCommand(io: Io): Command {
  return clusterCommand(io, 'status')
    .description('Shows the cluster status as seen by the queried node. Works without a quorum.')
    .option('--check', 'fail unless sessions can be read and written within --timeout')
    .action(async (options: StatusOptions) => {
      await withClient(io, options, async (client, output) => {
        const problem = options.check === true ? await problemOfService(client) : undefined;
        const status = await client.execute<'status'>({ type: 'status' });
        const { verdict, offsiteBackup, nodes = [] } = await healthOf(client, status, output.nowMs);
        if (output.json)
          output.document({ ...statusDocument(status), verdict, ...(offsiteBackup && { offsiteBackup }) });
        else printStatus(output, status, verdict, countStuckVoters(verdict, nodes));
        if (offsiteBackup?.copiedAtMs && !output.json)
          output.hint(`last off-site copy: ${output.time(offsiteBackup.copiedAtMs).human}`);
        // The status is printed even if the check failed, because it shows which nodes are missing.
        if (problem !== undefined) throw problem;
        // A write of its own would need a token that may write, so the check relies on what the nodes report.
        const failure = options.check && verdict.findings.find(({ code }) => WRITE_FAILURES.includes(code));
        if (failure) throw new RequestError({ code: 'NOT_READY', problem: failure.text });
      });
    });
}

/** Tries a linearizable read, which needs a quorum. Returns its error, or undefined if the cluster serves requests. */
async function problemOfService(client: SessionClient): Promise<unknown> {
  try {
    // Any linearizable read will do, but the access token may forbid some. Tokens with the monitor role may call
    // `stats`, and tokens limited to a prefix or database may call `watch`.
    await client
      .execute<'meta'>({ type: 'meta', id: 'status --check', stale: false })
      .catch(ifForbidden(() => client.execute<'stats'>({ type: 'stats' })))
      .catch(ifForbidden(() => client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 })));
    return undefined;
  } catch (error) {
    if (!isRequestError(error) || error.code === 'UNREACHABLE') throw error;
    return error.code === 'NOT_FOUND' ? undefined : error;
  }
}

/** Builds the output of `status --json`, with exactly the documented fields in the documented order. */
function statusDocument({ clusterId, leader, term, commitIndex, nodes }: ClusterStatus): Record<string, unknown> {
  return {
    clusterId,
    leader,
    term,
    commitIndex,
    nodes: nodes.map(({ name, peerId, address, role, state, appliedIndex, lag, sessions, version, disk, backup }) => ({
      name,
      peerId,
      address,
      role,
      state,
      appliedIndex,
      lag,
      sessions,
      version,
      disk,
      backup: backupDocument(backup),
    })),
  };
}

function backupDocument(backup: BackupStatus | null): Record<string, unknown> | null {
  if (backup === null) return null;
  const { timeMs, runningMs, problem, warning } = backup;
  return {
    time: formatTime(timeMs),
    running: runningMs !== null,
    progressTime: formatTime(runningMs),
    problem,
    warning,
  };
}

function countStuckVoters({ findings }: Verdict, nodes: readonly NodeOverview[]): number {
  const stuckIds = findings.filter(({ code }) => code === 'node-stuck').map(({ nodeId }) => nodeId);
  return nodes.filter((node) => isVoter(node) && stuckIds.includes(node.nodeId)).length;
}

function printStatus(
  output: Output,
  { clusterId, leader, term, commitIndex, nodes }: ClusterStatus,
  { findings }: Verdict,
  stuckVoters: number,
): void {
  if (output.isTTY) {
    const voters = nodes.filter(isVoter);
    const up = voters.filter(({ state }) => state === 'up').length;
    output.line(
      `cluster ${printable(clusterId)}  ${nodes.length} nodes  leader ${printable(leader ?? 'none')}  term ${term}  commit ${commitIndex}`,
    );
    output.line(quorumMargin(up, voters.length, stuckVoters));
    output.line('');
  }
  output.table(
    ['NODE', 'ADDRESS', 'ROLE', 'STATE', 'APPLIED', 'LAG', 'SESSIONS', 'DISK', 'VERSION', 'PEER', 'BACKUP'],
    nodes.map((node) => [
      text(node.name),
      text(node.address),
      text(node.role),
      text(node.state),
      text(node.appliedIndex),
      text(node.lag),
      text(node.sessions),
      text(node.disk),
      text(node.version),
      text(node.peerId),
      backupCell(output, node.backup, output.nowMs),
    ]),
  );
  for (const line of findingLines(findings)) output.hint(line);
}

function backupCell(output: Output, backup: BackupStatus | null, nowMs: number): Cell {
  if (backup === null) return text(null);
  if (isStalled(backup, nowMs)) return text('stalled');
  return backup.problem === null ? output.time(backup.timeMs) : text('failed');
}

export function membersCommand(io: Io): Command {
  return clusterCommand(io, 'members')
    .description('Lists the cluster members and their roles.')
    .action(async (options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const { items } = await client.execute<'members'>({ type: 'members' });
        if (output.json) {
          output.document({ items });
          return;
        }
        output.table(
          ['ID', 'NODE', 'ADDRESS', 'ROLE', 'PEER'],
          items.map(({ nodeId, name, address, role, peerId }) => [
            text(nodeId),
            text(name),
            text(address),
            text(role),
            text(peerId),
          ]),
        );
      });
    });
}

export function checkCommand(io: Io): Command {
  return clusterCommand(io, 'check')
    .description('Compares the data of all nodes at the same log index. Exits with 9 if it differs.')
    .action(async (options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const report = await client.execute<'check'>({ type: 'check' });
        if (output.json) output.document(checkDocument(report));
        else printCheck(output, report);
        if (!report.equal) throw new ExitWith(exitCodes.corrupt);
      });
    });
}

function checkDocument({ appliedIndex, equal, nodes }: CheckReport): Record<string, unknown> {
  return { appliedIndex, equal, nodes: nodes.map(({ name, shardHashes }) => ({ name, shardHashes })) };
}

function printCheck(output: Output, { appliedIndex, equal, nodes }: CheckReport): void {
  const reference = nodes.find(({ shardHashes }) => shardHashes !== null)?.shardHashes ?? [];
  output.table(
    ['NODE', 'SHARDS', 'RESULT'],
    nodes.map(({ name, shardHashes }) => {
      if (shardHashes === null) return [text(name), text(null), text('no answer')];
      const different = shardHashes.flatMap((hash, shard) => (hash === reference[shard] ? [] : [shard]));
      const result = different.length === 0 ? 'equal' : `differs in ${different.join(', ')}`;
      return [text(name), text(shardHashes.length), text(result)];
    }),
  );
  if (output.isTTY) output.line(`${equal ? 'equal' : 'NOT EQUAL'} at index ${appliedIndex}`);
}

function ifForbidden(fallback: () => Promise<unknown>): (error: unknown) => Promise<unknown> {
  return (error) => (isRequestError(error) && error.code === 'FORBIDDEN' ? fallback() : Promise.reject(error));
}
