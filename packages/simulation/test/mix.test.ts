import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { definitionOf, operationCodes } from '@holdfast/protocol';
import { commandGroups } from '@holdfast/redis/simulated';
import { focusOf, SEEDS_PER_ROUND } from '../src/faults/focuses.ts';
import { faultKinds, workloadKinds } from '../src/faults/kinds.ts';
import { profileOf } from '../src/faults/profile.ts';
import { Inputs } from '../src/mix/inputs.ts';
import { drawCommand, redisCommands } from '../src/mix/redis-commands.ts';
import { sessionRequests } from '../src/mix/session-requests.ts';
import { show } from '../src/model/compare.ts';
import { World } from '../src/world/world.ts';
import { checkSeed } from './run-seeds.ts';

const DRAWS = 300;
const SEEDS_MAX = 30;
const ofProxies = Object.keys(operationCodes).filter((type) => type.startsWith('redis-'));
const world = new World(1, profileOf(1), undefined);
const inputs = new Inputs(world, world.random.clients, 6, false);

describe('the requests that the mix draws', () => {
  it('include every operation on sessions, with several values for each option', () => {
    const sources = readdirSync(new URL('../../protocol/src/operations/sessions/', import.meta.url));
    const onKeys = Object.keys(operationCodes).filter((type) => {
      const definition = definitionOf(type);
      return definition.kind !== 'system write' && ['named', 'user'].includes(definition.keys);
    });
    for (const type of [...onKeys, ...sources.map((file) => file.replace('.ts', ''))])
      assert.ok(type in sessionRequests || ofProxies.includes(type), `${type} is never drawn`);
    for (const [type, draw] of Object.entries(sessionRequests)) {
      const requests: Record<string, unknown>[] = Array.from({ length: DRAWS }, () => ({ ...draw(inputs) }));
      // The caller fills in the cursors, and a revision follows the state, which is empty here.
      for (const option of Object.keys(requests[0] ?? {}).filter(
        (name) => !/^(type|cursor|from|baseRevision)$/.test(name),
      )) {
        if (['load-members', 'set-tags'].includes(type) && option === 'ifRevision') continue;
        assert.ok(
          new Set(requests.map((request) => show(request[option]))).size > 1,
          `${option} of ${type} never varies`,
        );
      }
    }
    const guards = Array.from({ length: DRAWS }, () => sessionRequests.txn(inputs).guards).flat();
    assert.equal(new Set(guards.map(({ type }) => type)).size, 4);
  });

  it('make proxies send each of their operations to a node', async () => {
    let unsent = ofProxies;
    for (let seed = 1; seed <= SEEDS_MAX && unsent.length > 0; seed += 1) {
      const workload = (['strings', 'notifications', 'restores', 'late-writes'] as const)[seed % 4];
      const options = { workload, nodes: 1, proxies: 1, seconds: 3, faults: [], thresholds: [] };
      const { proxyOperations } = await checkSeed(seed, options);
      unsent = unsent.filter((type) => !proxyOperations.includes(type));
    }
    assert.deepEqual(unsent, []);
  });

  it('include every Redis command on keys, and every option that one of them parses', () => {
    const drawn = new Set(
      redisCommands
        .flatMap((command) => Array.from({ length: DRAWS / 3 }, () => drawCommand(inputs, command, 0)))
        .flat(),
    );
    for (const { kind, name } of Object.values(commandGroups).flat())
      assert.ok(kind !== 'keys' || name.startsWith('eval') || drawn.has(name), `${name} is never drawn`);
    const directory = new URL('../../redis/src/commands/', import.meta.url);
    const files = ['collections/', 'streams/'].flatMap((path) =>
      readdirSync(new URL(path, directory)).map((file) => path + file),
    );
    for (const file of [...files, 'strings.ts', 'expiry.ts', 'keys.ts', 'dump.ts']) {
      // BYRANK is the default order of ZRANGE, and no option. HELP uses no key, and ID is part of a message.
      for (const [, option = ''] of readFileSync(new URL(file, directory), 'utf8').matchAll(/'([A-Z]{2,})'/g))
        assert.ok(
          ['BYRANK', 'HELP', 'ID'].includes(option) || drawn.has(option),
          `${option} of ${file} is never drawn`,
        );
    }
  });
});

describe('consecutive default seeds', () => {
  it('focus on every workload and every kind of fault', () => {
    const focuses = Array.from({ length: SEEDS_PER_ROUND }, (_, i) => focusOf(i + 1));
    const used = new Set<string>(focuses.flatMap(({ workload, faults = [] }) => [workload, ...faults]));
    assert.deepEqual(
      [...workloadKinds, ...faultKinds].filter((name) => !used.has(name)),
      [],
    );
  });
});
