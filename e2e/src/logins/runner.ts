/** Runs cases against one variant of an application, and reports each. */
import { AssertionError } from 'node:assert';
import { isRedisInstalled } from '../../../test-kit/src/redis-server.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { executablePath } from '../browser.ts';
import { casesOf, type NamedCase } from './cases/index.ts';
import { CONCURRENCY } from './cases/thief.ts';
import type { CaseName, Framework, Origin, Removal } from './framework.ts';
import type { Servers } from './servers.ts';
import { Site } from './site.ts';
import { prepareWorkspace } from './workspace.ts';

const LOG_EXCERPT = 1_500;

export interface Result {
  readonly name: string;
  /** A case `fails` an assertion. It `breaks` with any other error, as when an instance does not start. */
  readonly outcome: 'passes' | 'fails' | 'breaks' | 'does not apply';
  /** Its figures, its error, or why it does not apply. */
  readonly details: string;
  readonly tookMs: number;
}

export const isFailure = ({ outcome }: Result): boolean => outcome === 'fails' || outcome === 'breaks';

interface Run {
  readonly servers: Servers;
  readonly names: readonly string[];
  readonly rounds: number;
  readonly origin?: Origin;
  readonly removal?: Removal;
  readonly report?: (result: Result) => void;
}

function reasonToSkip(framework: Framework, { name, needs }: NamedCase): string | undefined {
  if (needs === 'tap' && framework.isCluster) return "a cluster client bypasses the test's tap and scoped token";
  if (needs === 'redis-server' && framework.isCluster) return 'a cluster client cannot connect to a standalone Redis';
  if (needs === 'redis-server' && !isRedisInstalled) return 'there is no redis-server on this machine';
  if (needs === 'chromium' && executablePath === undefined) return 'there is no chromium on this machine';
  if (framework.notYet?.includes(name as CaseName)) return 'the package does not follow this rule yet';
  return framework.notApplicable?.[name as CaseName];
}

/** Resolves to the results, and to the end of the instances' output. @throws if the application does not start */
export async function runCases(framework: Framework, run: Run): Promise<{ results: Result[]; logs: string }> {
  const { servers, names, rounds, origin = 'path', removal, report } = run;
  if (framework.policy) await servers.store.cluster.run('policy', 'set', ...framework.policy);
  await using directory = await temporaryDirectory();
  await using site = new Site(
    framework,
    await prepareWorkspace(framework, directory.path, origin, { removal }),
    servers,
  );
  // A broken application fails here, so that it is not taken for one that notices a removal.
  const [first] = await site.pair();
  await first
    .register()
    .catch((error: Error) => Promise.reject(new Error(`${error.message}\n${first.log.slice(-4_000)}`)));

  const results: Result[] = [];
  const runOne = async (one: NamedCase): Promise<void> => {
    const startMs = performance.now();
    const finish = (outcome: Result['outcome'], details: string): void => {
      const result = { name: one.name, outcome, details, tookMs: performance.now() - startMs };
      results.push(result);
      report?.(result);
    };
    const reason = reasonToSkip(framework, one);
    if (reason !== undefined) return finish('does not apply', reason);
    await one.run(site, rounds).then(
      (figures) => finish('passes', typeof figures === 'string' ? figures : ''),
      (error: Error) =>
        finish(error instanceof AssertionError ? 'fails' : 'breaks', `${error.message}\n${placesOf(error)}`),
    );
  };
  const wanted = casesOf(framework).filter(({ name }) => names.includes(name));
  const together = wanted.filter(({ isAlone }) => !isAlone);
  await inParallel(together.length, framework.concurrency ?? CONCURRENCY, (at) => runOne(together[at] as NamedCase));
  for (const one of wanted.filter(({ isAlone }) => isAlone)) await runOne(one);
  const logs = site.apps.filter((app) => !app.hasEnded).map((app) => `${app.origin}:\n${app.log.slice(-LOG_EXCERPT)}`);
  return { results, logs: logs.join('\n') };
}

/** The lines of the cases in an error's stack. */
function placesOf({ stack = '' }: Error): string {
  return `at ${stack.match(/(cases\/[\w-]+|[\w-]+-cases)\.ts:\d+/g)?.join(', ') ?? stack}`;
}
