/** What users of other session stores complain of or wish for, and the tests that show what becomes of it here. */

interface Complaint {
  readonly complaint: string;
  readonly answeredBy: readonly [AnsweringTest, ...AnsweringTest[]];
}
/** The file, as `PACKAGE/FILE`, `e2e/FILE` or `examples/EXAMPLE/FILE`, and words of the name of a test in it. */
type AnsweringTest = readonly [file: string, words: string];

export const complaints: readonly Complaint[] = [
  {
    complaint: 'requests at the same time overwrite each other',
    answeredBy: [
      ['express-session/express', 'keeps what requests at the same time change'],
      ['express-session/conflicts', 'lets a request save twice'],
      ['sessions/fields', 'keeps what others changed in other fields'],
      ['examples/express-cart/races', 'are lost over MemoryStore, and won over three nodes'],
    ],
  },
  {
    complaint: 'session missing after a redirect or at the next request',
    answeredBy: [
      ['replica/replica-cluster', 'take writes and answer reads through every node'],
      ['replica/replica-cluster', 'read nothing stale from a leader that was cut off'],
      ['hono-session/hono', 'has saved a session before it answers'],
    ],
  },
  {
    complaint: 'a logged-out session comes back',
    answeredBy: [
      ['express-session/express', 'keeps a logout, where MemoryStore does neither'],
      ['sessions/fields', 'is dropped when the session was deleted, is a later one, or has another id now'],
      ['fastify-session/fastify', 'keeps a logout'],
      ['koa-session/koa', 'keeps a logout'],
      ['hono-session/hono', 'keeps a logout'],
      ['express-session/unknown-outcomes', 'stays destroyed, though the first of them failed'],
    ],
  },
  {
    complaint: 'a touch at every request is a write, and costs money',
    answeredBy: [
      ['express-session/time-to-live', 'writes a session for a touch only when that does something'],
      ['sessions/flush', 'does not rewrite large data for a touch'],
      ['replica/access-counter', 'replicates later reads together, once a second'],
      ['e2e/client', 'saves log entries by touches that are left out'],
    ],
  },
  {
    complaint: 'touch, touchAfter or the time to live are not honoured',
    answeredBy: [
      ['express-session/time-to-live', 'takes the time to live from the cookie, the option, or a function'],
      ['express-session/time-to-live', 'keeps a session in use, however large touchAfterMs is'],
      ['express-session/time-to-live', 'ends a session lifetimeMs after it was made'],
    ],
  },
  {
    complaint: 'expired sessions never go; memory or disk grows',
    answeredBy: [
      ['replica/sweeper', 'runs by itself on the leader only'],
      ['replica/replica-cluster', 'sweep expired sessions on every node alike'],
      ['sessions/flush', 'removes every key of a session that was deleted'],
      ['sessions/list', 'no index entry of what is gone'],
    ],
  },
  {
    complaint: 'store full: all logins fail, or eviction logs users out',
    answeredBy: [
      [
        'replica/full-disk',
        'refuses stores through every node when all lack room, and serves reads, deletions and touches',
      ],
      ['e2e/disks', 'refuses stores when it is alone, serves the rest, and goes on when there is space'],
      ['sessions/users', 'refuses one more'],
    ],
  },
  {
    complaint: 'store down: requests hang, or req.session is undefined in silence',
    answeredBy: [
      ['express-session/express', 'fails, goes on without sessions, or reads old ones while there is no majority'],
      ['express-session/express', 'is told when the cluster is back'],
      ['client/failover', 'a request fails, and not a millisecond earlier'],
      ['express-session/unknown-outcomes', 'ends by its own deadline, not by that of the save and another one'],
      ['session-store/deadlines', 'end by the deadline of one call'],
    ],
  },
  {
    complaint: 'fail-over: errors for minutes, acknowledged writes lost',
    answeredBy: [
      ['client/failover', 'sends open requests again through another node: writes under the same identity'],
      ['sessions/dedupe', 'a write that comes twice is applied once and answered alike'],
      ['e2e/cluster', 'loses no acknowledged write when the leader is killed and restarted'],
      ['examples/express-cart/browser', 'logs nobody out when the leader is killed'],
    ],
  },
  {
    complaint: 'list and count block, or go over all keys',
    answeredBy: [
      ['sessions/list', 'tell sessions and bytes of every shard'],
      ['sessions/list', 'ends a page at 1 MiB'],
      ['unstorage/driver-suite', 'lists keys of more than one page'],
    ],
  },
  {
    complaint: 'find and end all sessions of a user; limit their number',
    answeredBy: [
      ['express-session/express', 'logs a user out everywhere'],
      ['koa-session/koa', 'logs a user out everywhere'],
      ['express-session/users', 'limits the sessions of a user'],
      ['sessions/users', 'drops the oldest to make room'],
    ],
  },
  {
    complaint: 'an event at the end of a session, with its data',
    answeredBy: [
      ['sessions/events', 'tell what happened, in order, with the last data of what is gone'],
      ['e2e/client', 'is told of every expiry once, through any node'],
      ['client/watch', 'goes on behind any event'],
    ],
  },
  {
    complaint: 'promises',
    answeredBy: [['express-session/holdfast-store', 'calls back, or gives promises']],
  },
  {
    complaint: 'encrypt data, hash ids',
    answeredBy: [
      ['e2e/encryption', 'leaves no id, name or value in any file'],
      ['express-session/holdfast-store', 'keeps session ids from the cluster with hashIds'],
      ['e2e/backup-chain', 'of an encrypted cluster is encrypted'],
    ],
  },
  {
    complaint: 'breakage by ESM, CommonJS and default; a dropped client',
    answeredBy: [['e2e/readmes', 'has code that runs, in a process that ends by itself']],
  },
  {
    complaint: 'a cluster is hard to start; joins and restarts fail; split ids',
    answeredBy: [
      ['replica/replica-cluster', 'grow from one to three voters by learners'],
      ['node/join-protocol', 'refuses another cluster than the one it belongs to'],
      ['e2e/cluster', 'are killed at once and restarted with only their data'],
    ],
  },
  {
    complaint: 'many leases or expiries stop a cluster',
    answeredBy: [
      ['replica/sweeper', 'removes all that is due, 100 a command, and counts exactly'],
      ['replica/replica-cluster', 'never show a session again that was told dead'],
    ],
  },
  {
    complaint: 'insecure by itself, open ports',
    answeredBy: [
      ['node/node', 'refuses beyond loopback'],
      ['client/failover', 'proves the token both ways'],
      ['node/join-protocol', 'gives no proof to a node that only repeats what it hears'],
    ],
  },
  {
    complaint: 'backup from the leader only, slow, not incremental; a restore overwrites',
    answeredBy: [
      ['e2e/backup', 'is taken while writes go on, verified, and restored into another cluster'],
      ['e2e/backup-chain', 'is restored to each of its links and to moments between'],
      ['sessions/restore', 'shows nothing before the commit, and nothing in between'],
    ],
  },
  {
    complaint: 'reported healthy while writes do not go through',
    answeredBy: [
      ['node/serving', 'serves once a commit succeeded'],
      ['replica/hung-disk', 'costs a leader its leadership, and the cluster no write'],
    ],
  },
];
