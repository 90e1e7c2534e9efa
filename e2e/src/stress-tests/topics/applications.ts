/** The stress tests that run real applications and their libraries. */
import type { StressTests } from '../stress-test.ts';

export const applicationTests: StressTests = {
  applications: {
    does: 'Runs the recipes of six languages through the proxy, two proxies in cluster mode, HAProxy and Sentinel, under every event. Needs root, and installs its programs. Options: --only, --routes, --proxies, --events, --store, --size.',
    passesIf:
      'no user is logged out, no change lost, no logout undone and no lock held twice; a drain fails no request, nor does any single failure behind the proxy',
    minutes: 32,
    program: 'e2e/src/applications/main.ts',
  },
  logouts: {
    does: "Runs the recipes' policies with real logins, through two proxies, while requests race logouts and the leader is killed. Installs its programs. Options: --only, --scenarios, --rounds, --store.",
    passesIf:
      'no logout is undone under a policy, although some are without one; ordinary use keeps working; and a recipe has --touch-after if it skips writes',
    minutes: 20,
    program: 'e2e/src/logouts/main.ts',
  },
  'oauth2-proxy': {
    does: 'Runs oauth2-proxy with cookie_refresh behind nginx, and ends the sessions of SIZE users at the identity provider. Installs its programs.',
    passesIf: 'all users log in again, although none can under a policy until it is removed',
    minutes: 1,
    smoke: '3',
    size: 10,
    load: async () => (await import('../../oauth2-proxy/returning-users.ts')).proveReturningUsers,
  },
  'aspnet-core': {
    does: 'Compiles the recipe for ASP.NET Core over a stand-in for its Redis client, races SIZE logouts, kills the leader under SIZE visitors, and loses the quorum. Installs the .NET SDK.',
    passesIf:
      'no logout is undone under the policy, although all are without it; no cookie works after a deletion by user; a failover fails no request; and an outage logs nobody out',
    minutes: 2,
    smoke: '5',
    size: 20,
    load: async () => (await import('../../aspnet-core/scenarios.ts')).proveAspNetCore,
  },
  logins: {
    does: "Runs the conformance test for each framework's package, through two proxies: a thief with a user's cookies, every rule of the specification, outages, and the page of devices in Chromium. Then removes each rule from each package, and installs each from a file and a git URL. Installs its programs. Options: --only, --cases, --steps, --rounds.",
    passesIf:
      'no cookie works after a deletion by user, also while the leader is killed; nobody is logged out by mistake; and each removed rule fails its case',
    minutes: 100,
    program: 'e2e/src/logins/main.ts',
  },
  'token-recipes': {
    does: "Runs the manual's recipes for tokens through two proxies, while the leader is killed. SIZE times each, a refresh and the creation of a token race a deletion by user, and two logins end each other, by device and with endOthers. Then loses the quorum.",
    passesIf:
      'no token outlives a deletion; of two logins that end each other, exactly one succeeds; and in the outage every recipe fails, and logs nobody out',
    minutes: 3,
    smoke: '10',
    size: 300,
    load: async () => (await import('../../recipes/races.ts')).proveRecipes,
  },
  'express-rate': {
    does: 'Lets 50 visitors open pages of Express with Passport, whose sessions and login records share one connection to a proxy. Alternates half-second turns with and without the package for logins. Option: the number of turns.',
    passesIf: 'Express keeps 0.7 of its rate',
    minutes: 1,
    smoke: '2',
    program: 'e2e/src/logins/rate-main.ts',
  },
  'proxy-restarts': {
    does: 'Restarts a proxy ten times behind a held socket, beside a blocked BRPOP: under a client that never pauses, under all recipes, and under Django with eight times the users. Shows the faults of libraries on Valkey too. Needs root, and installs its programs. Options: --only, --cases, --restarts.',
    passesIf:
      'no connection is refused, the pause is under 1.5 s, and applications suffer only what the manual names; a remote caller gets NOAUTH',
    minutes: 7,
    smoke: '--cases remote,busy,matrix --only Django,Laravel,Rack,SCS --restarts 3',
    program: 'e2e/src/applications/restarts-main.ts',
  },
  'shared-url': {
    does: 'Runs Celery, Sidekiq, Django Channels, Bull and a rate limiter on two proxies, through twelve drained restarts and twelve kills of nodes. Needs root, and installs its programs. Options: --only, --events, --rounds.',
    passesIf:
      'no job is lost or run twice, and no call fails or hangs; a kill may only lose pub/sub messages, which affects at most one job for each kill',
    minutes: 4,
    smoke: '--rounds 3',
    program: 'e2e/src/applications/libraries-main.ts',
  },
  'stream-libraries': {
    does: "Runs BullMQ with QueueEvents, RQ, Taskiq and Socket.IO's streams adapter on two proxies, through twelve drains, twelve kills and twelve freezes, and on Valkey with Sentinel at the same time. Needs root, and installs its programs. Options: --only, --events, --rounds.",
    passesIf: 'on Holdfast, no job is lost or run twice, no event is missed, and no call or worker fails or hangs',
    minutes: 10,
    program: 'e2e/src/applications/streams-main.ts',
  },
  'wrong-policies': {
    does: "Logs out beside busy requests, locks a user out of an application that adopts a dead cookie's ID, and adds SIZE BullMQ jobs under the pattern *. Follows the advised remedies. Installs its npm packages.",
    passesIf:
      'only the lockout is reported, by doctor and every log, within three logins; every acknowledged job runs; and no login fails during a remedy',
    minutes: 2,
    smoke: '25',
    size: 25,
    load: async () => (await import('../../policies/wrong-policies.ts')).proveWrongPolicies,
  },
  'redis-libraries': {
    does: 'Runs session, lock and rate limit libraries while the leader is killed SIZE times. Installs its programs.',
    passesIf: 'no session is lost, no lock has too many holders, and no limit is exceeded',
    minutes: 1,
    smoke: '1',
    size: 3,
    load: async () => (await import('../redis-libraries.ts')).proveRedisLibraries,
  },
  outage: {
    does: 'Kills all nodes under every store, and two for SIZE seconds under every web framework and onUnavailable mode, with a prefix token. Then revokes a token that a node with --stale-read-grace cannot learn of.',
    passesIf:
      'no application exits, every request gets a response, no session is lost, each mode behaves as documented, each store reports one outage and one recovery, and the revoked token makes only stale reads by ID, until the node learns of it',
    minutes: 2,
    smoke: '12',
    size: 60,
    load: async () => (await import('../../outage/outage.ts')).proveOutage,
  },
  'bulk-calls': {
    does: 'Makes every bulk call of every store on SIZE entries with default options, while a visitor uses the same client. Prints the times of connect-redis and @keyv/redis on Valkey too, which it installs with micromamba.',
    passesIf:
      'every result is right, memory grows only with the result, and the visitor keeps the session and reads it within 200 ms',
    minutes: 10,
    smoke: '1100',
    size: 300_000,
    load: async () => (await import('../../stores/bulk-calls.ts')).proveBulkCalls,
  },
  'react-router': {
    does: 'Installs the packed file in a React Router application, and races requests of one session SIZE times.',
    passesIf: 'concurrent changes both survive, no slow request undoes a logout, and the server exits on SIGTERM',
    minutes: 2,
    smoke: '10',
    size: 50,
    load: async () => (await import('../react-router.ts')).proveReactRouter,
  },
  access: {
    does: 'Tests tokens behind nginx, with Express and Django, revocation and rotation; with CLONE, the commands of a release. Installs its programs.',
    passesIf: 'no access without a token; revocation takes under 1 s; rotation fails no request; no secret is stored',
    minutes: 2,
    smoke: '',
    hasProxyRoute: true,
    program: 'e2e/src/access/main.ts',
  },
};
