/** `drain`: a node is about to be stopped. */

import { formatDuration } from '@holdfast/base';
import { describe, type NodeStatus, RequestError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import { Output } from '../output.ts';
import { durationOption } from '../parse.ts';
import { isRequestError } from '../request-error.ts';
import { unknownMember } from './membership.ts';

const DRAINED_MS = 600_000;

interface DrainOptions extends ClusterOptions {
  readonly for: number;
}

export function drainCommand(io: Io): Command {
  return clusterCommand(io, 'drain')
    .description(
      'Prepares a node for a stop: tells whether the others can go on without it (exits with 6 if they cannot), has its ' +
        '/readyz say no, so that load balancers leave it alone, and hands over its leadership.',
    )
    .argument('<name>', 'the node, by its name or address')
    .option(
      '--for <duration>',
      'when it takes requests again if it is not stopped; 0: now (default 10m)',
      durationOption('--for', 0),
      DRAINED_MS,
    )
    .action(async (named: string, options: DrainOptions) => {
      await withClient(io, options, async (client) => {
        const output = new Output(io, options.json === true);
        const { nodes, leader } = await client.execute<'status'>({ type: 'status' });
        const node = nodes.find((one) => one.name === named || one.address === named);
        if (node === undefined) throw unknownMember(named, nodes);
        const voters = nodes.filter(({ role }) => role === 'leader' || role === 'follower');
        const othersUp = voters.filter(({ name, state }) => name !== node.name && state === 'up').length;
        const told = { node: node.name, othersUp, voters: voters.length };
        if (options.for === 0) {
          await client.execute<'drain'>({ type: 'drain', nodeId: await idOf(client, node), forMs: 0 });
          if (output.json) output.document({ ...told, leader });
          else output.line(`${printable(node.name)} takes requests again`);
          return;
        }
        if (othersUp <= voters.length / 2) {
          const problem = `without ${node.name} ${othersUp} of ${voters.length} voters are up: no majority`;
          throw new RequestError({ code: 'NO_QUORUM', problem });
        }
        if (node.state === 'up') await leaveAlone(client, node, options.for, output);
        const isLeader = leader === node.name;
        const next = isLeader ? (await client.execute<'step-down'>({ type: 'step-down', to: null })).leader : leader;
        if (output.json) output.document({ ...told, leader: next });
        else output.line(`${printable(node.name)} may be stopped; ${othersUp} of ${voters.length} voters stay up`);
      });
    });
}

async function idOf(client: SessionClient, node: NodeStatus): Promise<number> {
  const { items } = await client.execute<'members'>({ type: 'members' });
  const member = items.find(({ peerId }) => peerId === node.peerId);
  if (member === undefined) throw unknownMember(node.name, items);
  return member.nodeId;
}

/** Load balancers are told to. A node that cannot be asked for it may be stopped all the same. */
async function leaveAlone(client: SessionClient, node: NodeStatus, forMs: number, output: Output): Promise<void> {
  const hint = (text: string) => (output.json ? undefined : output.hint(text));
  try {
    await client.execute<'drain'>({ type: 'drain', nodeId: await idOf(client, node), forMs });
    hint(`its /readyz says no for ${formatDuration(forMs)}: stop it when load balancers have seen that`);
  } catch (error) {
    if (!isRequestError(error)) throw error;
    // Those of the first release have none, and pass nothing on.
    hint(`its /readyz may still say yes: ${printable(describe(error.failure))}`);
  }
}
