/** Networks that differ from loopback in one way each. */
import { resolve } from 'node:path';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { proveDrainObstacles, proveSimultaneousRestarts } from './drains.ts';
import { proveFamilies } from './families.ts';
import { proveIdleFirewall } from './idle-firewall.ts';
import { type Isolated, isolated } from './isolation.ts';
import { proveLargePackets } from './large-packets.ts';

const { rounds, only, clone, from } = integerOptions({ rounds: 10 }, ['only', 'clone', 'from']);
const scenarios = chosen('only', only, {
  mtu: proveLargePackets,
  'idle-firewall': proveIdleFirewall,
  families: proveFamilies,
  drains: proveDrainObstacles,
  restarts: (sandbox: Isolated) =>
    proveSimultaneousRestarts(sandbox, rounds, from && resolve(process.env.INIT_CWD ?? '.', from)),
});

await isolated(clone, async (sandbox) => {
  for (const [name, prove] of scenarios) {
    print(`${name}:`);
    await prove(sandbox);
  }
});
