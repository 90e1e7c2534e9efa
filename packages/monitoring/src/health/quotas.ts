import { formatBytes } from '@holdfast/base';
import { describeScope, type QuotaInfo, quotaCeiling } from '@holdfast/protocol';
import { type Check, type TitledFinding, warning } from './check.ts';
import { percent } from './wording.ts';

const HIGH_SHARE = 0.9;
/** A byte quota counts as full at this share, because sessions stop fitting before usage reaches 100%. */
const FULL_BYTES_SHARE = 0.99;

export const quotas: Check = {
  name: 'quotas',
  covers: (_, cluster) => cluster.quotas !== undefined,
  summary({ quotas: all = [] }) {
    const shares = all.flatMap(limitsOf).map(({ used, max }) => used / max);
    return shares.length === 0 ? 'none set' : `up to ${percent(Math.max(...shares))} of a quota used`;
  },
  findings: ({ quotas: all = [] }) => all.flatMap(nearLimit),
};

interface Limit {
  readonly used: number;
  readonly max: number;
  readonly isFull: boolean;
  readonly usage: string;
}

function limitsOf(quota: QuotaInfo): Limit[] {
  const { sessions, sessionsMax, sizeBytes, sizeBytesMax } = quota;
  const limits: Limit[] = [];
  if (sessionsMax !== null) {
    const isFull = sessions >= quotaCeiling(quota, sessionsMax, false);
    limits.push({ used: sessions, max: sessionsMax, isFull, usage: `${sessions} of ${sessionsMax} sessions` });
  }
  if (sizeBytesMax !== null) {
    const ceiling = quotaCeiling(quota, sizeBytesMax, false);
    const averageBytes = sizeBytes / Math.max(1, sessions);
    const isFull = sizeBytes >= FULL_BYTES_SHARE * ceiling || sizeBytes + averageBytes > ceiling;
    const usage = `${formatBytes(sizeBytes)} of ${formatBytes(sizeBytesMax)}`;
    limits.push({ used: sizeBytes, max: sizeBytesMax, isFull, usage });
  }
  return limits;
}

/** Warns of a full or nearly full quota. Being nearly full is normal, and ignored, if the quota evicts sessions. */
function nearLimit(quota: QuotaInfo): TitledFinding[] {
  const limits = limitsOf(quota);
  const full = limits.find(({ isFull }) => isFull);
  const high = quota.evictAfterMs === null ? limits.find(({ used, max }) => used >= HIGH_SHARE * max) : undefined;
  const uses = `The quota of ${describeScope(quota)} is at ${(full ?? high)?.usage}`;
  const advice = 'Look for a flood of sessions, or raise it with "holdfast quota set".';
  const command = 'holdfast quota list';
  if (full !== undefined) {
    return [warning('quota-full', 'a quota is exhausted', `${uses}, so new sessions are refused. ${advice}`, command)];
  }
  return high === undefined ? [] : [warning('quota-high', 'a quota is nearly used up', `${uses}. ${advice}`, command)];
}
