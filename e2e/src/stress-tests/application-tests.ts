/** The stress tests that run real applications and their libraries. */
import type { ProgramStressTest } from './stress-test.ts';

export const applicationTests: Readonly<Record<string, ProgramStressTest>> = {
  applications: {
    does: 'Runs the recipes of six languages through the proxy, HAProxy and Sentinel, under every event. Needs root, and installs its programs. Options: --only, --routes, --events, --store, --size.',
    passesIf:
      'no user is logged out, no change lost, no logout undone and no lock held twice; a drain fails no request, nor does any single failure behind the proxy',
    minutes: 22,
    program: 'e2e/src/applications/main.ts',
  },
  'proxy-restarts': {
    does: 'Restarts a proxy ten times behind a held socket, beside a blocked BRPOP: under a client that never pauses, under all recipes, and under Django with eight times the users. Shows the faults of libraries on Valkey too. Needs root, and installs its programs. Options: --only, --cases, --restarts.',
    passesIf:
      'no connection is refused, the pause is under 1.5 s, and applications suffer only what the manual names; a remote caller gets NOAUTH',
    minutes: 7,
    program: 'e2e/src/applications/restarts-main.ts',
  },
  'lost-site': {
    does: 'Takes encrypted off-site backups under load, interrupts two uploads, deletes every disk, and follows the manual, while Express, Django and their proxy keep running. Needs root, and installs its programs. An argument sets the number of sessions.',
    passesIf:
      'every backed-up session returns, and no user is told that a session is missing, unless the token is created first',
    minutes: 4,
    program: 'e2e/src/lost-site/main.ts',
  },
  'shared-url': {
    does: 'Runs Celery, Sidekiq, Django Channels, Bull and a rate limiter on two proxies, through twelve drained restarts and twelve kills of nodes. Needs root, and installs its programs. Options: --only, --events, --rounds.',
    passesIf: 'no job is lost or run twice, and no call fails or hangs; a kill may only lose pub/sub messages',
    minutes: 4,
    program: 'e2e/src/applications/libraries-main.ts',
  },
  'stream-libraries': {
    does: "Runs BullMQ with QueueEvents, RQ, Taskiq and Socket.IO's streams adapter on two proxies, through twelve drains, twelve kills and twelve freezes, and on Valkey with Sentinel at the same time. Needs root, and installs its programs. Options: --only, --events, --rounds.",
    passesIf: 'on Holdfast, no job is lost or run twice, no event is missed, and no call or worker fails or hangs',
    minutes: 10,
    program: 'e2e/src/applications/streams-main.ts',
  },
};
