/** A URL, also after its slashes were merged. One letter is a drive of Windows. */
const url = /^([\w.+@-]{2,}:\/|(s3|gs|arn):)/i;
/** `:backend:…` and `remote:bucket/…` of rclone, and `user@host:…` of scp. A colon before a digit may be that of a time. */
const remote = /^(:\w+[:,]|[\w.+-]{2,}:[a-z].*\/|[\w.-]+@[\w.-]+:(?!\d))/i;
const variable = /^\$[{(]?[A-Z_]/;

/**
 * The file system would take any of these for a relative path, and store data where nobody looks for it.
 * @returns why the text is evidently no local path, or undefined if it may be one
 */
export function pathProblem(path: string): string | undefined {
  const cause = causeOf(path);
  if (cause === undefined) return undefined;
  const shown = path.replace(/\/\/.*@/, '//***@');
  const local = `./${shown.replace(/\/+/g, '/')}`;
  return `${shown} ${cause}; to reach data already written to it, use ${local} from the same working directory`;
}

function causeOf(path: string): string | undefined {
  if (url.test(path) || remote.test(path)) return 'is not a local path';
  if (variable.test(path)) return 'contains a variable that was not expanded';
  return path === '-' ? 'is a stream, not a path' : undefined;
}
