/**
 * A connection's replies keep their order, so other users would wait while a command reads and evicts thousands of one
 * user's records. That work therefore continues after the reply. If it fails, the user's next login starts it again.
 */
import { Requester } from '@holdfast/frontend';
import { isRequestError, problemOf } from '@holdfast/protocol';

/** The names of the jobs that are running in each node or proxy. */
const running = new WeakMap<Requester['service'], Set<string>>();

/** Starts a job with the caller's rights, unless one of this name is running. It outlasts the caller's connection. */
export function evictInBackground(
  { service, principal }: Requester,
  name: readonly string[],
  job: (requester: Requester) => Promise<unknown>,
): void {
  const [names, key] = [running.get(service) ?? new Set<string>(), JSON.stringify(name)];
  if (names.has(key)) return;
  running.set(service, names.add(key));
  void job(new Requester(service, principal))
    .catch((error: unknown) => {
      if (!isRequestError(error)) service.log('error', `login records could not be evicted: ${problemOf(error)}`);
    })
    .finally(() => names.delete(key));
}
