import type { NodeInfo } from '../node-info.ts';
import { type Check, notice, reportsInfo, type TitledFinding, warning } from './check.ts';
import type { JudgedCluster, JudgedNode } from './cluster.ts';
import { names } from './wording.ts';

export const security: Check = {
  name: 'security',
  covers: reportsInfo,
  summary: ({ nodes }) =>
    nodes.some(({ info }) => info?.authAlways === false) ? 'local callers need no token' : 'a token is always required',
  findings: (cluster) => [...differingSecrets(cluster), ...risks(cluster)],
};

function risks({ nodes }: JudgedCluster): TitledFinding[] {
  const where = (field: keyof NodeInfo, value: boolean) => names(nodes.filter(({ info }) => info?.[field] === value));
  const found: TitledFinding[] = [];
  const open = where('authAlways', false);
  if (open) {
    const text = `On ${open}, local programs and proxies have all rights without a token. Start nodes with --token-file, and without --auth remote.`;
    found.push(notice('auth-not-required', text));
  }
  const weak = where('rootSecretWeak', true);
  if (weak) {
    const text = `The root secret of ${weak} is weak and can be guessed offline. Rotate to a random one.`;
    found.push(notice('root-secret-weak', text, 'openssl rand -hex 32'));
  }
  return found;
}

function differingSecrets({ nodes }: JudgedCluster): TitledFinding[] {
  const reporting = nodes.filter(({ info }) => info?.rootSecretFingerprints !== undefined);
  const secretsOf = ({ info }: JudgedNode) => info?.rootSecretFingerprints ?? [];
  const lacking = (secret: string) => reporting.filter((node) => !secretsOf(node).includes(secret));
  const [outliers = []] = reporting
    .flatMap(secretsOf)
    .map(lacking)
    .sort((a, b) => a.length - b.length);
  if (outliers.length > 0) {
    const text = `The root secret of ${names(outliers)} differs from that of other members. Give all nodes the same token file.`;
    return [warning('root-secret-differs', 'root secrets differ', text)];
  }
  const rotating = reporting.filter((node) => secretsOf(node).length > 1);
  const [next] = rotating.flatMap((node) => secretsOf(node).slice(1));
  if (next === undefined) return [];
  const unready = names(lacking(next));
  const step = unready
    ? `Copy the same .next file to ${unready} before clients use it.`
    : `When all clients have the new secret, rename the .next file to the token file on ${names(rotating)}.`;
  return [notice('root-secret-rotating', `A root secret rotation is in progress. ${step}`)];
}
