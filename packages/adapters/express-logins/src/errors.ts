const statuses = { NOT_LOGGED_IN: 401, CONFIRMATION_NEEDED: 403, MISCONFIGURED: 500, UNAVAILABLE: 503 } as const;

const UNKNOWN_COMMAND =
  'the server does not know login records. Upgrade the proxy, or correct a URL that leads to Redis.';

/** Express responds with its `status`, unless the application handles it. */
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

/** Whether the server does not know a command or one of its options, and so has done nothing. */
export function isTooNew({ message }: Error): boolean {
  return message.includes('ERR syntax error') || message.includes(UNKNOWN_COMMAND);
}

/** Names the remedy for a command's failure. The failure is not attached, because it can quote a key or the token. */
export function explained(failure: unknown): LoginsError {
  if (failure instanceof LoginsError) return failure;
  const { message = '', code = '' } = failure as { readonly message?: string; readonly code?: string };
  if (/unknown command/i.test(message)) return misconfigured(UNKNOWN_COMMAND);
  if (/^(WRONGPASS|NOAUTH)/.test(message))
    return misconfigured('the token was refused. Put one from `holdfast token create NAME --role app` into the URL.');
  if (/^NOPERM/.test(message))
    return misconfigured(
      "the token may not do this. It needs the role app, and a scope that includes the URL's database and the prefix.",
    );
  const isReply = /^[A-Z]{3,} /.test(message);
  const problem = isReply
    ? `the server replied ${message}`
    : `cannot reach the server (${message || code || 'no reply'}). Check the URL, and that the proxy is running.`;
  return new LoginsError('UNAVAILABLE', `Holdfast logins: ${problem}`);
}
