/**
 * A user's ID must match exactly, so a search misses a name that only looks the same.
 *
 * The dashboard's script includes this file, so it imports nothing.
 */

/** How similar users differ, for messages. */
export const SIMILAR_USERS_DIFFER = 'differs only in letter case, white space or Unicode form';

/** The name without what a reader cannot see: surrounding white space, invisible characters and decomposed accents. */
export function plainName(user: string): string {
  return user
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .trim()
    .normalize('NFC');
}

/**
 * The other names that this one may have been meant as.
 * @param seen names that are known to exist. Those that are similar are included
 */
export function spellingsOf(user: string, seen: readonly string[] = []): string[] {
  const plain = plainName(user);
  const folded = plain.toLowerCase();
  const cases = [plain, folded, plain.toUpperCase(), folded.replace(/^./u, (first) => first.toUpperCase())];
  const spellings = new Set([
    user.trim(),
    ...cases.flatMap((name) => [name, name.normalize('NFD')]),
    ...[' ', '\r', '\n'].map((space) => plain + space),
    ...seen.filter((other) => plainName(other).toLowerCase() === folded),
  ]);
  return [...spellings].filter((other) => other !== user && other !== '');
}
