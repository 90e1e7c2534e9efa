const statuses = { NOT_LOGGED_IN: 401, CONFIRMATION_NEEDED: 403, MISCONFIGURED: 500, UNAVAILABLE: 503 } as const;

/** What Node.js, node-redis and ioredis say about a connection that has failed or closed. */
const networkFailure =
  /\bE(CONN[A-Z]+|HOST[A-Z]+|NET[A-Z]+|NOTFOUND|AI_AGAIN|PIPE|TIMEDOUT)\b|closed|disconnect|offline|timeout|retries/i;

/** Its `status` is the HTTP status to respond with, as Express does unless the application handles it. */
export class LoginsError extends Error {
  override readonly name = 'LoginsError';
  readonly code: 'NOT_LOGGED_IN' | 'CONFIRMATION_NEEDED' | 'MISCONFIGURED' | 'UNAVAILABLE';
  readonly status: number;

  constructor(code: LoginsError['code'], message: string) {
    super(message);
    this.code = code;
    this.status = statuses[code];
  }
}

export function misconfigured(problem: string): LoginsError {
  return new LoginsError('MISCONFIGURED', `Holdfast logins: ${problem}`);
}

export function unavailable(problem: string): LoginsError {
  return new LoginsError('UNAVAILABLE', `Holdfast logins: ${problem}`);
}

export function loginEnded(): LoginsError {
  return new LoginsError('NOT_LOGGED_IN', 'This login has ended.');
}

function textOf(failure: unknown): string {
  const { message = '', code = '' } = failure as { readonly message?: string; readonly code?: string };
  return message || code || String(failure?.constructor.name);
}

const isReply = (text: string): boolean => /^[A-Z]{3,} /.test(text);

export function isNetworkFailure(failure: unknown): boolean {
  return !(failure instanceof LoginsError) && !isReply(textOf(failure)) && networkFailure.test(textOf(failure));
}

/** Names the remedy for a command's failure. The failure is not attached, because it can quote a key or the token. */
export function explained(failure: unknown): LoginsError {
  if (failure instanceof LoginsError) return failure;
  const message = textOf(failure);
  if (message.startsWith('NOLOGIN')) return loginEnded();
  if (/unknown command|^ERR syntax error/i.test(message))
    return misconfigured(
      'the server does not know this command on login records. Upgrade the proxies before the packages, or correct a URL that leads to Redis.',
    );
  if (/^(WRONGPASS|NOAUTH)/.test(message))
    return misconfigured('the token was refused. Put one from `holdfast token create NAME --role app` into the URL.');
  if (/^NOPERM/.test(message))
    return misconfigured(
      "the token may not do this. It needs the role app, and a scope that includes the URL's database and the prefix.",
    );
  if (isNetworkFailure(failure))
    return unavailable(`cannot reach the server (${message}). Check the URL, and that the proxy is running.`);
  return unavailable(isReply(message) ? `the server replied ${message}` : `the Redis client failed: ${message}`);
}
