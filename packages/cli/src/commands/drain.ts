/** `drain`: prepares a node for shutdown. */

import { setTimeout } from 'node:timers/promises';
import { formatDuration } from '@holdfast/base';
import { type Command, Option } from 'commander';
import { type ClientAction, type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { SafeDrain } from '../drain/safe-drain.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { durationOption, usageError } from '../parse.ts';
import { overviewOf } from '../verdict.ts';
import { unknownMember } from './membership.ts';

const DRAINED_MS = 600_000;
const WAIT_MS = 600_000;
/** The timeout for querying a voter directly. With `--wait`, a voter that times out does not count toward the quorum. */
const VOTER_TIMEOUT_MS = 3_000;

interface DrainOptions extends ClusterOptions {
  readonly for: number;
  readonly wait?: true;
  readonly waitTimeout?: number;
}

export function drainCommand(io: Io): Command {
  return clusterCommand(io, 'drain')
    .description(
      'Prepares a node for shutdown. Checks that the other nodes have a quorum without it (exits with 6 if not), ' +
        'makes its /readyz probe fail so that load balancers stop routing to it, and transfers leadership if it is ' +
        'the leader. Voters that are drained or lagging do not count toward that quorum.',
    )
    .argument('<name>', 'name or address of the node')
    .addOption(
      new Option('--for <duration>', 'end the drain after this long if the node is still running; 0 ends it now')
        .argParser(durationOption('--for', 0))
        .default(DRAINED_MS, '10m'),
    )
    .option('--wait', 'wait until the node can be stopped safely; all hosts may do this at the same time')
    .option(
      '--wait-timeout <duration>',
      'as --wait, but give up after this long (default 10m)',
      durationOption('--wait-timeout', 1),
    )
    .action((named: string, options: DrainOptions) => withClient(io, options, drainAction(named, options)));
}

function drainAction(named: string, options: DrainOptions): ClientAction {
  return async (client, output, connectTo) => {
    const { nodes, leader } = await client.execute<'status'>({ type: 'status' });
    const node = nodes.find((one) => one.name === named || one.address === named);
    if (node === undefined) throw unknownMember(named, nodes);
    const { items } = await client.execute<'members'>({ type: 'members' });
    const member = items.find(({ peerId }) => peerId === node.peerId);
    if (member === undefined) throw unknownMember(named, items);
    const waitMs = options.waitTimeout ?? (options.wait && WAIT_MS);
    if (options.for === 0) {
      if (waitMs !== undefined)
        throw usageError('--for 0 cancels a drain, so it cannot wait', 'omit one of the options');
      await client.execute<'drain'>({ type: 'drain', nodeId: member.nodeId, forMs: 0 });
      const voters = nodes.filter(({ role }) => role === 'leader' || role === 'follower');
      const othersUp = voters.filter((other) => other !== node && other.state === 'up').length;
      if (output.json) output.document({ node: node.name, othersUp, voters: voters.length, leader });
      else output.line(`${printable(node.name)} is no longer draining`);
      return;
    }
    // With --json, print warnings only after the drain succeeds, so that a failure prints nothing but the JSON error.
    const warnings = new Set<string>();
    const report = (message: string): void => {
      if (!output.json) output.hint(printable(message));
      else if (message.startsWith('warning: ')) warnings.add(message);
    };
    for (const { code, text } of (await overviewOf(client))?.verdict.findings ?? []) {
      if (code !== 'reload-failed' || !text.startsWith(`${node.name} `)) continue;
      if (waitMs !== undefined) throw usageError(text, 'correct the file first, or drain without --wait');
      report(`warning: ${text}`);
    }
    const ports = {
      client,
      connectTo: (address: string) => connectTo(address, VOTER_TIMEOUT_MS),
      monotonicMs: () => performance.now(),
      sleep: (durationMs: number) => setTimeout(durationMs),
    };
    const patience = { waits: waitMs !== undefined, timeoutMs: waitMs ?? options.timeout };
    const { isMarked, ...result } = await new SafeDrain(ports, {
      member,
      forMs: options.for,
      report,
      ...patience,
    }).run();
    for (const warning of warnings) output.hint(printable(warning));
    const duration = formatDuration(options.for);
    if (isMarked)
      report(`/readyz reports not ready for ${duration}; stop the node once load balancers have removed it`);
    if (output.json) output.document({ node: node.name, ...result });
    else output.line(`${printable(node.name)} may be stopped; ${result.othersUp} of ${result.voters} voters stay up`);
  };
}
