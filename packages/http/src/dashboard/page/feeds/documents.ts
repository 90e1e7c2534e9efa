import { ask, type ErrorDocument, Refusal } from './ask.ts';

/**
 * The documents of a stream of server-sent events, as they come. Unlike an `EventSource` it tells why it was refused.
 * @param silentMsMax after which the stream counts as broken: a machine that is cut off does not say so
 * @param onSign is called for whatever comes, also when there is no document in it
 * @throws {Refusal}
 */
export async function* documents<T>(
  path: string,
  silentMsMax: number,
  signal: AbortSignal,
  onSign: () => void = () => {},
): AsyncGenerator<T> {
  const silence = new AbortController();
  const fallSilent = () => silence.abort(new Refusal({ code: 'TIMEOUT', message: 'this node is not responding' }));
  let timer = setTimeout(fallSilent, silentMsMax);
  try {
    const response = await ask(path, { signal: AbortSignal.any([signal, silence.signal]) });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (;;) {
      const { done = true, value = '' } = (await reader?.read().catch(broken(signal, silence.signal))) ?? {};
      if (done) return;
      onSign();
      clearTimeout(timer);
      timer = setTimeout(fallSilent, silentMsMax);
      const lines = (rest + value).split(/\r?\n/);
      rest = lines.pop() ?? '';
      for (const line of lines) {
        // A node that cannot tell anything says so in a comment. Whoever asks again is told why.
        if (line.startsWith(':')) return;
        if (line.startsWith('data:')) yield read<T>(line.slice('data:'.length));
      }
    }
  } finally {
    clearTimeout(timer);
    silence.abort();
  }
}

/** @throws {Refusal} when the node ends its stream for a reason */
function read<T>(text: string): T {
  const { error, ...document } = JSON.parse(text) as T & ErrorDocument;
  if (error !== undefined) throw new Refusal(error);
  return document as T;
}

function broken(...signals: readonly AbortSignal[]): () => never {
  return () => {
    for (const signal of signals) signal.throwIfAborted();
    throw new Refusal({ code: 'UNREACHABLE', message: 'this node is not responding' });
  };
}
