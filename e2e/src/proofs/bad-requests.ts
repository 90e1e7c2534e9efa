import { besiege, type Siege } from '../strangers/siege.ts';
import { mebibytes, print } from './telling.ts';

export async function proveBadRequests(requests: number): Promise<boolean> {
  const { sieges, ended } = await besiege(requests);
  for (const { port, perSecond, memoryBytes, writes, longestGapMs, silentLeft } of sieges) {
    const [before, after] = memoryBytes.map(mebibytes);
    print(
      `port for ${port}: ${requests} bad requests, ${perSecond.toFixed(0)} a second; memory ${before}, then ${after}`,
    );
    const gap = `longest gap ${longestGapMs.toFixed(0)} ms`;
    print(`  ${writes} writes meanwhile, ${gap}; ${silentLeft} silent connections left`);
  }
  print(`${ended} processes ended`);
  const isSteady = ({ memoryBytes: [before, after] }: Siege) => after <= before + 64 * 1_048_576;
  const goesOn = ({ writes, longestGapMs }: Siege) => writes > 0 && longestGapMs <= 2_000;
  // Pools of Redis clients open connections long before they use them, and Redis lets them.
  const endsSilence = ({ port, silentLeft }: Siege) => silentLeft === 0 || port === 'Redis' || port === 'Sentinel';
  return ended === 0 && sieges.every((siege) => isSteady(siege) && goesOn(siege) && endsSilence(siege));
}
