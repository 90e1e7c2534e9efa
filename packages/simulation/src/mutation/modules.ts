/** The code in which an unnoticed change would do most harm, and the tests that must notice it. None starts a real node. */
import { readdirSync } from 'node:fs';

/** Paths are relative to the repository root. */
interface Module {
  readonly sources: readonly string[];
  readonly tests: readonly string[];
}

/** The named files of a directory in `packages`, or all below it that have the suffix. */
function filesIn(directory: string, suffix: string, names: string | undefined): string[] {
  const files =
    names?.split(' ').map((name) => name + suffix) ??
    readdirSync(new URL(`../../../${directory}`, import.meta.url), { encoding: 'utf8', recursive: true }).filter(
      (name) => name.endsWith(suffix),
    );
  return files.sort().map((name) => `packages/${directory}/${name}`);
}

const sources = (directory: string, names?: string): string[] => filesIn(directory, '.ts', names);
const tests = (directory: string, names?: string): string[] => filesIn(`${directory}/test`, '.test.ts', names);
const stores = ['session-store', 'express-session', 'fastify-session', 'koa-session', 'hono-session', 'react-router'];

export const modules: Readonly<Record<string, Module>> = {
  raft: { sources: sources('raft/src'), tests: tests('raft') },
  client: {
    sources: [
      ...sources('client/src/connections', 'epoch-fence epochs'),
      ...sources('client/src/failover', 'leaving'),
      ...sources('client/src/identity', 'earlier-clients identity identity-renewal request-ids'),
      ...sources('client/src/late-writes'),
      ...sources('client/src/requests', 'dispatcher outcome retries session-order'),
      ...sources('protocol/src', 'retry-policy'),
    ],
    tests: [
      ...tests('client', 'abandoned-writes cached-responses client cluster-time dispatcher doubt epoch'),
      ...tests('client', 'failover frozen-node identity leader leaving node-choice own-writes repeats'),
      ...tests('client', 'routing session-order unknown-outcomes withdrawal writes'),
      ...tests('protocol', 'retry-policy'),
    ],
  },
  'late-writes': {
    sources: [
      ...sources('frontend/src/requests', 'late-writes pause-watch retry-loop'),
      ...sources('proxy/src', 'write-fence'),
    ],
    tests: [...tests('frontend', 'attempts late-writes pause-watch retries'), ...tests('proxy', 'write-fence')],
  },
  stores: {
    sources: stores.flatMap((name) => sources(`adapters/${name}/src`)),
    tests: [
      ...tests('adapters/session-store'),
      ...tests('adapters/express-session', 'conflicts holdfast-store requests time-to-live unknown-outcomes users'),
      ...tests('adapters/fastify-session', 'cookie-expiry requests'),
      ...tests('adapters/koa-session', 'cookie-expiry requests'),
      ...tests('adapters/hono-session', 'requests'),
      ...tests('adapters/react-router'),
    ],
  },
  merge: {
    sources: sources('sessions/src/restore', 'merge-rule missed-deletions missed-writes'),
    tests: [
      ...tests('sessions', 'limit-prefix merge-decisions merge-rule missed-writes restore restore-deletions'),
      ...tests('sessions', 'restore-generation restore-over-expired tombstone-cutoff tombstones'),
    ],
  },
  access: {
    sources: [
      ...sources('frontend/src', 'authenticator credential token-view'),
      ...sources('frontend/src/authorization'),
      ...sources('protocol/src/operations/shared', 'scope'),
      ...sources('proxy/src', 'proxy-authenticator'),
      ...sources('sessions/src', 'token-table'),
    ],
    tests: [
      ...tests('frontend', 'authenticator authorization token-view'),
      ...tests('protocol', 'scope'),
      ...tests('proxy', 'proxy-authenticator'),
      ...tests('sessions', 'scoped-cursors scopes tokens'),
    ],
  },
  drain: {
    sources: sources('node/src/procedures', 'assessment ports safe-drain survey'),
    tests: tests('node', 'member-procedures safe-drain'),
  },
  membership: {
    sources: [
      ...sources('node/src/procedures', 'members replace-lost-voter'),
      ...sources('node/src/membership', 'administration member-admission'),
      ...sources('replica/src/members', 'membership'),
    ],
    tests: [
      ...tests('cli', 'replace-lost-voter'),
      ...tests('node', 'administration member-admission member-procedures member-removal'),
      ...tests('replica', 'membership membership-guards'),
    ],
  },
  recover: {
    sources: [...sources('node/src/recovery'), ...sources('replica/src/recovery', 'recover')],
    tests: [...tests('node', 'recovery-guards'), ...tests('replica', 'recovery')],
  },
};
