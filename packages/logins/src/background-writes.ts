/**
 * The writes that continue after their command's reply, because a page should not wait for them, and nor should the other
 * users of its connection. If one fails, a later command starts it again.
 */
import { Threshold } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { isRequestError, problemOf } from '@holdfast/protocol';

/** Bounds the memory of a node or proxy whose reads succeed while its writes are stuck. */
const jobsMax = new Threshold('redis.loginBackgroundJobsMax', 1_000, [0, 2]);

/** The names of the jobs that are running in each node or proxy. */
const running = new WeakMap<Requester['service'], Set<string>>();

/**
 * Starts a job with the caller's rights, unless one of this name is running. It outlasts the caller's connection.
 * @returns false if too many jobs are running, so that this one was not started
 */
export function writeInBackground(
  { service, principal }: Requester,
  name: readonly string[],
  job: (requester: Requester) => Promise<unknown>,
): boolean {
  const [names, key] = [running.get(service) ?? new Set<string>(), JSON.stringify(name)];
  if (names.has(key)) return true;
  if (jobsMax.isReachedBy(names.size)) return false;
  running.set(service, names.add(key));
  void job(new Requester(service, principal))
    .catch((error: unknown) => {
      if (!isRequestError(error)) service.log('error', `a login record could not be updated: ${problemOf(error)}`);
    })
    .finally(() => names.delete(key));
  return true;
}
