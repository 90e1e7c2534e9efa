import assert from 'node:assert/strict';
import { localPrincipal, Requester } from '@holdfast/frontend';
import {
  decodeCommandBody,
  type Failure,
  type RequestSink,
  type SessionMetadata,
  type storeCommand,
} from '@holdfast/protocol';
import { testService } from '../../frontend/test/test-service.ts';
import type { KeyCommand } from '../src/commands/call.ts';
import { Call } from '../src/commands/call.ts';
import { commandOf } from '../src/commands/table.ts';
import { type Reply, ReplyError, Status } from '../src/protocol/reply.ts';
import { encodeText } from '../src/values/text-value.ts';
import { Worker } from '../src/work/worker.ts';

type StoreCommand = ReturnType<typeof storeCommand>;

const stored: SessionMetadata = {
  createdAt: 0,
  lastAccessedAt: 0,
  expiresAt: null,
  ttlMs: null,
  lifetimeMs: null,
  sizeBytes: 0,
  accessCount: 0,
  revision: 1,
  user: null,
  tags: [],
};

interface Stored {
  readonly data: Uint8Array;
  readonly revision: number;
}

/** One key of a cluster. What this node has of it may be old. */
class OneKey {
  current: Stored | undefined;
  old: Stored | undefined;
  failure: Failure | undefined;
  refusals = 0;
  readonly asked: string[] = [];

  set(text: string, revision: number): void {
    this.current = { data: encodeText(Buffer.from(text)), revision };
  }

  readonly sink: RequestSink = {
    submitWrite: (_, code, body, __, reply, number) => {
      const failure = this.#store(decodeCommandBody(code, body) as StoreCommand);
      if (failure === undefined) reply.reply(number, 'store', stored);
      else reply.fail(number, failure);
    },
    submitQuery: (query, _, reply, number) => {
      const isStale = 'stale' in query && query.stale;
      this.asked.push(isStale ? 'old' : 'newest');
      const found = isStale ? this.old : this.current;
      if (this.refusals-- > 0) reply.fail(number, { code: 'NOT_READY', problem: 'too far behind' });
      else if (found === undefined) reply.fail(number, { code: 'NOT_FOUND', id: 'key' });
      else {
        const metadata = { revision: found.revision, expiresAt: null } as SessionMetadata;
        reply.reply(number, query.type, query.type === 'get' ? { id: 'key', data: found.data, metadata } : metadata);
      }
    },
  };

  #store(command: StoreCommand): Failure | undefined {
    this.asked.push('write');
    if (this.failure !== undefined) return this.failure;
    const revision = this.current?.revision ?? null;
    if (command.ifRevision !== null ? command.ifRevision !== revision : command.ifAbsent && revision !== null) {
      // As a node that has applied it: what was in the way is here now.
      this.old = this.current;
      return { code: 'CONFLICT', id: 'key', currentRevision: revision };
    }
    this.current = { data: command.data, revision: (revision ?? 0) + 1 };
    return undefined;
  }
}

async function run(key: OneKey, ...commands: readonly string[]): Promise<unknown[]> {
  const replies: Reply[] = [];
  const requester = new Requester(
    testService(key.sink),
    localPrincipal('test'),
    key.failure === undefined ? 10_000 : 1,
  );
  const calls = commands.map((text, i) => {
    const args = text.split(' ').map((word) => Buffer.from(word));
    const call = new Call(requester, commandOf(args[0] ?? Buffer.alloc(0)) as KeyCommand, args, ['key'], 0);
    call.onSettled = (reply) => {
      replies[i] = reply;
    };
    return call;
  });
  await new Promise<void>((resolve) => new Worker({ timeMs: 1_000 }).do(calls, resolve));
  return replies.map((reply) => {
    if (reply instanceof Uint8Array) return String(Buffer.from(reply));
    if (reply instanceof Status) return reply.text;
    return reply instanceof ReplyError ? reply.message : reply;
  });
}

describe('a command on a key', () => {
  let key: OneKey;
  beforeEach(() => {
    key = new OneKey();
  });

  it('costs one write, and no question to others', async () => {
    key.set('5', 3);
    key.old = key.current;
    assert.deepEqual(await run(key, 'incr key'), [6n]);
    assert.deepEqual(key.asked, ['old', 'write']);
  });

  it('is worked out again when somebody else was faster', async () => {
    key.set('5', 3);
    key.old = key.current;
    key.set('9', 4);
    assert.deepEqual(await run(key, 'incr key'), [10n]);
    assert.deepEqual(key.asked, ['old', 'write', 'old', 'write']);
  });

  it('that changes nothing rests on the newest state', async () => {
    key.set('word', 3);
    key.old = key.current;
    key.set('9', 4);
    assert.deepEqual(await run(key, 'incr key'), [10n]);
    assert.deepEqual(key.asked, ['old', 'newest', 'write']);
  });

  it('shares its write with others that wait for the key', async () => {
    assert.deepEqual(await run(key, 'set key 1', 'incr key', 'append key 0', 'get key'), ['OK', 2n, 2, '20']);
    assert.deepEqual(key.asked, ['write']);
  });

  it('says so when it is not known whether it was done', async () => {
    key.failure = { code: 'OUTCOME_UNKNOWN', requestId: 'x' };
    const [written, read] = await run(key, 'set key 1', 'get key');
    assert.match(String(written), /^ERR outcome unknown/);
    assert.match(String(read), /^LOADING/);
  });

  it('is retried while this node is behind', async () => {
    key.set('word', 3);
    key.refusals = 1;
    assert.deepEqual(await run(key, 'get key'), ['word']);
    assert.deepEqual(key.asked, ['newest', 'newest']);
  });

  it('is told alone what is wrong with it', async () => {
    const long = 'x'.repeat(8 * 1_048_576 + 1);
    const [first, second] = await run(key, 'incr key', `set key ${long}`);
    assert.equal(first, 1n);
    assert.match(String(second), /^ERR string exceeds maximum allowed size/);
  });
});
