/** Nodes in network namespaces of their own, between which packets can be lost. Clients always reach all of them. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Where one node runs. */
export interface NodeHost {
  readonly namespace: string;
  readonly address: string;
  readonly certificateFile: string;
  readonly keyFile: string;
}

/** Packets that take this way are lost. */
type Direction = readonly [from: Pick<NodeHost, 'address'>, to: Pick<NodeHost, 'namespace'>];

export interface Partition {
  readonly name: string;
  /** The others must elect a new leader while it lasts, which shows that it is one. */
  readonly deposes: boolean;
  readonly directions: (leader: NodeHost, first: NodeHost, second: NodeHost) => readonly Direction[];
}

function between(one: NodeHost, other: NodeHost): readonly Direction[] {
  return [
    [one, other],
    [other, one],
  ];
}

export const partitions: readonly Partition[] = [
  {
    name: 'the leader is alone',
    deposes: true,
    directions: (leader, ...others) => others.flatMap((other) => between(leader, other)),
  },
  {
    name: 'a follower is alone',
    deposes: false,
    directions: (leader, first, second) => [...between(first, leader), ...between(first, second)],
  },
  {
    name: 'the leader hears nobody',
    deposes: true,
    directions: (leader, ...others) => others.map((other) => [other, leader]),
  },
  { name: 'one link of the leader is cut', deposes: false, directions: between },
];

/** A follower keeps asking for leases that it cannot get, or keeps up with a leader that cannot know it. */
export const oneWayFollowers: readonly Partition[] = [
  { name: 'a follower does not hear the leader', deposes: false, directions: (leader, first) => [[leader, first]] },
  { name: 'the leader does not hear a follower', deposes: false, directions: (leader, first) => [[first, leader]] },
];

/** Packets are dropped where they arrive, so that the sender is told nothing, until the result is disposed of. */
export async function cut(directions: readonly Direction[]): Promise<AsyncDisposable> {
  const nft = ({ namespace }: Direction[1], rules: string) => run('ip', ['netns', 'exec', namespace, 'nft', rules]);
  const chain = 'add table ip cut; add chain ip cut arriving { type filter hook input priority 0; }';
  await Promise.all(
    directions.map(([from, to]) => nft(to, `${chain}; add rule ip cut arriving ip saddr ${from.address} drop`)),
  );
  return {
    async [Symbol.asyncDispose]() {
      await Promise.all(directions.map(([, to]) => nft(to, 'flush table ip cut')));
    },
  };
}
