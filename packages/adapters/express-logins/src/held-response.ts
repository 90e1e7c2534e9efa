/** Holds back a response until its request's login or logout is recorded, so that the session's cookie can still change. */
import type { ServerResponse } from 'node:http';

interface Work {
  readonly isSettled: boolean;
  settle(): Promise<void>;
}

/** `flush` is a method of the package compression. */
const methodNames = ['writeHead', 'flushHeaders', 'write', 'flush', 'end'] as const;
type Name = (typeof methodNames)[number];
type Method = (...words: unknown[]) => unknown;
type Methods = Partial<Record<Name, Method>>;

/**
 * Above every stream's high-water mark. So whichever stream gets the held writes emits `drain` itself, which matters because compression
 * moves that event's listeners to a stream of its own.
 */
const HELD_BYTES_MAX = 1 << 20;

/** They describe a response that an error replaces. */
const abandonedHeaders = [
  ...['content-disposition', 'content-encoding', 'content-length', 'content-range', 'content-type'],
  ...['cache-control', 'etag', 'last-modified', 'location', 'transfer-encoding'],
];

/**
 * Express replaces a response's prototype, after which V8 copies the response's hidden class for each new property. Deleting a property
 * makes V8 use a dictionary instead, which saves a tenth of a small page's CPU time.
 */
function makeCheapToExtend(res: ServerResponse): void {
  const { sendDate } = res;
  if (Object.hasOwn(res, 'sendDate') && Reflect.deleteProperty(res, 'sendDate')) res.sendDate = sendDate;
}

export class HeldResponse {
  readonly #res: ServerResponse;
  readonly #work: Work;
  readonly #onEnd: () => void;
  readonly #onError: (error: unknown) => void;
  readonly #original: Methods = {};
  #phase: 'open' | 'holding' | 'passing' | 'abandoned' = 'open';
  #calls: (readonly [Name, unknown[]])[] = [];
  #heldBytes = 0;

  /** @param onError gets a failure, and sends an error page in the response's place */
  constructor(res: ServerResponse, work: Work, onEnd: () => void, onError: (error: unknown) => void) {
    this.#res = res;
    this.#work = work;
    this.#onEnd = onEnd;
    this.#onError = onError;
  }

  intercept(): void {
    makeCheapToExtend(this.#res);
    const methods = this.#res as unknown as Methods;
    for (const name of methodNames) {
      const method = methods[name];
      // The response to a WebSocket's handshake is an imitation, with few methods.
      if (method === undefined) continue;
      this.#original[name] = method;
      methods[name] = (...words) => this.#call(name, words);
    }
  }

  #call(name: Name, words: unknown[]): unknown {
    if (this.#phase === 'abandoned') return name === 'write' ? false : this.#res;
    if (this.#phase === 'open' && this.#mustWait(name)) void this.#settle();
    return this.#phase === 'holding' ? this.#hold(name, words) : this.#send(name, words);
  }

  /** After the headers, only the end waits, so that a logout during a stream is recorded. */
  #mustWait(name: Name): boolean {
    return (name === 'end' || (name !== 'flush' && !this.#res.headersSent)) && !this.#work.isSettled;
  }

  #hold(name: Name, words: unknown[]): unknown {
    // Middleware that finds no headers written asks for them before each write.
    const isRepeated = name === 'writeHead' ? this.#calls.length > 0 : this.#calls.at(-1)?.[0] === 'end';
    if (!isRepeated) this.#calls.push([name, words]);
    if (name !== 'write') return this.#res;
    this.#heldBytes += (words[0] as { length?: number } | undefined)?.length ?? 0;
    return this.#heldBytes < HELD_BYTES_MAX;
  }

  /** The original methods call each other through the response, and those calls must not wait. */
  #send(name: Name, words: unknown[]): unknown {
    const before = this.#phase;
    this.#phase = 'passing';
    try {
      const result = this.#original[name]?.apply(this.#res, words);
      if (name === 'end') this.#onEnd();
      return result;
    } finally {
      this.#phase = before;
    }
  }

  async #settle(): Promise<void> {
    this.#phase = 'holding';
    // A handler may call `next()` after its response, and Express would then begin a 404 in its place.
    Object.defineProperty(this.#res, 'headersSent', { configurable: true, value: true });
    try {
      await this.#work.settle().finally(() => Reflect.deleteProperty(this.#res, 'headersSent'));
      this.#release();
    } catch (error) {
      this.#abandon(error);
    }
  }

  #release(): void {
    const [calls, isWriterWaiting] = [this.#calls, this.#heldBytes >= HELD_BYTES_MAX];
    [this.#calls, this.#heldBytes, this.#phase] = [[], 0, 'open'];
    const results = calls.map(([name, words]) => this.#send(name, words));
    if (isWriterWaiting && !results.includes(false)) this.#res.emit('drain');
  }

  /** Later middleware, such as compression, has already begun the failed response, so the error page bypasses it. */
  #abandon(error: unknown): void {
    const res = this.#res;
    const { write } = this.#original;
    this.#phase = 'abandoned';
    this.#onEnd();
    if (!res.headersSent) for (const name of abandonedHeaders) res.removeHeader(name);
    res.statusCode = 500;
    // The handler may go on writing, before the error page has named its type, and after it has ended.
    const isErrorPage = (): boolean => !res.writableEnded && (res.headersSent || res.hasHeader('content-type'));
    Object.assign(res, this.#original, { write: (...words: unknown[]) => isErrorPage() && write?.apply(res, words) });
    res.on('error', () => {});
    this.#onError(error);
    for (const [, words] of this.#calls.splice(0)) {
      const callback = words.at(-1);
      if (typeof callback === 'function') process.nextTick(callback, error);
    }
  }
}
