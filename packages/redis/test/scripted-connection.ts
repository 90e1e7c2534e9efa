import { Requester, rootPrincipal } from '@holdfast/frontend';
import { Meters } from '@holdfast/monitoring';
import type { ClientSession } from '../src/connection/client-session.ts';
import { CommandRouter, type CommandRouterPorts } from '../src/connection/command-router.ts';
import { ReplyQueue } from '../src/connection/reply-queue.ts';
import { ReplyWriter } from '../src/protocol/reply-writer.ts';
import { RequestReader } from '../src/protocol/request-reader.ts';

/** A connection without a socket. */
export function connect(ports: Pick<CommandRouterPorts, 'requests' | 'dispatcher'>, isCutOff = () => false) {
  const principal = rootPrincipal('test');
  const requester = new Requester(ports.requests, principal);
  const server = { meter: new Meters(() => 0).redis, backend: { isCutOff } };
  const session = {
    sender: { onProgress() {} },
    login: { isUndecided: false },
    principal,
    requester,
    server,
    database: 0,
    version: 2,
    subscriptions: 0,
    watched: new Map(),
  };
  const reader = new RequestReader();
  reader.isTrusted = true;
  const replies = new ReplyQueue(ports.requests.resources.memory, () => {});
  const routerPorts = { ...ports, wake() {} } as CommandRouterPorts;
  const router = new CommandRouter(session as unknown as ClientSession, reader, replies, routerPorts);
  const writer = new ReplyWriter();
  return {
    async send(text: string): Promise<void> {
      reader.push(Buffer.from(text));
      // A command that runs alone takes two more flushes.
      for (let flush = 0; flush < 3; flush += 1) {
        replies.drain((reply, version) => writer.write(reply, version));
        router.onFlushed();
        while (!router.isBlocked && reader.waitingBytes > 0) router.take(reader.next() as Buffer[]);
        router.advance(false);
        await new Promise(process.nextTick);
      }
    },
    /** The integers, errors and null arrays among the replies. */
    lines: (): string[] => String(writer.take()).match(/^(:|-|\*-).*(?=\r$)/gm) ?? [],
  };
}
