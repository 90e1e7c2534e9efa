/** Networks that differ from loopback in one way each. */
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { proveFamilies } from './families.ts';
import { proveIdleFirewall } from './idle-firewall.ts';
import { isolated } from './isolation.ts';
import { proveLargePackets } from './large-packets.ts';

const { only, clone } = integerOptions({}, ['only', 'clone']);
const scenarios = chosen('only', only, {
  mtu: proveLargePackets,
  'idle-firewall': proveIdleFirewall,
  families: proveFamilies,
});

await isolated(clone, async (sandbox) => {
  for (const [name, prove] of scenarios) {
    print(`${name}:`);
    await prove(sandbox);
  }
});
