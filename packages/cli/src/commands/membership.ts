/** `step-down`, `promote`, `remove` and `replace`: change the leader or the membership. */
import type { MemberInfo, RequestError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { printable } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import type { Output } from '../output.ts';
import { usageError } from '../parse.ts';

interface StepDownOptions extends ClusterOptions {
  readonly to?: string;
}

export function stepDownCommand(io: Io): Command {
  return clusterCommand(io, 'step-down')
    .description(
      'Transfers leadership to the voter given with --to, or to the most up-to-date voter. Writes pause briefly.',
    )
    .option('--to <name>', 'name, address or id of the new leader (see holdfast members)')
    .action(async (options: StepDownOptions) => {
      await withClient(io, options, async (client, output) => {
        const to = options.to === undefined ? null : (await memberOf(client, options.to)).nodeId;
        const { leader } = await client.execute<'step-down'>({ type: 'step-down', to });
        if (output.json) output.document({ leader });
        else output.line(`${printable(leader)} is the leader`);
      });
    });
}

export function promoteCommand(io: Io): Command {
  return clusterCommand(io, 'promote')
    .description(
      'Promotes a learner that has caught up to voter. Promotion is automatic unless a voter with the same name ' +
        'is down. In that case, use promote to add the new node, or replace to substitute it for that voter.',
    )
    .argument('<name>', 'name, address or id of the node (see holdfast members)')
    .action(async (name: string, options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const learner = await memberOf(client, name);
        const { items } = await client.execute<'promote-member'>({ type: 'promote-member', nodeId: learner.nodeId });
        printChange(output, items, { added: nameAndId(learner) }, `${describeMember(learner)} is a voter`);
      });
    });
}

export function removeCommand(io: Io): Command {
  return clusterCommand(io, 'remove')
    .description(
      'Permanently removes a node from the cluster, which shuts the node down. To rejoin, it needs an empty data ' +
        'directory and --join. Fails if the remaining voters would have no quorum.',
    )
    .argument('<name>', 'name, address or id of the node (see holdfast members)')
    .action(async (name: string, options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const old = await memberOf(client, name);
        const { items } = await client.execute<'remove-member'>({ type: 'remove-member', nodeId: old.nodeId });
        printChange(output, items, { removed: nameAndId(old) }, `removed ${describeMember(old)}`);
      });
    });
}

export function replaceCommand(io: Io): Command {
  return clusterCommand(io, 'replace')
    .description(
      'Replaces a lost member with a node that has joined and caught up, in one membership change. Use it when a ' +
        'machine returns without its old peer.key; with that file, replacement is automatic.',
    )
    .argument('<old>', 'name, address or id of the lost node (see holdfast members)')
    .argument('<new>', 'name, address or id of the replacement')
    .action(async (oldName: string, newName: string, options: ClusterOptions) => {
      await withClient(io, options, async (client, output) => {
        const [old, added] = [await memberOf(client, oldName), await memberOf(client, newName)];
        if (old.nodeId === added.nodeId)
          throw usageError('a node cannot replace itself', 'specify two different nodes');
        const query = { type: 'replace-member', oldId: old.nodeId, newId: added.nodeId } as const;
        const { items } = await client.execute<'replace-member'>(query);
        const change = { removed: nameAndId(old), added: nameAndId(added) };
        printChange(output, items, change, `${describeMember(added)} replaced ${describeMember(old)} as a voter`);
      });
    });
}

function printChange(output: Output, items: readonly MemberInfo[], change: object, line: string): void {
  if (output.json) output.document({ ...change, items });
  else output.line(`${line}; ${votersOf(items)}`);
}

function nameAndId({ nodeId, name }: MemberInfo): Pick<MemberInfo, 'nodeId' | 'name'> {
  return { nodeId, name };
}

function describeMember({ nodeId, name }: MemberInfo): string {
  return `${printable(name)} (id ${nodeId})`;
}

function votersOf(items: readonly MemberInfo[]): string {
  const voters = items.filter(({ role }) => role === 'voter').length;
  return `${voters} ${voters === 1 ? 'voter' : 'voters'}`;
}

/** @throws {RequestError} VALIDATION unless exactly one member has that name, address or ID */
async function memberOf(client: SessionClient, name: string): Promise<MemberInfo> {
  const { items } = await client.execute<'members'>({ type: 'members' });
  const found = items.filter((item) => [item.name, item.address, String(item.nodeId)].includes(name));
  const [first] = found;
  if (first !== undefined && found.length === 1) return first;
  if (first === undefined) throw unknownMember(name, items);
  const ids = found.map(({ nodeId }) => nodeId).join(' and ');
  const problem = `${found.length} members are named ${name}: ids ${ids}`;
  throw usageError(problem, 'specify the id shown by holdfast members');
}

export function unknownMember(name: string, members: readonly { readonly name: string }[]): RequestError {
  return usageError(`no member is named ${name}`, `the members are ${members.map((member) => member.name).join(', ')}`);
}
