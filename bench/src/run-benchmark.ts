import { UsageError } from './arguments.ts';
import { Scene } from './processes.ts';

/** Runs an entry point and sets the exit code that it returns. A signal stops all servers and removes their data. */
export async function runBenchmark(main: () => Promise<number>, usage: string): Promise<void> {
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    process.once(signal, () => {
      const disposals = [...Scene.open].map((scene) => scene[Symbol.asyncDispose]());
      void Promise.allSettled(disposals).finally(() => process.exit(code));
    });
  }
  try {
    process.exitCode = await main();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`error: ${error.message}\n\n${usage}`);
    process.exitCode = 2;
  }
}
