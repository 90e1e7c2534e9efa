/** Runs a node in a worker thread, because the main thread's heap limits cannot be changed after startup. */

import { Worker } from 'node:worker_threads';
import type { SecretsReload } from '@holdfast/node';
import { type BackupStatus, type Failure, RequestError } from '@holdfast/protocol';
import type { NodeSettings, StartedNode } from './io.ts';
import { tuneV8, YOUNG_GENERATION_MB } from './v8-tuning.ts';

/** The settings that can be cloned to the worker. Functions and signals cannot, so messages replace them. */
export type ThreadSettings = Omit<NodeSettings, 'log' | 'signal' | 'watchRootSecrets'>;
export type ToThread =
  | { readonly type: 'abort' }
  | { readonly type: 'stop' }
  | { readonly type: 'secrets'; readonly reload: SecretsReload }
  | { readonly type: 'backup'; readonly status: BackupStatus };
export type FromThread =
  | { readonly type: 'ready'; readonly node: NodeInfo }
  | { readonly type: 'failed'; readonly error: ThreadError }
  | { readonly type: 'stopped'; readonly error: ThreadError | undefined }
  | { readonly type: 'log'; readonly entry: Parameters<NodeSettings['log']> };

type NodeInfo = Pick<StartedNode, 'name' | 'peerId' | 'address' | 'advertised' | 'clusterId' | 'http' | 'redis'>;

export interface ThreadError {
  readonly message: string;
  readonly stack: string | undefined;
  /** Set if the error was a `RequestError`. */
  readonly failure: Failure | undefined;
}

/** @throws {RequestError} if the node refuses to start */
export function startNodeThread({ log, signal, watchRootSecrets, ...settings }: NodeSettings): Promise<StartedNode> {
  tuneV8();
  const worker = new Worker(new URL('./node-thread-main.js', import.meta.url), {
    workerData: settings satisfies ThreadSettings,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
  });
  const send = (message: ToThread) => worker.postMessage(message);
  signal?.addEventListener('abort', () => send({ type: 'abort' }));
  watchRootSecrets?.((reload) => send({ type: 'secrets', reload }));

  let fail: (error: Error) => void = () => {};
  const failed = new Promise<Error>((resolve) => {
    fail = resolve;
  });
  const ended = new Promise<Error | undefined>((resolve) => {
    worker.once('error', resolve);
    worker.once('exit', (code) =>
      resolve(code === 0 ? undefined : new Error(`the node's thread exited with code ${code}`)),
    );
  });
  return new Promise((resolve, reject) => {
    void ended.then((error) => {
      const problem = error ?? new Error("the node's thread has exited");
      reject(problem);
      fail(problem);
    });
    worker.on('message', (message: FromThread) => {
      if (message.type === 'log') log(...message.entry);
      else if (message.type === 'ready') {
        const tellBackup = (status: BackupStatus) => send({ type: 'backup', status });
        resolve({ ...message.node, failed, stop: () => stop(worker, send, ended), tellBackup });
      } else if (message.type === 'failed') {
        const error = asError(message.error);
        reject(error);
        fail(error);
      }
    });
  });
}

async function stop(worker: Worker, send: (message: ToThread) => void, ended: Promise<unknown>): Promise<void> {
  const stopped = new Promise<ThreadError | undefined>((resolve) => {
    worker.on('message', (message: FromThread) => {
      if (message.type === 'stopped') resolve(message.error);
    });
    void ended.then(() => resolve(undefined));
  });
  send({ type: 'stop' });
  const error = await stopped;
  await worker.terminate();
  if (error !== undefined) throw asError(error);
}

function asError({ message, stack, failure }: ThreadError): Error {
  if (failure !== undefined) return new RequestError(failure);
  const error = new Error(message);
  if (stack !== undefined) error.stack = stack;
  return error;
}
