import { localPrincipal, Requester, type RequestService } from '@holdfast/frontend';
import { type Answers, isRequestError, type MessageId, type StateView, timeouts } from '@holdfast/protocol';
import { countWith, sizeIn } from '../blocking/queue-sizes.ts';
import type { WaitQueue } from '../blocking/waiter.ts';
import type { SharedState } from '../cluster/shared-state.ts';
import { pubsub } from '../commands/messages.ts';
import { script } from '../commands/scripts.ts';
import { infoOnNode } from '../commands/server-info.ts';
import { watchedIn } from '../commands/transactions.ts';
import { encodeInput } from '../execution/codec.ts';
import { type LocalReadPorts, readLocally } from '../execution/local-reads.ts';
import { plainGets, readGets } from '../execution/plain-gets.ts';
import { readView } from '../execution/requests.ts';
import { executeOnLeader, failed } from '../execution/run-dispatcher.ts';
import { isScript } from '../execution/slow-units.ts';
import type { Run } from '../execution/unit.ts';
import { ChangeFeed } from '../messages/change-feed.ts';
import type { Publication } from '../messages/channels.ts';
import type { NumberedPublication } from '../messages/message-backlog.ts';
import { typeOf } from '../values/value.ts';
import type { ClusterAccess, ReadPorts } from './cluster-access.ts';

/** How pub/sub messages reach the other nodes. */
interface MessagePeers {
  /** Returns a name that no other publisher has. */
  newPublisher(): string;
  forward(publication: NumberedPublication): void;
  /** Waits, for a bounded time, until the other nodes have forwarded the messages that they have accepted. */
  flushOthers(): Promise<void>;
}

/** The cluster as a node reaches it: through its own replica, and its peers. */
export class LocalAccess implements ClusterAccess {
  readonly changes: ChangeFeed;
  readonly watcher: Requester;
  readonly encode = encodeInput;
  readonly mayRunScript = isScript;
  readonly info = infoOnNode;
  readonly script = script;
  readonly pubsub = pubsub;
  readonly #queueReader: Requester;
  readonly #shared: SharedState;
  readonly #peers: MessagePeers;
  /** The publisher name for this node's own clients. A restart changes it. */
  #publisher: string | undefined;
  #published = 0;

  constructor(requests: RequestService, shared: SharedState, peers: MessagePeers) {
    this.changes = new ChangeFeed(requests);
    this.watcher = new Requester(requests, { ...localPrincipal('keyspace notifications'), role: 'read' });
    const timeoutMs = requests.totalWaitMs(timeouts.redisMs);
    this.#queueReader = new Requester(requests, { ...localPrincipal('blocking pops'), role: 'read' }, timeoutMs);
    this.#shared = shared;
    this.#peers = peers;
  }

  get hasLocalState(): boolean {
    return !this.watcher.service.isForwarding;
  }

  read(run: Run, ports: ReadPorts): void {
    const ids = plainGets(run.units);
    if (ids === undefined) execute(run, ports);
    else readGets([{ run, ids, execute: () => execute(run, ports) }]);
  }

  watch(requester: Requester, ids: readonly string[]): Promise<Answers['redis-watch']> {
    return readView(requester, (view) => watchedIn(view, ids));
  }

  ofType(requester: Requester, ids: readonly string[], type: string): Promise<readonly string[]> {
    const select = (view: StateView): string[] =>
      ids.filter((id) => {
        const found = view.read(id, true, false);
        return (found?.collectionKind ?? (found?.data && typeOf(found.data))) === type;
      });
    return readView(requester, select, { commands: 0 });
  }

  async queueSizes(queues: readonly WaitQueue[]): Promise<Map<WaitQueue, number>> {
    const reader = this.#queueReader;
    if (!reader.service.isForwarding) {
      try {
        return await readView(reader, (view) => new Map(queues.map((queue) => [queue, sizeIn(view, queue)])));
      } catch (error) {
        if (!reader.service.isForwarding) throw error;
      }
    }
    return new Map(await countWith((requester, units) => executeOnLeader(this, requester, units), reader, queues));
  }

  async writtenIndex(requester: Requester): Promise<number> {
    // Catch up with a linearizable read first: the local replica may lack writes that were forwarded to a peer.
    await readView(requester, () => ({}), { commands: 0 });
    return requester.service.state.committed().index;
  }

  publish(requester: Requester, publication: Publication, id?: MessageId): number {
    const receivers = this.#shared.counts.receivers(publication);
    this.deliver(requester, publication, id);
    return receivers;
  }

  deliver(_requester: Requester, publication: Publication, id = this.#nextId()): void {
    const added = this.#shared.backlog.add(id, publication);
    // Forward a resent message too: the node that first accepted it may have failed before it reached all peers.
    this.#peers.forward(added ?? { ...publication, ...id });
  }

  flushOthers(): Promise<void> {
    return this.#peers.flushOthers();
  }

  #nextId(): MessageId {
    this.#publisher ??= this.#peers.newPublisher();
    this.#published += 1;
    return { publisher: this.#publisher, number: this.#published };
  }

  announceSubscriptions(): Promise<unknown> {
    return this.#shared.announceSubscriptions();
  }

  /** Nothing to do: a node receives all key changes and messages, whichever access tokens its clients use. */
  async onTokenChange(): Promise<void> {}
}

function execute(run: Run, { environment, sendToLeader }: ReadPorts): void {
  const { requester, units, done } = run;
  // While the local replica is unavailable, reads are forwarded to another node.
  if (requester.service.isForwarding) {
    sendToLeader(run);
    return;
  }
  const ports: LocalReadPorts = {
    clock: requester.service.clock,
    environment,
    readView: (read, options) => readView(requester, read, options),
  };
  readLocally(units, ports, (outcomes) => outcomes).then(
    (outcomes) => (outcomes === undefined ? sendToLeader(run) : done(outcomes)),
    (error) =>
      isRequestError(error) && error.code === 'NOT_READY' && requester.service.isForwarding
        ? sendToLeader(run)
        : done(failed(units, error)),
  );
}
