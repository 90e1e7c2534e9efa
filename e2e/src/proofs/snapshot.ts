import { snapshotDelay } from '../snapshot-delay.ts';
import { print, seconds } from './telling.ts';

/** A follower that hears nothing for so long asks for votes. */
const ELECTION_TIMEOUT_MS = 500;

export async function proveSnapshot(sessions: number): Promise<boolean> {
  const { joinedInMs, before, during, isLeaderSame, isEqual, counted } = await snapshotDelay(sessions, 512);
  print(
    `${sessions} sessions of 512 bytes; a fourth node was filled by snapshot and voted after ${seconds(joinedInMs)}`,
  );
  for (const [when, { storeMs, answerMs }] of [
    ['before', before],
    ['meanwhile', during],
  ] as const) {
    const answers = Object.entries(answerMs).map(([name, worstMs]) => `${name} ${worstMs.toFixed(0)} ms`);
    print(`longest ${when}: store ${storeMs.toFixed(0)} ms; answer of ${answers.join(', ')}`);
  }
  print(`the leader ${isLeaderSame ? 'is the same' : 'HAS CHANGED'}; the fourth counts ${counted}`);
  const worstMs = Math.max(during.storeMs, ...Object.values(during.answerMs));
  print(`state hashes ${isEqual ? 'are equal' : 'DIFFER'}`);
  return isEqual && counted >= sessions && isLeaderSame && worstMs < ELECTION_TIMEOUT_MS;
}
