/**
 * The reasons that the login packages give, and what they mean. A person can type the same words, which must not be shown
 * with that meaning. So the command line and the HTTP API send such a word with a space after it, and readers remove that
 * space. No package can send it, because Redis commands trim their reasons.
 */
export const packageReasons: ReadonlyMap<string, string> = new Map([
  ['logout', 'logged out'],
  ['other-device', "ended from another of the user's devices"],
  ['password-change', 'password changed'],
  ['account-deleted', 'account deleted'],
  ['replaced', 'another user logged in at this browser'],
  ['impersonation-end', 'the impersonation ended'],
  ['application', 'ended by the application'],
]);

/** The form in which a reason that does not come from a login package is sent and stored. */
export function escapeReason(reason: string): string {
  return packageReasons.has(reason) ? `${reason} ` : reason;
}

/** The reason as it was given. */
export function unescapeReason(stored: string | null): string | null {
  return stored?.endsWith(' ') && packageReasons.has(stored.slice(0, -1)) ? stored.slice(0, -1) : stored;
}
