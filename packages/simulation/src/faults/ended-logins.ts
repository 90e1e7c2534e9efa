/**
 * Checks that a recovery keeps no login without the operator's choice, that ending them drops nothing else, and that
 * revoking the tokens leaves none.
 */
import { isRequestError, isTokenExpired, type ListItem, loginKeyOf } from '@holdfast/protocol';
import { openStorage, planRecovery, recover, type StorageBootPorts, type Survivor } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import { readNodeRecord, settleRecovery } from '@holdfast/storage';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { World } from '../world/world.ts';
import { sessionDigests } from './salvage.ts';

/** Recovers the survivor. The caller must restore the disk. */
export async function checkEndedLogins(
  { counts }: World,
  ports: StorageBootPorts,
  survivor: Survivor,
  wallMs: number,
): Promise<void> {
  const { machine } = survivor;
  const all = await sessionDigests(machine);
  const others = await sessionDigests(machine, (item) => !isLogin(machine, item));
  const plan = await planRecovery(survivor, { wallMs, dropSessions: false, tokenChoice: 'all' });
  const isRefused = await recover(ports, survivor, plan).then(
    () => false,
    (error: unknown) => {
      if (isRequestError(error) && error.message.includes('may have been ended later')) return true;
      throw error;
    },
  );
  const logins = all.size - others.size;
  if (isRefused !== logins > 0 || plan.logins !== logins) {
    const problem = `a recovery of ${logins} logins counts ${plan.logins}, and ${isRefused ? 'needs a' : 'needs no'} choice`;
    throw new Violation('logins return only by choice', problem);
  }
  if (isRefused) await recover(ports, survivor, { ...plan, loginChoice: 'end' });
  const found = await digestsAfterStart(ports);
  const wrong = [...all.keys()].filter((id) => found.get(id) !== others.get(id));
  if (wrong.length > 0)
    throw new Violation('ending drops exactly the logins', `a recovery is wrong about ${show(wrong)}`);
  counts.loginsEndedInRecoveries += logins;
}

function isLogin({ policies }: SessionMachine, { id, metadata }: ListItem): boolean {
  if (metadata.user === null && metadata.expiresAt === null && id.endsWith('transition')) return false;
  return metadata.user !== null || loginKeyOf(id) !== undefined || policies.policyOf(id) !== undefined;
}

async function digestsAfterStart(ports: StorageBootPorts): Promise<Map<string, string>> {
  await settleRecovery(ports.disk, ports.directory.path);
  const record = await readNodeRecord(ports.disk, ports.directory.path);
  if (record === undefined) throw new Error('the recovered node has no node.json');
  const { machine, engine, log } = await openStorage(ports, record);
  const digests = await sessionDigests(machine);
  const token = machine.tokens.list().find((each) => !isTokenExpired(each, machine.logTimeMs));
  for (const part of [machine, engine, log]) await part.close();
  if (token !== undefined) throw new Violation('tokens return only by choice', `a recovery has kept ${token.name}`);
  return digests;
}
