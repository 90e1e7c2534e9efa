import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { afterAccepts, pathProblem } from '@holdfast/base';
import { invalid } from '@holdfast/protocol';
import { RedisListener } from '@holdfast/redis';
import { DataDirectory, NodeDisk, setEngineAside } from '@holdfast/storage';
import { atTurnEnd, createHost, generatePrivateKey, peerIdOf, routableFamilies } from '@holdfast/transport';
import { resolvePromptly } from './clients/resolve-address.ts';
import { copyDescriptor } from './libc.ts';
import type { Platform } from './platform.ts';
import { canConnect } from './status/can-connect.ts';
import { processMemoryGauge } from './status/memory-gauge.ts';
import { machineMemoryBytes } from './status/memory-limits.ts';
import { anonymousMemoryBytes, descriptorsMax, processGauges, residentMemoryBytes } from './status/process-gauges.ts';
import { systemClock } from './system-clock.ts';

/** Rejects a path that looks like a mistake, such as a URL, unless it already exists and so may hold data. */
async function openDirectory(path: string): Promise<DataDirectory> {
  const problem = pathProblem(path);
  if (problem !== undefined && !existsSync(path)) throw invalid(problem, 'specify a local data directory');
  return DataDirectory.open(path);
}

/** The real clock, disk and network. */
export const systemPlatform: Platform = {
  clock: systemClock,
  random: Math.random,
  randomBytes: (count) => new Uint8Array(randomBytes(count)),
  soon: atTurnEnd,
  yieldTurn: () => new Promise((resolve) => setImmediate<[() => void]>(afterAccepts, resolve)),
  disk: new NodeDisk(),
  openDirectory,
  setEngineAside,
  generatePrivateKey,
  peerIdOf,
  createHost: (options) => createHost({ ...options, copyDescriptor }),
  resolveAddress: resolvePromptly,
  canConnect,
  routableFamilies,
  openRedisListener: (settings, backend, statistics) => RedisListener.open(settings, backend, statistics),
  process: {
    gauges: processGauges,
    idleMs: () => performance.nodeTiming.idleTime,
    memoryBytes: residentMemoryBytes,
    anonymousMemoryBytes,
    machineMemoryBytes,
    runtime: `Node.js ${process.versions.node}`,
    memoryGauge: processMemoryGauge,
    descriptorsMax,
  },
};
