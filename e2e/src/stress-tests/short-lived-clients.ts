import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { floodWithClients } from '../../../packages/sessions/test/client-flood.ts';
import { type Engine, openEngine } from '../../../packages/storage/src/index.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { serveShortLivedClients } from '../short-lived-clients.ts';
import { mebibytes, print, seconds } from './output.ts';

/** How many simulated clients there are for each caller of the real cluster. */
const simulatedPerReal = 250;

export async function proveShortLivedClients(clients: number): Promise<void> {
  await floodStateMachine(clients);
  await serveShortLivedClients(Math.ceil(clients / simulatedPerReal));
}

async function floodStateMachine(clients: number): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  await using directory = await temporaryDirectory();
  const engines: Engine[] = [];
  const newEngine = async (): Promise<Engine> => {
    const engine = await openEngine({ backend: 'disk', directory: join(directory.path, `${engines.length}`) });
    engines.push(engine);
    return engine;
  };
  const delay = monitorEventLoopDelay();
  let [sinceMs, sinceCpu] = [performance.now(), process.cpuUsage()];
  const onPhase = (phase: string): void => {
    const { user, system } = process.cpuUsage(sinceCpu);
    const time = `${seconds(performance.now() - sinceMs)} (CPU ${seconds((user + system) / 1_000)})`;
    const turn = `longest turn ${(delay.max / 1e6).toFixed(0)} ms`;
    // The second collection waits for the buffers that the first one freed.
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    print(`${phase}: ${time}, ${turn}, ${mebibytes(heapUsed)} of heap, ${mebibytes(arrayBuffers)} of buffers`);
    delay.reset();
    [sinceMs, sinceCpu] = [performance.now(), process.cpuUsage()];
  };
  delay.enable();
  try {
    onPhase('start');
    await floodWithClients({ clients, takeBytes: 3 * 1_048_576, newEngine, yieldTurn: setImmediate, onPhase });
  } finally {
    delay.disable();
    for (const engine of engines) await engine.close();
  }
}
