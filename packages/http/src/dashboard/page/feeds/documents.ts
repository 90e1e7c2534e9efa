import { ApiError, callApi, type ErrorDocument } from './call-api.ts';

/**
 * Yields the JSON documents of a server-sent event stream. Unlike `EventSource`, it reports why a request failed.
 * @param silentMsMax idle time after which the stream counts as broken, since a partition closes no connection
 * @param onPosition called with the ID from which the stream can resume. The node also sends IDs without a document
 * @throws {ApiError}
 */
export async function* documents<T>(
  path: string,
  silentMsMax: number,
  signal: AbortSignal,
  onPosition: (id: string) => void = () => {},
): AsyncGenerator<T> {
  const silence = new AbortController();
  const fallSilent = () => silence.abort(new ApiError({ code: 'TIMEOUT', message: 'this node is not responding' }));
  let timer = setTimeout(fallSilent, silentMsMax);
  try {
    const response = await callApi(path, { signal: AbortSignal.any([signal, silence.signal]) });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let [rest, id] = ['', ''];
    for (;;) {
      const { done = true, value = '' } = (await reader?.read().catch(broken(signal, silence.signal))) ?? {};
      if (done) return;
      clearTimeout(timer);
      timer = setTimeout(fallSilent, silentMsMax);
      const lines = (rest + value).split(/\r?\n/);
      rest = lines.pop() ?? '';
      for (const line of lines) {
        // The node sends a comment line when it fails to build a document. End the stream: the caller then makes a new
        // request, whose response reports the error.
        if (line.startsWith(':')) return;
        if (line.startsWith('id:')) id = line.slice('id:'.length).trim();
        // An ID counts only once its event is complete.
        if (line === '' && id !== '') onPosition(id);
        if (line.startsWith('data:')) yield read<T>(line.slice('data:'.length));
      }
    }
  } finally {
    clearTimeout(timer);
    silence.abort();
  }
}

/** @throws {ApiError} if the node ends the stream with an error document */
function read<T>(text: string): T {
  const { error, ...document } = JSON.parse(text) as T & ErrorDocument;
  if (error !== undefined) throw new ApiError(error);
  return document as T;
}

function broken(...signals: readonly AbortSignal[]): () => never {
  return () => {
    for (const signal of signals) signal.throwIfAborted();
    throw new ApiError({ code: 'UNREACHABLE', message: 'this node is not responding' });
  };
}
