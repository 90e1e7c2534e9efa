import type { PlantedBug } from './planted-bug.ts';

const slowNode = 'packages/node/src/slowness/slow-node.ts';
const leaving = 'packages/client/src/leaving.ts';
const rule = 'packages/node/src/slowness/slow-rule.ts';

/** Bugs that leave clients waiting for a slow node, or that move the leadership in vain. */
export const slowNodeBugs: readonly PlantedBug[] = [
  {
    name: 'slow node: the leader does not hand over',
    source: 'Raft replaces only a leader that is silent',
    breaks: 'every write waits for the slow leader, whichever node its client uses',
    patches: [
      { file: slowNode, find: 'replica.transferLeadership(target, electionTimeoutMs)', replace: 'Promise.resolve()' },
    ],
    foundBy: ['latency recovers'],
  },
  {
    name: 'slow node: clients ignore its advice',
    source: 'a failure detector takes any reply for service',
    breaks: 'reads keep waiting for a slow follower',
    patches: [{ file: 'packages/client/src/node-choice.ts', find: 'connection.advice !== null', replace: 'false' }],
    foundBy: ['latency recovers'],
  },
  {
    name: 'slow node: each member limits only its own hand-overs',
    source: 'the limit holds for the whole cluster',
    breaks: 'slowness that follows the leadership costs three terms for each member',
    patches: [{ file: slowNode, find: 'report?.handOversAtMs ?? []', replace: '[]' }],
    foundBy: ['hand-overs stay few'],
  },
  {
    name: 'slow node: no comparison with the peers',
    source: 'only a minority can be slow',
    breaks: 'the leader hands over although all disks are equally slow',
    patches: [{ file: rule, find: 'const SLOW_FACTOR = ', replace: 'const SLOW_FACTOR = 0 * ' }],
    foundBy: ['hand-overs stay few'],
  },
  {
    name: 'slow node: a busy leader counts as starved',
    source: 'load follows the leadership',
    breaks: 'a leader at full load hands over',
    patches: [{ file: rule, find: 'const BUSY_FACTOR = ', replace: 'const BUSY_FACTOR = 0 * ' }],
    foundBy: ['hand-overs stay few'],
  },
  {
    name: 'slow node: pending requests are stranded',
    source: 'a throttled node may lose its clients before it finds itself slow',
    breaks: 'requests stay on the old connection, while later ones are served by a healthy node',
    patches: [
      {
        file: leaving,
        find: "reason === 'slow' || (reason === 'voluntary' && connection.advice === 'slow')",
        replace: "connection.advice === 'slow'",
      },
      { file: leaving, find: 'request.sentAtMs <= sentByMs', replace: 'false' },
    ],
    foundBy: ['pending requests follow a move', 'a minority fails no request'],
  },
];
