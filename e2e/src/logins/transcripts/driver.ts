/** What the transcripts ask of a language's core. A driver makes these calls as its framework would, and has one request at a time. */
import { createInterface } from 'node:readline';
import { Program } from '../../program.ts';
import type { Device } from '../app.ts';

interface Settings {
  readonly url: string;
  readonly prefix: string;
  readonly limit: number | null;
  /** In seconds. */
  readonly lifetime: number | null;
  readonly addresses: boolean;
  /** With a tenant, functions give the core the limit, and the user `TENANT:ID`. */
  readonly tenant: string | null;
}

export interface Session {
  /** The framework's user. */
  readonly user: unknown;
  /** What the core keeps in the session, in its own format. */
  readonly state: unknown;
}

/** Durations are in seconds. */
export interface Calls {
  configure(settings: Settings): void;
  /** Begins a request, and admits or refuses its session. Each character of `agent` is one of the header's bytes. */
  request(session: Session, agent: string, address: string, ttl: number): void;
  logIn(user: unknown, isAuthenticated: boolean): void;
  markAsMachine(): void;
  logOut(): void;
  /** Logs out, and then logs the same user in without credentials. */
  logOutAndIn(): void;
  confirm(): void;
  /** Gives the session a longer TTL. */
  lengthen(ttl: number): void;
  devices(): ListedDevice[];
  devicesOf(user: string): ListedDevice[];
  endDevice(id: string): boolean;
  endOthers(): number;
  endAll(user: string): number;
  transition(users: readonly string[], days: number): number;
  /** Returns the state of a session whose last authentication is older by this duration. */
  aged(state: unknown, duration: number): unknown;
}

export interface ListedDevice extends Device {
  readonly kind: string;
}

export type Call = { [Name in keyof Calls]: readonly [Name, ...Parameters<Calls[Name]>] }[keyof Calls];

export interface Reply {
  readonly result?: unknown;
  /** A refusal has the status 401 or 403. Any other error fails the request. */
  readonly error?: { readonly isRefusal: boolean; readonly message: string } | null;
  /** As the request sees it after the call. */
  readonly session: Session;
  /** What the core has logged during the call. */
  readonly log: string;
}

export interface Driver extends AsyncDisposable {
  send(call: Call): Promise<Reply>;
}

/** Starts a program that reads each call as a line of JSON, and writes each reply as one. */
export function spawnDriver(command: readonly string[]): Driver {
  const program = new Program(command, { env: { ...process.env, LANG: 'C.UTF-8' } });
  const lines = createInterface(program.child.stdout)[Symbol.asyncIterator]();
  return {
    async send(call) {
      program.child.stdin.write(`${JSON.stringify(call)}\n`);
      const { value, done } = await lines.next();
      if (done) throw new Error(`the driver ended with ${await program.ended()}:\n${program.stderr}`);
      return JSON.parse(value);
    },
    [Symbol.asyncDispose]: () => program.kill(),
  };
}
