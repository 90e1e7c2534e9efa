import { limits, spellingsOf, utf8Bytes } from '@holdfast/protocol';

/**
 * The users that exist, and whose names look like this one.
 * @param seen further names to consider
 */
export async function similarUsers(
  user: string,
  exists: (other: string) => Promise<boolean>,
  seen: readonly string[] = [],
): Promise<string[]> {
  const others = spellingsOf(user, seen).filter((other) => utf8Bytes(other) <= limits.userBytesMax);
  const found = await Promise.all(others.map(exists));
  return others.filter((_, at) => found[at]);
}
