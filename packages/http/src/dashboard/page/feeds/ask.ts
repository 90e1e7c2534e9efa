/** How a node tells an error. */
export interface ErrorDocument {
  readonly error?: { readonly code: string; readonly message: string; readonly hint?: string | null };
}

/** Why something was not done, in the words of the node. */
export class Refusal extends Error {
  readonly code: string;
  /** May be empty. */
  readonly hint: string;

  constructor({ code, message, hint }: NonNullable<ErrorDocument['error']>) {
    super(message);
    this.code = code;
    this.hint = hint ?? '';
  }
}

/**
 * Asks the node that this page came from. Paths are relative, so the page also works below a path of a proxy.
 * @throws {Refusal}
 */
export async function ask(path: string, options: RequestInit = {}): Promise<Response> {
  const response = await fetch(path, options).catch(() => {
    options.signal?.throwIfAborted();
    throw new Refusal({ code: 'UNREACHABLE', message: 'this node is not responding' });
  });
  if (response.ok) return response;
  const { error } = (await response.json().catch(() => ({}))) as ErrorDocument;
  throw new Refusal(
    error ?? { code: 'INTERNAL', message: `unexpected response: HTTP ${response.status} ${response.statusText}` },
  );
}

/** Any error as one that can be shown. */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  return new Refusal({ code: 'INTERNAL', message: error instanceof Error ? error.message : String(error) });
}

/** With these a change may have been made, and only its answer is missing. */
const unknownOutcomes = ['OUTCOME_UNKNOWN', 'TIMEOUT', 'UNREACHABLE', 'INTERNAL'];

/** Of a change that failed: `ann is not logged out: …`. */
export function notDone(who: string, done: string, error: unknown): string {
  const { code, message } = refusalOf(error);
  if (unknownOutcomes.includes(code)) return `${who} may or may not be ${done}: ${message}. Try again.`;
  return `${who} is not ${done}: ${message}`;
}
