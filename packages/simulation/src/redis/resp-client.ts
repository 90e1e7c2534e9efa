/** A parsed reply; undefined if the connection closed before it arrived. */
export type Resp = string | number | null | Error | undefined | readonly Resp[];

/** Whether an error promises that nothing was written. */
export function isRefusal({ message }: Error): boolean {
  return /^(LOADING|CLUSTERDOWN|OOM|NOSCRIPT|ERR not executed:) |nothing was written|wrote nothing/.test(message);
}

export function isUnknownOutcome({ message }: Error): boolean {
  return message.startsWith('ERR outcome unknown');
}

/** A minimal RESP client over any transport. Unlike client libraries, it never sends a command again. */
export class RespClient {
  isClosed = false;
  /** The connection ended other than by an orderly close, so replies may be lost. */
  isBroken = false;
  hasEnded = false;
  /** The server has accepted an AUTH. */
  isAuthenticated = false;
  readonly #end: () => void;
  onPush: ((message: readonly Resp[]) => void) | undefined;
  readonly #write: (text: string) => void;
  readonly #waiting: ((reply: Resp) => void)[] = [];
  #unsent = '';
  #received = '';
  #at = 0;

  constructor(write: (text: string) => void, end = (): void => {}) {
    this.#write = write;
    this.#end = end;
  }

  /** @param text one whole reply */
  static parse(text: string): Resp {
    const client = new RespClient(() => {});
    client.#received = text;
    return client.#parse();
  }

  /** Whether it can still send. */
  get isOpen(): boolean {
    return !this.isClosed && !this.hasEnded;
  }

  /** Closes the sending half. Replies still arrive. */
  readonly end = (): void => {
    if (this.isOpen) this.#end();
    this.hasEnded = true;
  };

  /** Sends a command. Synchronous calls are pipelined in one write. Arguments have one character per byte. */
  send(...args: readonly string[]): Promise<Resp> {
    if (this.isClosed) return Promise.resolve(undefined);
    this.post(...args);
    return new Promise((resolve) =>
      this.#waiting.push((reply) => {
        this.isAuthenticated ||= args[0] === 'AUTH' && reply === 'OK';
        resolve(reply);
      }),
    );
  }

  /** Like `send`, for a command that gets no reply. */
  post(...args: readonly string[]): void {
    if (this.isClosed) return;
    if (this.#unsent === '') {
      queueMicrotask(() => {
        this.#write(this.#unsent);
        this.#unsent = '';
      });
    }
    this.#unsent += `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;
  }

  /** Sends a subscription in RESP3, where success arrives as a push. A reply can only be an error, so it ends the connection. */
  subscribe(command: string, ...channels: readonly string[]): void {
    void this.send(command, ...channels).then(this.end);
  }

  onData(text: string): void {
    this.#received += text;
    for (;;) {
      this.#at = 0;
      const reply = this.#parse();
      if (reply === undefined) return;
      const isPush = this.#received.startsWith('>');
      this.#received = this.#received.slice(this.#at);
      if (isPush) this.onPush?.(reply as readonly Resp[]);
      else this.#waiting.shift()?.(reply);
    }
  }

  onClose(isOrderly = false): void {
    if (!this.isClosed) this.isBroken = !isOrderly;
    this.isClosed = true;
    for (const resolve of this.#waiting.splice(0)) resolve(undefined);
  }

  /** Undefined until the whole reply has arrived. */
  #parse(): Resp {
    const line = this.#line();
    if (line === undefined) return undefined;
    const rest = line.slice(1);
    if (line[0] === '+') return rest;
    if (line[0] === '-') return new Error(rest);
    if (line[0] === ':') return Number(rest);
    if (rest === '-1' || line === '_') return null;
    if (line[0] === '$') return this.#bulk(Number(rest));
    const items = Array.from({ length: Number(rest) * (line[0] === '%' ? 2 : 1) }, () => this.#parse());
    return items.includes(undefined) ? undefined : items;
  }

  #bulk(length: number): string | undefined {
    const start = this.#at;
    this.#at += length + 2;
    return this.#at > this.#received.length ? undefined : this.#received.slice(start, start + length);
  }

  #line(): string | undefined {
    const start = this.#at;
    const end = this.#received.indexOf('\r\n', start);
    if (end < 0) return undefined;
    this.#at = end + 2;
    return this.#received.slice(start, end);
  }
}
