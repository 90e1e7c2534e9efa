import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Application } from '../applications/application.ts';
import type { Need } from '../applications/install.ts';
import { movedTo, type Replacements, recipe, replaced } from '../applications/recipes.ts';
import { plainSite, type Site } from '../applications/site.ts';
import type { Stack } from '../applications/stacks.ts';
import type { Gates } from './gates.ts';
import type { Pair, Race } from './races.ts';
import { plainShop, type Shop } from './shop.ts';
import type { Store } from './stores.ts';

/** For each file of an application, the names of the manual's code blocks that make it up. */
type Files = Readonly<Record<string, readonly string[]>>;

export interface Framework {
  readonly needs: readonly Need[];
  /** The name of the block with its policy line. */
  readonly policy: string;
  readonly files: Files;
  readonly replacements?: Replacements;
  /** @param sibling the directory of the first instance, when the second is prepared */
  readonly prepare?: (directory: string, sibling: string | undefined) => Promise<void>;
  readonly command: Stack['command'];
  readonly shop?: (origin: string) => Shop;
  /** How many rounds run at once, unless the default suits it. */
  readonly concurrency?: number;
  /** The races that it loses without a policy, which shows that the test can fail. */
  readonly loses: readonly Race[];
  readonly lacks?: readonly ('cart' | 'flash' | 'slow requests')[];
  /** As the manual says, only its package keeps users logged in through an outage. `applications` tests that. */
  readonly logsOutInOutage?: true;
  /** Checks that the policy leaves its locks, cache or indexes alone. */
  readonly checkOtherKeys?: (pair: Pair) => Promise<void>;
}

export function blocksOf({ policy, files }: Framework): string[] {
  return [policy, ...Object.values(files).flat()];
}

function sourcesOf({ files, replacements }: Framework, setting: Replacements): Map<string, string> {
  const sources = new Map<string, string>();
  for (const [file, names] of Object.entries(files)) {
    const opening = file.endsWith('.php') ? '<?php\n' : '';
    sources.set(file, opening + replaced(recipe(names, 'proxy'), { ...setting, ...replacements }));
  }
  return sources;
}

/** Laravel's default. The other applications keep their recipes' lifetimes. */
const LARAVEL_LIFETIME_S = 7_200;

/** An instance is ready once it responds at all, so that a broken recipe fails at once. */
const listening = (origin: string): Site => ({ ...plainSite(origin), read: () => fetch(origin).then(() => ({})) });

export interface RunningPair extends Pair, AsyncDisposable {
  readonly applications: readonly Application[];
}

/** Starts an instance on each of the store's addresses. */
export async function startPair(
  framework: Framework,
  { hosts, token }: Store,
  gates: Gates,
  directory: string,
): Promise<RunningPair> {
  const { command, prepare, shop = plainShop } = framework;
  const [applications, directories]: [Application[], string[]] = [[], []];
  const stop = async (): Promise<void> => {
    await Promise.all(applications.map((application) => application.kill()));
  };
  try {
    for (const host of hosts) {
      const sources = sourcesOf(framework, { ...movedTo(host), TOKEN: token });
      assert.ok([...sources.values()].join().includes(host), 'the recipe would connect to another server');
      const write = async (own: string): Promise<void> => {
        for (const [file, code] of sources) {
          await mkdir(dirname(join(own, file)), { recursive: true });
          await writeFile(join(own, file), code);
        }
        await prepare?.(own, directories[0]);
        directories.push(own);
      };
      const stack: Stack = { blocks: [], file: 'empty', prepare: write, command, site: listening };
      applications.push(
        await Application.start(stack, 'proxy', {
          directory,
          replacements: {},
          niceness: 0,
          lifetimeS: LARAVEL_LIFETIME_S,
        }),
      );
    }
  } catch (error) {
    await stop();
    throw error;
  }
  const [first, second] = applications.map(({ origin }) => shop(origin)) as [Shop, Shop];
  return { first, second, gates, applications, [Symbol.asyncDispose]: stop };
}
