/** Damages one block of a stopped node, and checks that a salvage reports exactly what it loses. */
import { crc32 } from 'node:zlib';
import type { Answers } from '@holdfast/protocol';
import { openSurvivor, type StorageBootPorts, salvageSurvivor } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import type { NodeRecord } from '@holdfast/storage';
import { SimulatedEngine } from '../disk/simulated-engine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';

/** Leaves the damage on the disk. */
export async function checkSalvage(
  { random, counts }: World,
  ports: StorageBootPorts,
  record: NodeRecord,
): Promise<void> {
  const intact = await openSurvivor(ports, record);
  const expected = await digestsOf(intact.machine);
  await intact.close();

  const { disk, directory } = ports;
  const engine = await SimulatedEngine.open({
    disk,
    directory: directory.engineDirectory,
    delay: async () => {},
    counts,
  });
  await engine.loseBlock(random.nemesis);
  await engine.close();

  const { machine, losses, close } = await salvageSurvivor({ ...ports, report: () => {} }, record);
  const found = await digestsOf(machine);
  await close();
  const reported = new Set([
    ...losses.sessions.map(({ id }) => id),
    ...losses.uncertainWrites.flatMap(({ ids }) => ids),
  ]);
  const differing = [...new Set([...expected.keys(), ...found.keys()])].filter(
    (id) => found.get(id) !== expected.get(id) && !reported.has(id),
  );
  const wrong = differing.filter((id) => found.has(id));
  // Nobody can count the sessions of a lost upload.
  if (wrong.length > 0 || (differing.length > losses.unidentifiedSessions && !losses.lostRestore)) {
    const problem = wrong.length > 0 ? `${wrong} are stale or were deleted` : `${differing} are missing`;
    throw new Violation('a salvage reports its losses', `${problem}; reported: ${JSON.stringify(losses)}`);
  }
  counts.salvages += 1;
  counts.sessionsLostInSalvages += losses.sessions.length + losses.unidentifiedSessions;
}

async function digestsOf(machine: SessionMachine): Promise<Map<string, number>> {
  const digests = new Map<string, number>();
  let cursor: string | null = null;
  do {
    const page: Answers['list'] = await machine.list({ filter: {}, limit: 1_000, cursor, withData: true });
    for (const { id, data } of page.items) digests.set(id, crc32(data ?? ''));
    cursor = page.cursor;
  } while (cursor !== null);
  return digests;
}
