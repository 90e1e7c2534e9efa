/** Finds the environment variables that look like settings, but are not. */
import type { Io } from './io.ts';

/** These cause no warning. They are for client commands, HAProxy, install scripts or tests in the same environment. */
const forOtherPrograms = /^HOLDFAST_(NODE|TOKEN_FILE|REDIS_URL|MONITOR_TOKEN|VERSION|TEST_\w+)$/;
/** Matches the variables, as `NAME=value`, that Kubernetes sets for each Service whose name begins with holdfast. */
const serviceLink = /^\w+_(SERVICE_(HOST|PORT)\w*=|PORT_\d+_(TCP|UDP|SCTP)\w*=|PORT=(tcp|udp|sctp):)/;
const TYPOS_MAX = 2;

/** Returns a warning for each unknown HOLDFAST_* variable. It omits the value, which may be a secret. */
export function unknownVariables(env: Io['env'], known: readonly string[]): string[] {
  return Object.entries(env).flatMap(([name, value]) => {
    if (!value || !/^HOLDFAST_/i.test(name) || known.includes(name)) return [];
    if (forOtherPrograms.test(name) || serviceLink.test(`${name}=${value}`)) return [];
    const meant = nearest(name.toUpperCase(), known);
    return `${name} is not a known setting, and is ignored${meant === undefined ? '' : ` (did you mean ${meant}?)`}`;
  });
}

/** Returns the closest known name that differs by a few typos, or by added or omitted words. */
function nearest(name: string, known: readonly string[]): string | undefined {
  const hasWordsOf = (whole: string, part: string) => part.split('_').every((word) => whole.includes(word));
  return known
    .filter((other) => editDistance(name, other) <= TYPOS_MAX || hasWordsOf(name, other) || hasWordsOf(other, name))
    .sort((left, right) => editDistance(name, left) - editDistance(name, right))[0];
}

function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (const letter of from) {
    let [left, diagonal] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
    row = row.map((above, index) => {
      left = Math.min(left + 1, above + 1, diagonal + (letter === to[index - 1] ? 0 : 1));
      diagonal = above;
      return left;
    });
  }
  return row[to.length] ?? 0;
}
