/** Matches a URL, even if its `//` was normalized to `/`. A Windows drive letter does not count as a scheme. */
const url = /^([\w.+@-]{2,}:\/|(s3|gs|arn):)/i;
/** Matches rclone's `:backend:…` and `remote:bucket/…`, and scp's `user@host:…`, but not a time such as `12:30`. */
const remote = /^(:\w+[:,]|[\w.+-]{2,}:[a-z].*\/|[\w.-]+@[\w.-]+:(?!\d))/i;
const variable = /^\$[{(]?[A-Z_]/;

/**
 * Detects URLs and similar mistakes, which the file system would accept as relative paths, silently misplacing data.
 * @returns why the text is evidently not a local path, or undefined if it may be one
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
