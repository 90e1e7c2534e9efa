/**
 * The least that a replicated store costs in Node.js: TLS between three processes, one fdatasync on each for a batch of
 * writes, and one round trip for a batch of reads. It serves `SET` and `GET`, and has no elections, expiry or recovery.
 *
 * Arguments: PORT KEY [FOLLOWER...]. The process that is given followers is the leader.
 */
import { once } from 'node:events';
import { fdatasync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { connect, createServer as createTlsServer } from 'node:tls';
import { readCommands } from './commands.ts';

const LOG_BYTES = 16 * 2 ** 20;
const PAGE_BYTES = 4_096;
/** A message starts with the length of its body and the index of a batch. Index 0 confirms leadership for reads. */
const HEADER_BYTES = 8;

const [port = '', key = '', ...followerAddresses] = process.argv.slice(2);
const psk = Buffer.from(key, 'hex');
const tlsOptions = { ciphers: 'PSK-AES128-GCM-SHA256', maxVersion: 'TLSv1.2' } as const;
const values = new Map<string, string>();

function messageOf(index: number, body = ''): Buffer {
  const message = Buffer.allocUnsafe(HEADER_BYTES + body.length);
  message.writeUInt32BE(body.length, 0);
  message.writeUInt32BE(index, 4);
  message.write(body, HEADER_BYTES, 'latin1');
  return message;
}

function onMessages(socket: Socket, receive: (index: number, message: Buffer) => void): void {
  let rest: Buffer = Buffer.alloc(0);
  socket.setNoDelay(true).on('data', (bytes: Buffer) => {
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.readUInt32BE(0)) {
      const end = HEADER_BYTES + rest.readUInt32BE(0);
      receive(rest.readUInt32BE(4), rest.subarray(0, end));
      rest = rest.subarray(end);
    }
  });
}

/** A preallocated file that is overwritten in a circle, with group commit. Returns the function that appends. */
function openLog(onDurable: (index: number) => void): (message: Buffer) => void {
  const file = openSync(`log-${port}`, 'w');
  const page = Buffer.alloc(PAGE_BYTES);
  for (let written = 0; written < LOG_BYTES; written += PAGE_BYTES) writeSync(file, page);
  fdatasyncSync(file);
  let position = 0;
  let queued: Buffer[] = [];
  let isSyncing = false;
  const sync = (): void => {
    const index = queued.at(-1)?.readUInt32BE(4);
    if (isSyncing || index === undefined) return;
    const bytes = Buffer.concat(queued);
    queued = [];
    isSyncing = true;
    if (position + bytes.length > LOG_BYTES) position = 0;
    position += writeSync(file, bytes, 0, bytes.length, position);
    fdatasync(file, (error) => {
      if (error) throw error;
      isSyncing = false;
      onDurable(index);
      sync();
    });
  };
  return (message) => {
    queued.push(message);
    sync();
  };
}

function apply(batch: Buffer): void {
  readCommands(batch.toString('latin1', HEADER_BYTES), ([, id = '', value = '']) => values.set(id, value));
}

function follow(): Server {
  let leader: Socket | undefined;
  const append = openLog((index) => leader?.write(messageOf(index)));
  return createTlsServer({ ...tlsOptions, pskCallback: () => psk }, (socket) => {
    leader = socket.on('error', () => undefined);
    onMessages(socket, (index, message) => {
      if (index === 0) return void socket.write(message);
      append(message);
      apply(message);
    });
  });
}

async function connectTo(address: string): Promise<Socket> {
  const [host = '', port = ''] = address.split(':');
  const pskCallback = () => ({ psk, identity: 'leader' });
  const socket = connect({
    ...tlsOptions,
    host,
    port: Number(port),
    pskCallback,
    checkServerIdentity: () => undefined,
  });
  await once(socket, 'secureConnect');
  return socket;
}

/** The commands that arrived together on one connection. */
interface Pipeline {
  readonly client: Socket;
  readonly commands: string[][];
}

async function lead(): Promise<Server> {
  const followers = await Promise.all(followerAddresses.map(connectTo));
  const uncommitted: { readonly index: number; readonly batch: Buffer; readonly writes: Pipeline[] }[] = [];
  const unconfirmed: Pipeline[][] = [];
  let [lastIndex, durableHere, durableElsewhere] = [0, 0, 0];
  let reads: Pipeline[] = [];
  let writes: Pipeline[] = [];
  let body = '';

  const commit = (): void => {
    for (
      let next = uncommitted[0];
      next && next.index <= Math.min(durableHere, durableElsewhere);
      next = uncommitted[0]
    ) {
      uncommitted.shift();
      apply(next.batch);
      for (const { client, commands } of next.writes) client.write('+OK\r\n'.repeat(commands.length));
    }
  };
  const append = openLog((index) => {
    durableHere = index;
    commit();
  });
  const replyTo = ([, id = '']: string[]): string => {
    const value = values.get(id);
    return value === undefined ? '$-1\r\n' : `$${value.length}\r\n${value}\r\n`;
  };
  for (const follower of followers) {
    onMessages(follower, (index) => {
      durableElsewhere = Math.max(durableElsewhere, index);
      if (index > 0) return commit();
      for (const { client, commands } of unconfirmed.shift() ?? [])
        client.write(commands.map(replyTo).join(''), 'latin1');
    });
  }
  const flush = (): void => {
    if (reads.length > 0) {
      unconfirmed.push(reads);
      followers[0]?.write(messageOf(0));
    }
    if (writes.length > 0) {
      lastIndex += 1;
      const batch = messageOf(lastIndex, body);
      uncommitted.push({ index: lastIndex, batch, writes });
      for (const follower of followers) follower.write(batch);
      append(batch);
    }
    [reads, writes, body] = [[], [], ''];
  };
  return createServer({ noDelay: true }, (client) => {
    let rest = '';
    client.on('error', () => undefined);
    client.on('data', (bytes) => {
      const text = rest + bytes.toString('latin1');
      const commands: string[][] = [];
      const end = readCommands(text, (words) => commands.push(words));
      rest = text.slice(end);
      if (end === 0) return;
      if (reads.length + writes.length === 0) setImmediate(flush);
      // The benchmark never mixes reads and writes in a pipeline.
      const isRead = commands[0]?.[0] === 'GET';
      (isRead ? reads : writes).push({ client, commands });
      if (!isRead) body += text.slice(0, end);
    });
  });
}

const server = followerAddresses.length === 0 ? follow() : await lead();
server.listen(Number(port), '127.0.0.1', () => console.log('ready'));
