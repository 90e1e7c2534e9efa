import assert from 'node:assert/strict';
import { readdirSync, rmSync, truncateSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import { Random } from '../../../test-kit/src/random.ts';
import { Driven, openAtVersion } from '../../sessions/test/harness.ts';
import { backUp, restore } from '../../sessions/test/restore-harness.ts';
import { TinyEngine } from '../../sessions/test/tiny-engine.ts';
import { sessionDigests } from '../../simulation/src/faults/salvage.ts';
import { type StorageBootPorts, salvageSurvivor } from '../src/index.ts';
import { SessionTraffic } from './session-traffic.ts';
import {
  directoryOfLog,
  filesOf,
  overwrite,
  overwriteBlocks,
  record,
  recovered,
  useDirectories,
} from './stored-directories.ts';

/** More with `HOLDFAST_SALVAGE_SEEDS=300`. */
const SEEDS = Number(process.env.HOLDFAST_SALVAGE_SEEDS ?? 4);
/** Its log has a refused creation of a token after one that the salvage skips. */
const REFUSED_TOKEN_SEED = 113;

const damages = {
  'one block': (ports: StorageBootPorts, random: Random) => overwriteBlocks(ports, (blocks) => [random.pick(blocks)]),
  async 'engine files'(ports: StorageBootPorts, random: Random): Promise<void> {
    for (const [path, { length }] of filesOf(ports)) {
      // Without both copies of the root, a salvage is refused.
      if (path.endsWith('METADATA')) continue;
      if (length < 20_000 && random.chance(0.2)) truncateSync(path, length >> 1);
      else for (let at = 0; at < length; at += 4_096) if (random.chance(0.08)) overwrite(path, at);
    }
  },
  async 'a block and the log'(ports: StorageBootPorts, random: Random): Promise<void> {
    await damages['one block'](ports, random);
    const { logDirectory } = ports.directory;
    const name = random.pick(readdirSync(logDirectory).filter((each) => each.endsWith('.log')));
    overwrite(`${logDirectory}/${name}`, random.below(3_000), 64);
  },
};

describe('a salvage after random damage, and a merge of an older backup', () => {
  useDirectories();

  for (const seed of new Set([...Array.from({ length: SEEDS }, (_, i) => i + 1), REFUSED_TOKEN_SEED])) {
    const damage =
      (['one block', 'engine files', 'one block', 'a block and the log'] as const)[seed % 4] ?? 'one block';

    it(`undo no logout and bring back no old value: seed ${seed}, ${damage}`, async () => {
      const random = new Random(seed);
      const version = random.pick([4, 5]);
      const node = await openAtVersion(seed % 2 === 0 ? MACHINE_VERSION_MAX : version);
      // Where only correctness is checked, most sessions are in use.
      const checksSurvival = seed % 4 === 2;
      const [population, tailEntries] = checksSurvival ? [2_400, 30] : [200, 40];
      const traffic = new SessionTraffic(random, node, population);
      traffic.populate();
      const checkpoints = [node.machine.appliedIndex];
      await traffic.run(30);
      const backup = { chunks: await backUp(node, 100_000), ...node.machine.info, index: node.machine.appliedIndex };
      node.done(traffic.timeMs, { type: 'backup-hold', chainId: 'backup', index: backup.index });
      const merge = (into: Driven) => restore(into, traffic.timeMs, backup.chunks, 'merge', backup.revision);
      await traffic.run(60);
      checkpoints.push(node.machine.appliedIndex);
      await traffic.run(tailEntries);
      if (random.chance(0.1))
        await restore(node, traffic.timeMs, backup.chunks, random.pick(['merge', 'replace']), backup.revision);
      await traffic.run(tailEntries);
      const keptIndex = random.chance(0.85) ? backup.index - 20 : backup.index + 50;
      const ports = await directoryOfLog(node.log.entries, checkpoints, keptIndex);
      const acknowledged = await sessionDigests(node.machine);
      const tokens = node.machine.tokens.list();
      await merge(node);
      const mergedWithoutDamage = await sessionDigests(node.machine);
      await damages[damage](ports, random);

      const survivor = await salvageSurvivor(ports, record);
      const { sessions, unidentifiedSessions, logProblem, lostRestore, ranges, backupsInDoubt } = survivor.losses;
      await recovered(ports, survivor, async (machine: SessionMachine) => {
        const salvaged = await sessionDigests(machine);
        const target = new Driven(new TinyEngine(), machine);
        target.log.entries.length = machine.appliedIndex - 1;
        const isInDoubt = machine.restores.isInDoubt(backup);
        assert.equal(backupsInDoubt, isInDoubt, 'the report warns of the doubt');
        if (!isInDoubt) await merge(target);
        const merged = await sessionDigests(machine);
        const missing = [...acknowledged.keys()].filter((id) => !salvaged.has(id));
        const inBlocks = ranges.reduce((sum, { records }) => sum + records, 0);
        if (logProblem !== null) return assert.ok(isInDoubt && damage === 'a block and the log', logProblem);

        assert.deepEqual(
          [...salvaged].filter(([id, digest]) => digest !== acknowledged.get(id)),
          [],
        );
        assert.deepEqual(
          [...merged].filter(([id, digest]) => digest !== mergedWithoutDamage.get(id)),
          [],
        );
        for (const token of machine.tokens.list()) assert.ok(tokens.some((each) => isDeepStrictEqual(each, token)));
        // Nobody can count the sessions of a lost restore.
        if (lostRestore) return;
        const named = new Set(sessions.map(({ id }) => id));
        assert.ok(missing.filter((id) => !named.has(id)).length <= unidentifiedSessions);
        if (!checksSurvival) return;
        assert.ok(
          missing.length - inBlocks <= acknowledged.size / 100,
          `${missing.length} lost, ${inBlocks} in the block`,
        );
        if (inBlocks > 20 && keptIndex < backup.index)
          assert.ok(merged.size > salvaged.size, 'the merge restored nothing');
      });
      rmSync(ports.directory.path, { recursive: true });
    });
  }
});
