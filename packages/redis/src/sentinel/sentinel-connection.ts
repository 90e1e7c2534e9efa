import type { Socket } from 'node:net';
import { joinHostPort, withoutIPv4Mapping } from '@holdfast/base';
import type { Authenticator, BufferHolder } from '@holdfast/frontend';
import { greetingIn, loginIn } from '../commands/connection.ts';
import { matches } from '../commands/glob.ts';
import { Login } from '../connection/login.ts';
import { NO_AUTH } from '../connection/refusal.ts';
import { changesReplyCount } from '../connection/reply-mode.ts';
import { replyErrorOf } from '../execution/problems.ts';
import { CHANNEL_BYTES_MAX } from '../protocol/limits.ts';
import { MapReply, ok, Push, type Reply, ReplyError, Status, VerbatimText } from '../protocol/reply.ts';
import type { ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { ProtocolError, RequestReader } from '../protocol/request-reader.ts';
import { REDIS_VERSION } from '../protocol/version.ts';
import { hostAndPort, type SentinelView, sentinelInfo, sentinelReply } from './topology.ts';

/** How long a closing connection may take to read its last messages. */
const CLOSE_WITHIN_MS = 1_000;
/** Clients may be unauthenticated, so their memory is tightly limited. */
const UNSENT_BYTES_MAX = 65_536;
const SUBSCRIPTIONS_MAX = 32;

export interface SentinelContext {
  readonly authenticator: Authenticator;
  readonly view: (localHost: string) => SentinelView;
  /** Called with the name by which a client knows the master. */
  readonly onName: (name: string) => void;
}

/** One client of the Sentinel port. It can only learn addresses, so under `--auth remote` it needs no password. */
export class SentinelConnection implements BufferHolder {
  readonly listener = 'sentinel';
  readonly address: string;
  readonly #socket: Socket;
  readonly #context: SentinelContext;
  readonly #writer: ReplyWriter;
  /** Allows an unauthenticated client extra arguments, because Lettuce subscribes to all its channels in one command. */
  readonly #reader = new RequestReader(1 + SUBSCRIPTIONS_MAX);
  readonly #channels = new Set<string>();
  readonly #patterns = new Set<string>();
  readonly #login: Login | undefined;
  /** The master name that this client last queried. */
  #name: string | undefined;
  #isAuthenticating = false;
  #version: ProtocolVersion = 2;

  constructor(socket: Socket, context: SentinelContext, writer: ReplyWriter) {
    this.#socket = socket;
    this.#context = context;
    this.#writer = writer;
    const address = joinHostPort(withoutIPv4Mapping(socket.remoteAddress), socket.remotePort ?? 0);
    this.address = address;
    if (context.authenticator.mode === 'always') {
      this.#login = new Login(context.authenticator, { address, isLocal: false }, () => socket.destroy());
      socket.once('close', () => this.#login?.close());
    }
    socket.on('data', (bytes: Buffer) => {
      if (!socket.writable) return;
      this.#reader.push(bytes);
      this.#handleAll();
    });
    socket.on('error', () => socket.destroy());
  }

  get bufferBytes(): number {
    let sizeBytes = this.#reader.heldBytes + this.#socket.writableLength + (this.#name?.length ?? 0);
    for (const names of [this.#channels, this.#patterns]) for (const { length } of names) sizeBytes += length;
    return sizeBytes;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get #subscriptions(): number {
    return this.#channels.size + this.#patterns.size;
  }

  /**
   * Publishes each topology change once per master name, because a client ignores events about other names. `+odown` is
   * included because node-redis subscribes to it instead of `+switch-master`.
   */
  announce(names: readonly string[], master: string, lost: readonly string[], sentinels: readonly string[]): void {
    const reached = (address: string): string => hostAndPort(address, this.#localHost).join(' ');
    for (const name of new Set(this.#name === undefined ? names : [this.#name, ...names])) {
      for (const from of lost) {
        this.#publish('+odown', `master ${name} ${reached(from)} #quorum 1/1`);
        this.#publish('+switch-master', `${name} ${reached(from)} ${reached(master)}`);
      }
      for (const one of sentinels)
        this.#publish('+sentinel', `sentinel ${one} ${reached(one)} @ ${name} ${reached(master)}`);
    }
  }

  end(): void {
    this.#socket.end();
    setTimeout(() => this.#socket.destroy(), CLOSE_WITHIN_MS).unref();
  }

  #publish(channel: string, text: string): void {
    if (this.#channels.has(channel)) this.#push('message', channel, text);
    for (const pattern of this.#patterns) {
      if (matches(Buffer.from(pattern), Buffer.from(channel))) this.#push('pmessage', pattern, channel, text);
    }
  }

  #handleAll(): void {
    try {
      while (!this.#isAuthenticating) {
        const args = this.#reader.next();
        if (args === undefined) break;
        if (this.#login !== undefined && /^(auth|hello)$/i.test(String(args[0])))
          void this.#authenticate(this.#login, args);
        else if (args.length > 0) this.#handle(args.map(String));
        // This port refuses all such commands.
        if (changesReplyCount(args)) this.end();
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#write(new ReplyError(`ERR Protocol error: ${error.message}`));
      this.end();
    }
  }

  /** Handles AUTH or HELLO. Later commands wait for it. */
  async #authenticate(login: Login, args: readonly Buffer[]): Promise<void> {
    this.#isAuthenticating = true;
    this.#socket.pause();
    const attempt = async (): Promise<void> => {
      const given = /^auth$/i.test(String(args[0])) ? loginIn(args) : greetingIn(args).login;
      if (given !== undefined) await login.authenticate(...given, 0);
      this.#handle(args.map(String));
    };
    // If this node cannot verify the token now, a closed connection sends the client to the next Sentinel.
    await attempt().catch((error: unknown) => (error instanceof ReplyError ? this.#write(error) : this.end()));
    this.#isAuthenticating = false;
    this.#socket.resume();
    if (this.#socket.writable) this.#handleAll();
  }

  #handle([given = '', ...args]: readonly string[]): void {
    const name = given.toLowerCase();
    if (name === 'quit') {
      this.#write(ok);
      this.end();
    } else if (this.#login !== undefined && this.#login.principal === undefined) this.#write(new ReplyError(NO_AUTH));
    else if (name === 'sentinel') this.#sentinel(args);
    else if (/^p?(un)?subscribe$/.test(name)) this.#subscribe(name, args);
    else this.#write(this.#replyTo(name, args));
  }

  #replyTo(name: string, args: readonly string[]): Reply {
    if (name === 'hello') return this.#hello(args);
    if (name === 'ping' && this.#subscriptions > 0 && this.#version === 2) return ['pong', args[0] ?? ''];
    if (name === 'ping') return args[0] ?? new Status('PONG');
    if (name === 'info') return new VerbatimText(sentinelInfo(this.#context.view(this.#localHost)));
    if (name === 'role') return ['sentinel', [this.#context.view(this.#localHost).listedName]];
    if (name === 'echo') return args[0] ?? '';
    if (name === 'auth' || (name === 'client' && /^set(name|info)$/i.test(args[0] ?? ''))) return ok;
    if (name === 'client' && /^id$/i.test(args[0] ?? '')) return 1;
    if (name === 'command') return [];
    return new ReplyError(`ERR unknown command '${name.slice(0, 128)}', this is the Sentinel port of a node`);
  }

  #hello([version]: readonly string[]): Reply {
    if (version !== undefined && version !== '2' && version !== '3') {
      return new ReplyError('NOPROTO unsupported protocol version');
    }
    if (version !== undefined) this.#version = version === '3' ? 3 : 2;
    const fields = { server: 'redis', version: REDIS_VERSION, proto: this.#version, id: 1, mode: 'sentinel' };
    return new MapReply([...Object.entries(fields).flat(), 'modules', []]);
  }

  #sentinel([subcommand = '', name]: readonly string[]): void {
    const view = this.#context.view(this.#localHost);
    if (name !== undefined && /^(get-master-addr-by-name|master)$/i.test(subcommand)) {
      this.#name = name;
      this.#context.onName(name);
    }
    try {
      const reply = sentinelReply(subcommand, name ?? view.listedName, view);
      // After a nil reply Predis and Lettuce give up. After a closed connection they try the next Sentinel.
      if (reply === undefined) this.end();
      else this.#write(reply);
    } catch (error) {
      this.#write(replyErrorOf(error, true));
    }
  }

  get #localHost(): string {
    return withoutIPv4Mapping(this.#socket.localAddress);
  }

  #subscribe(verb: string, given: readonly string[]): void {
    const isOn = !verb.includes('unsub');
    const own = verb.startsWith('p') ? this.#patterns : this.#channels;
    if (isOn && given.length === 0) {
      this.#write(new ReplyError(`ERR wrong number of arguments for '${verb}' command`));
      return;
    }
    const isTooMany = this.#subscriptions + given.length > SUBSCRIPTIONS_MAX;
    if (isOn && (isTooMany || given.some(({ length }) => length > CHANNEL_BYTES_MAX))) {
      this.#write(
        new ReplyError(
          `ERR the limit is ${SUBSCRIPTIONS_MAX} channels, with names of up to ${CHANNEL_BYTES_MAX} bytes`,
        ),
      );
      return;
    }
    const names = given.length > 0 ? given : [...own];
    if (names.length === 0) this.#push(verb, null, this.#subscriptions);
    for (const name of names) {
      if (isOn) own.add(name);
      else own.delete(name);
      this.#push(verb, name, this.#subscriptions);
    }
  }

  #push(...items: readonly Reply[]): void {
    this.#write(new Push([items]));
  }

  #write(reply: Reply): void {
    if (!this.#socket.writable) return;
    this.#writer.write(reply, this.#version);
    this.#socket.write(this.#writer.take());
    if (this.#socket.writableLength > UNSENT_BYTES_MAX) this.#socket.destroy();
  }
}
