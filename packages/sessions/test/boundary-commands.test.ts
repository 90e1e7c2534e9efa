import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { Random } from '../../simulation/src/world/random.ts';
import type { SessionMachine } from '../src/index.ts';
import { BoundaryCommands, isAccepted } from './boundary-commands.ts';
import { audit, openAtVersion, sessionOf } from './harness.ts';

const seeds = Number(process.env.HOLDFAST_BOUNDARY_SEEDS ?? 4);
const thresholds = {
  'sessions.commandWorkBytes': 300_000,
  'sessions.entryWorkBytes': 50_000,
  'sessions.eventDataBytes': 80_000,
  'sessions.endedBytes': 40_000,
  'sessions.tidyAfterBytes': 1,
};
/** One command may exceed each budget by a session with all its fields, and deletions have a budget of their own. */
const sessionBytesMax = 500_000;
const workBytesMax = 2 * (50_000 + 80_000 + sessionBytesMax) + 300_000;

function stateOf(machine: SessionMachine) {
  const { revision, hasGarbage, heldIndices } = machine;
  return { revision, hasGarbage, heldIndices, hashes: machine.shardHashes(), tokens: machine.tokens.list() };
}

/** One node keeps everything cached. The other has no cache and writes checkpoints, so that it reads from the engine. */
async function run(seed: number, outcomes: Set<string>): Promise<void> {
  const random = new Random(seed, 'boundary commands');
  const version = seed % 2 === 0 ? MACHINE_VERSION_MAX : 4;
  const [cached, uncached] = [await openAtVersion(version), await openAtVersion(version, { memoryBytes: 1 })];
  const commands = new BoundaryCommands(random, cached.machine);
  for (let timeMs = 10; timeMs < 1_500; timeMs += 10) {
    const batch = Array.from({ length: random.pick([1, 1, 1, 12]) }, () => commands.next()).filter(isAccepted);
    const before = stateOf(cached.machine);
    const applied = cached.applyAll(timeMs, batch);
    assert.deepEqual(uncached.applyAll(timeMs, batch), applied);
    assert.equal(uncached.machine.stateHash(), cached.machine.stateHash());
    assert.ok(applied.workBytes <= workBytesMax, `${applied.workBytes} bytes of work`);
    if (applied.replies.every(({ ok }) => !ok)) assert.deepEqual(stateOf(cached.machine), before);
    for (const reply of applied.replies) outcomes.add(reply.ok ? reply.operation : reply.failure.code);
    if (random.chance(0.3)) await uncached.machine.flush();
  }
  await cached.machine.treeCheck.run();
  assert.equal(cached.machine.treeCheck.problem, undefined);
  const copy = await audit(uncached.machine);
  for (const id of commands.ids) assert.deepEqual(sessionOf(copy, id), sessionOf(cached.machine, id));
  const events = ({ machine }: typeof cached) =>
    machine.events({ revision: Math.max(1, machine.revision - 20), order: 0 }, {}, { events: 1_000, bytes: 1e9 });
  assert.deepEqual(events(uncached), events(cached));
}

describe('random commands with boundary inputs', () => {
  it('never throw, change nothing when refused, and do the same bounded work with and without a cache', async function () {
    this.timeout(this.timeout() + 10_000 * seeds);
    const outcomes = new Set<string>();
    for (let seed = 1; seed <= seeds; seed++) {
      await withThresholds(thresholds, () => run(seed, outcomes)).catch((cause: unknown) => {
        throw new Error(`seed ${seed} failed`, { cause });
      });
    }
    const expected = 'store touch persist delete patch regenerate increment save take txn load-members revoke-sessions';
    const ofPolicies = 'set-policy remove-policy set-user revoke-keys';
    const missing = `${expected} ${ofPolicies} set-tags TOO_LARGE OVERLOADED VALIDATION`
      .split(' ')
      .filter((each) => !outcomes.has(each));
    assert.deepEqual(missing, []);
  });
});
