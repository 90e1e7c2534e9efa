/** The requests that the benchmark sends: loading, probing and verification. */
import { setTimeout as sleep } from 'node:timers/promises';
import { idAt, probeId, sampleOf } from './dataset.ts';
import type { HoldfastServer } from './holdfast-server.ts';
import type { Server } from './server.ts';

const inFlight = 1_000;
const probePauseMs = 20;

/**
 * Writes every session from the index `first` on `writes` times.
 * @param kills continues to rewrite the last versions, and kills the server with those writes in flight
 */
export async function load(server: Server, sessions: number, writes: number, kills: boolean, first = 0): Promise<void> {
  await server.storeProbe();
  for (let version = writes - 1; version >= 0; version -= 1) {
    let next = first;
    const work = async (): Promise<void> => {
      while (next < sessions) await server.store(next++, version);
    };
    await server.program.whileRunning(Promise.all(Array.from({ length: inFlight }, work)));
  }
  if (!kills) return;
  const pending = Array.from({ length: 4 * inFlight }, (_, index) => server.store(index % sessions, 0));
  await Promise.race(pending);
  await server.kill();
}

/** @throws {Error} unless the server has the right number of sessions, and a sample of them is intact */
export async function verify(server: Server, sessions: number): Promise<void> {
  const check = async (index: number): Promise<void> => {
    if (!(await server.holds(index))) throw new Error(`session ${idAt(index)} is missing or has the wrong content`);
  };
  const count = (await server.program.whileRunning(server.count())) - 1;
  if (count !== sessions) throw new Error(`expected ${sessions} sessions, but found ${count}`);
  await server.program.whileRunning(Promise.all(sampleOf(sessions).map(check)));
}

export interface Waits {
  readonly readMs: number;
  readonly writeMs: number;
  /** A failed request is repeated, and its wait lasts until one succeeds. */
  readonly failures: number;
}

/** Runs `work` beside one reader and one writer, and adds their longest waits to its result. */
export async function probing<T>(server: HoldfastServer, work: () => Promise<T>): Promise<T & { waits: Waits }> {
  let isDone = false;
  let failures = 0;
  const longestWaitMs = async (request: () => Promise<unknown>): Promise<number> => {
    let longestMs = 0;
    let sinceMs = performance.now();
    while (!isDone) {
      const [{ status }] = await Promise.allSettled([request()]);
      longestMs = Math.max(longestMs, performance.now() - sinceMs);
      await sleep(probePauseMs);
      if (status === 'fulfilled') sinceMs = performance.now();
      else failures += 1;
    }
    return longestMs;
  };
  const probes = Promise.all([
    longestWaitMs(() => server.client.get(probeId)),
    longestWaitMs(() => server.storeProbe()),
  ]);
  const result = await work().finally(() => {
    isDone = true;
  });
  const [readMs, writeMs] = await server.program.whileRunning(probes);
  return { ...result, waits: { readMs, writeMs, failures } };
}
