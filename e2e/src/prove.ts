// The long proofs: node e2e/src/prove.ts NAME [size]. They print what they measured.
import { proveAdoption } from './proofs/adoption.ts';
import { proveAllKilled } from './proofs/all-killed.ts';
import { proveBackup } from './proofs/backup.ts';
import { proveBadRequests } from './proofs/bad-requests.ts';
import { proveExpiries } from './proofs/expiries.ts';
import { proveFailover } from './proofs/failover.ts';
import { proveFootprint } from './proofs/footprint.ts';
import { proveFounding } from './proofs/founding.ts';
import { proveGrowth } from './proofs/growth.ts';
import { proveHttpApi } from './proofs/http-api.ts';
import { proveIncrements } from './proofs/increments.ts';
import { proveJoin } from './proofs/join.ts';
import { proveMetrics } from './proofs/metrics.ts';
import { proveMillion } from './proofs/million.ts';
import { proveMixedHistory } from './proofs/mixed-history.ts';
import { proveNewClients } from './proofs/new-clients.ts';
import { proveOutage } from './proofs/outage.ts';
import { provePowerCuts } from './proofs/power-cuts.ts';
import { proveReadiness } from './proofs/readiness.ts';
import { proveRedisImport } from './proofs/redis-import.ts';
import { proveSecrecy } from './proofs/secrecy.ts';
import { proveSnapshot } from './proofs/snapshot.ts';
import { proveTouches } from './proofs/touches.ts';
import { proveTransfers } from './proofs/transfers.ts';

const [name, sizeText, ...more] = process.argv.slice(2);

interface Proof {
  readonly run: (size: number) => Promise<boolean>;
  /** When none is given. */
  readonly size: number;
}

const proofs: Record<string, Proof> = {
  failover: { run: proveFailover, size: 20 },
  'all-killed': { run: proveAllKilled, size: 10 },
  join: { run: proveJoin, size: 50_000 },
  increments: { run: proveIncrements, size: 20 },
  transfers: { run: proveTransfers, size: 5 },
  touches: { run: proveTouches, size: 60 },
  expiries: { run: proveExpiries, size: 10_000 },
  backup: { run: proveBackup, size: 5_000 },
  secrecy: { run: proveSecrecy, size: 10_000 },
  footprint: { run: proveFootprint, size: 100_000 },
  growth: { run: proveGrowth, size: 1_000_000 },
  million: { run: proveMillion, size: 1_000_000 },
  'power-cuts': { run: provePowerCuts, size: 50 },
  outage: { run: proveOutage, size: 10 },
  snapshot: { run: proveSnapshot, size: 200_000 },
  adoption: { run: proveAdoption, size: 10 },
  metrics: { run: proveMetrics, size: 1_000 },
  'new-clients': { run: proveNewClients, size: 300 },
  founding: { run: proveFounding, size: 50 },
  readiness: { run: proveReadiness, size: 1 },
  'http-api': { run: proveHttpApi, size: 100_000 },
  'mixed-history': { run: proveMixedHistory, size: 50 },
  'bad-requests': { run: proveBadRequests, size: 100_000 },
  'redis-import': { run: proveRedisImport, size: 1_000_000 },
};
const proof = proofs[name ?? ''];
const size = sizeText === undefined ? proof?.size : Number(sizeText);
// A proof of no size would hold without having shown anything.
if (proof === undefined || size === undefined || !Number.isSafeInteger(size) || size < 1 || more.length > 0) {
  console.error(`usage: npm run prove:NAME [-- SIZE]
  NAME  one of ${Object.keys(proofs).join(', ')}
  SIZE  a whole number from 1 on (kills, rounds, sessions, seconds, requests)`);
  process.exitCode = 2;
} else {
  const holds = await proof.run(size);
  console.log(holds ? 'holds' : 'DOES NOT HOLD');
  process.exitCode = holds ? 0 : 1;
}
