/** Reports the unsupported Redis commands and aborted scripts of the last hour. These need a fix in the client. */
import { type Check, notice, perNode, type TitledFinding } from './check.ts';
import type { JudgedCluster, JudgedNode } from './cluster.ts';
import { listed, names } from './wording.ts';

export const commands: Check = {
  name: 'commands',
  covers: ({ info }) => info?.unsupportedCommands !== undefined,
  summary: (cluster) => `unsupported Redis commands in the last hour: ${namesIn(cluster).length || 'none'}`,
  findings: (cluster) => [...unsupported(cluster), ...perNode(cluster.nodes, abortedScript)],
};

function namesIn({ nodes }: JudgedCluster): string[] {
  return [...new Set(nodes.flatMap(({ info }) => info?.unsupportedCommands ?? []))].sort();
}

function unsupported(cluster: JudgedCluster): TitledFinding[] {
  const where = cluster.nodes.filter(({ info }) => info?.unsupportedCommands?.length);
  if (where.length === 0) return [];
  const sent = namesIn(cluster).map((name) => (name === 'OTHER' ? 'a command of unknown name' : name));
  const text =
    `Clients sent ${listed(sent)}, which Holdfast does not support. A job queue that needs such a command can ` +
    `lose or repeat jobs. Find the client in the log of ${names(where)}, and give that library a Redis of its own.`;
  return [notice('commands-unsupported', text)];
}

/** Reports a script that was aborted in the last hour. For the first minute, the CPU check reports it instead. */
function abortedScript({ name, info }: JudgedNode): TitledFinding[] {
  if (info?.lastAbortedScript === undefined || info.abortedScripts) return [];
  const text =
    `In the last hour, ${name} aborted ${info.lastAbortedScript} for exceeding a limit. It wrote nothing, so a cache ` +
    'that it should have cleared is stale. Make it do less in one call.';
  return [notice('script-aborted-earlier', text, 'holdfast slowlog')];
}
