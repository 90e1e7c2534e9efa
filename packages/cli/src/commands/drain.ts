/** `drain`: a node is about to be stopped. */

import { formatDuration } from '@holdfast/base';
import { describe, isRequestError, type NodeStatus, RequestError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import type { Output } from '../output.ts';
import { durationOption } from '../parse.ts';
import { unknownMember } from './membership.ts';

const DRAINED_MS = 600_000;

interface DrainOptions extends ClusterOptions {
  readonly for: number;
}

export function drainCommand(io: Io): Command {
  return clusterCommand(io, 'drain')
    .description(
      'Prepares a node for shutdown. Checks that the other nodes have a quorum without it (exits with 6 if not), ' +
        'makes its /readyz probe fail so that load balancers stop routing to it, and transfers leadership if it is ' +
        'the leader.',
    )
    .argument('<name>', 'name or address of the node')
    .option(
      '--for <duration>',
      'end the drain after this long if the node is still running; 0 ends it now (default 10m)',
      durationOption('--for', 0),
      DRAINED_MS,
    )
    .action(async (named: string, options: DrainOptions) => {
      await withClient(io, options, async (client, output) => {
        const { nodes, leader } = await client.execute<'status'>({ type: 'status' });
        const node = nodes.find((one) => one.name === named || one.address === named);
        if (node === undefined) throw unknownMember(named, nodes);
        const voters = nodes.filter(({ role }) => role === 'leader' || role === 'follower');
        const othersUp = voters.filter(({ name, state }) => name !== node.name && state === 'up').length;
        const told = { node: node.name, othersUp, voters: voters.length };
        if (options.for === 0) {
          await client.execute<'drain'>({ type: 'drain', nodeId: await idOf(client, node), forMs: 0 });
          if (output.json) output.document({ ...told, leader });
          else output.line(`${printable(node.name)} is no longer draining`);
          return;
        }
        if (othersUp <= voters.length / 2) {
          const problem = `stopping ${node.name} would leave no quorum: only ${othersUp} of ${voters.length} voters would be up`;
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
    hint(`/readyz reports not ready for ${formatDuration(forMs)}; stop the node once load balancers have removed it`);
  } catch (error) {
    if (!isRequestError(error)) throw error;
    // Those of the first release have none, and pass nothing on.
    hint(`/readyz may still report ready: ${printable(describe(error.failure))}`);
  }
}
