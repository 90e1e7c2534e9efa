import { RequestError } from '@holdfast/protocol';
import {
  hasRowLayout,
  readEventRows,
  rowSnapshot,
  SessionMachine,
  type SessionMachineOptions,
} from '@holdfast/sessions';
import {
  discardEngine,
  type Engine,
  type EngineOptions,
  openEngine,
  StorageError,
  settleStagedEngine,
} from '@holdfast/storage';
import type { StorageBootPorts } from './storage-boot-ports.ts';

const SESSIONS_PER_REPORT = 100_000;

/** Completes or undoes an engine's conversion from the format of version 0.1.0, if a crash interrupted it. */
export function settleConversion(ports: StorageBootPorts, options: EngineOptions): Promise<void> {
  return settleStagedEngine(options.directory, async () => {
    let engine: Engine | undefined;
    try {
      engine = await (ports.openEngine ?? openEngine)(options);
      return hasRowLayout(engine);
    } catch (error) {
      if (error instanceof StorageError && error.code === 'ENGINE_DAMAGED') return false;
      throw error;
    } finally {
      await engine?.close();
    }
  });
}

/**
 * Copies an engine in the row layout of version 0.1.0 into a new one, then checkpoints and closes the copy. The source
 * is only read. After a failure, nothing is left of the target.
 */
export async function convertEngine(
  ports: StorageBootPorts,
  source: Engine,
  targetOptions: EngineOptions,
  options: SessionMachineOptions,
): Promise<void> {
  const { hashBytes, report, signal } = ports;
  const chunks = rowSnapshot(source, hashBytes, (sessions, total) => {
    if (signal?.aborted) throw new RequestError({ code: 'NOT_READY', problem: 'startup was aborted' });
    if (sessions % SESSIONS_PER_REPORT === 0) report?.('warn', `converted ${sessions} of ${total} sessions`);
  });
  try {
    const target = await (ports.openEngine ?? openEngine)(targetOptions);
    try {
      const machine = await SessionMachine.install(target, chunks, options, await readEventRows(source));
      await machine.close();
      // `checkpoint` returns false if the engine cannot guarantee durability. That is acceptable, because the engine
      // can be rebuilt from the unchanged snapshot files and log.
      await target.checkpoint();
    } finally {
      await target.close();
    }
  } catch (error) {
    await discardEngine(targetOptions.directory);
    if (!(error instanceof StorageError) || error.code !== 'ENGINE_FULL') throw error;
    const problem = `converting ${ports.directory.engineDirectory} needs free space for a second copy of it; the data is unchanged, and the previous version can still use it`;
    throw new RequestError({ code: 'NO_SPACE', problem }, { cause: error });
  }
}
