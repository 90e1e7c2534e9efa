import type { Instruments } from '@holdfast/node/simulated';
import type { Message, NodeId } from '@holdfast/raft';
import { decodeMessages, encodeMessages } from '@holdfast/replica';
import type { World } from '../world/world.ts';
import { joined } from './channel.ts';
import { describeMessages } from './describe-message.ts';
import type { Endpoint } from './tcp-connection.ts';

type RaftTap = NonNullable<Instruments['raftTap']>;

/** The longest delay of a straggling frame. It exceeds the usual retry intervals of requests and elections. */
const STRAGGLER_MS_MAX = 2_500;

/**
 * Shows the checker what a node sends, and loses, duplicates and reorders what it receives. Raft must tolerate all three,
 * but an ordered stream produces them only around a reconnection.
 * @param machineNameOf where a node runs, if that is known
 */
export function raftTap(
  world: World,
  { name, incarnation }: Endpoint,
  machineNameOf: (nodeId: NodeId) => string | undefined,
  ownId: () => NodeId,
): RaftTap {
  const { network, trace, counts } = world;
  const random = world.random.network;
  return {
    sent(messages) {
      if (!incarnation.isAlive) return;
      world.checker.sent(ownId(), messages);
      if (!trace.isRead) return;
      for (const message of messages)
        trace.line(`n${ownId()}`, () => `to n${message.to}: ${describeMessages([message])}`);
    },
    received(from, messages, deliver) {
      const { lost, duplicated, reorderMsMax, straggling } = network.conditions;
      if (network.link(machineNameOf(from) ?? name, name).state === 'lossy' || (lost > 0 && random.chance(lost))) {
        counts.lostFrames += 1;
        return;
      }
      const receive = (frame: readonly Message[]): void => {
        if (frame.length > 0) trace.line(`n${ownId()}`, () => `from n${from}: ${describeMessages(frame)}`);
        deliver(frame);
      };
      const arrive = (frame: readonly Message[]): void => {
        if (network.interceptor === undefined) receive(frame);
        else network.interceptor(frame, () => incarnation.enter(() => receive(frame)), from, ownId());
      };
      const arriveLater = (frame: readonly Message[], delayMsMax: number): void =>
        void incarnation.after(random.between(0, delayMsMax), () => arrive(frame));
      if (duplicated > 0 && random.chance(duplicated)) {
        counts.duplicatedFrames += 1;
        arriveLater(copyOf(messages), reorderMsMax + network.conditions.delayMsMax);
      }
      if (straggling > 0 && random.chance(straggling)) {
        counts.reorderedFrames += 1;
        arriveLater(copyOf(messages), STRAGGLER_MS_MAX);
        if (random.chance(0.5)) return;
      }
      if (reorderMsMax === 0) return arrive(messages);
      counts.reorderedFrames += 1;
      arriveLater(messages, reorderMsMax);
    },
  };
}

/** Duplicates need a deep copy, because a leader writes its time into the bytes of a proposal. */
function copyOf(messages: readonly Message[]): readonly Message[] {
  return decodeMessages(joined(encodeMessages({ epoch: 0, logTimeMs: 0, wallMs: 0 }, messages))).messages;
}
