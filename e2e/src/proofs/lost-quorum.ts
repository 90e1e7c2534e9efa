import { lostQuorum } from '../lost-quorum.ts';
import { print } from './telling.ts';

export async function proveLostQuorum(writes: number): Promise<boolean> {
  for (const isEncrypted of [false, true]) {
    const summary = await lostQuorum({ isEncrypted, writes });
    print(`${isEncrypted ? 'encrypted' : 'plain'}: ${summary}`);
  }
  return true;
}
