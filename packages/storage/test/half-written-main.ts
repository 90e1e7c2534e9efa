/** Writes a large batch to the engine in a directory, and dies as soon as its first key is there. */
import { setImmediate } from 'node:timers/promises';
import { openEngine } from '../src/index.ts';
import { everyKey, keyOf, manyKeys } from './large-batch.ts';

const engine = await openEngine({ backend: 'disk', directory: process.argv[2] ?? '' });
void engine.write(everyKey(manyKeys, 2));
while (engine.get(keyOf(0))?.[0] !== 2) await setImmediate();
process.kill(process.pid, 'SIGKILL');
