// Sends bad requests from a process of its own, so that writers beside it are not slowed.
import { Random } from '../../../test-kit/src/random.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { badRequests } from './bad-requests.ts';

const AT_ONCE = 256;

export interface Burst {
  readonly listener: keyof typeof badRequests;
  readonly port: number;
  readonly count: number;
}

process.on('message', async ({ listener, port, count }: Burst) => {
  const random = new Random(count);
  await inParallel(count, AT_ONCE, () => random.pick(badRequests[listener])(port, random.next));
  process.send?.('sent');
});
process.send?.('ready');
