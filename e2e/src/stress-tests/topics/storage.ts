/** The stress tests of disks, snapshots, backups and encryption. */
import type { StressTests } from '../stress-test.ts';

export const storageTests: StressTests = {
  faults: {
    does: 'Injects 20 rounds of each disk fault under load.',
    passesIf: 'no reply is wrong, and every round ends with three identical voters',
    minutes: 15,
    smoke: '--rounds 1 --faults fsync-eio,torn-tail,engine-bit',
    program: 'e2e/src/faults/main.ts',
  },
  'power-cuts': {
    does: 'Cuts power to one node SIZE times, and half as often to all, on ext4 under load. Needs root.',
    passesIf: 'no reply is wrong, and every round ends with three identical voters',
    minutes: 10,
    smoke: '1',
    size: 50,
    load: async () => (await import('../power-cuts.ts')).provePowerCuts,
  },
  transfers: {
    does: 'Interrupts SIZE joins, catch-ups and rebuilds with kills, power cuts, damaged blocks and full disks, and kills merges; plain and encrypted. Needs root.',
    passesIf: 'no reply is wrong, a merge is atomic, and every round ends with three identical voters',
    minutes: 20,
    smoke: '1',
    size: 18,
    load: async () => (await import('../transfers.ts')).proveTransfers,
  },
  snapshot: {
    does: 'Adds a node from a snapshot of SIZE sessions, under load.',
    passesIf: 'all nodes have equal hashes, the leader does not change and no request takes 500 ms',
    minutes: 2,
    smoke: '2000',
    size: 200_000,
    load: async () => (await import('../snapshot.ts')).proveSnapshot,
  },
  history: {
    does: 'Restarts and then replaces three encrypted nodes in turn while users log out, each with a snapshot, and erases their history.',
    passesIf: 'no ended session is lost or listed twice, and an erased one is not copied back',
    minutes: 2,
    // It has only one size.
    smoke: '--all',
    program: 'e2e/src/history/main.ts',
  },
  'history-export': {
    does: "Ends SIZE logins whose users, agents and reasons have quotes, formulas and control characters, and pipes their history into Python's readers for CSV and JSON.",
    passesIf:
      'the command needs at most 128 MiB of heap, and each reader gets every ending once, unchanged, and no formula',
    minutes: 3,
    smoke: '3000',
    size: 1_000_000,
    load: async () => (await import('../../history/export.ts')).proveExport,
  },
  backup: {
    does: 'Takes a full and three incremental backups of SIZE sessions under load, and restores them.',
    passesIf: 'each point-in-time restore matches an independent record; every flipped byte is detected',
    minutes: 2,
    smoke: '200',
    size: 5_000,
    load: async () => (await import('../backup.ts')).proveBackup,
  },
  merge: {
    does: 'Merges an incremental chain of SIZE sessions while scoped tokens log users out and in, and kills the leader.',
    passesIf: 'no logout is undone, nothing outside a scope changes, and every request succeeds',
    minutes: 2,
    smoke: '2000',
    size: 100_000,
    load: async () => (await import('../merge.ts')).proveMerge,
  },
  'lost-site': {
    does: 'Takes encrypted off-site backups under load, interrupts two uploads, deletes every disk, and follows the manual, while Express, Django and their proxy keep running. Needs root, and installs its programs. An argument sets the number of sessions.',
    passesIf:
      'every backed-up session returns, and no user is told that a session is missing, unless the token is created first',
    minutes: 4,
    program: 'e2e/src/lost-site/main.ts',
  },
  secrecy: {
    does: 'Searches the files of encrypted nodes for SIZE sessions, and rotates the key under load.',
    passesIf: 'no id, user, tag or value is readable, and the files do not open without the key',
    minutes: 2,
    smoke: '1500',
    size: 10_000,
    load: async () => (await import('../secrecy.ts')).proveSecrecy,
  },
  'large-data': {
    does: 'Replicates, backs up, recovers and imports the largest keys and values.',
    passesIf: 'every value is read back whole; large writes cause no election',
    minutes: 2,
    smoke: '',
    program: 'e2e/src/large-data/main.ts',
  },
};
