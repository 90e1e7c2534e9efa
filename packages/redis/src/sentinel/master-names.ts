/** Unauthenticated clients may choose names, and each name is one more event for every subscriber. */
const namesMax = 32;

/** Whether events and INFO can carry the name: they separate their fields with spaces, commas and `=`. */
export function isMasterName(name: string): boolean {
  return /^[^\s\p{C},=]{1,128}$/u.test(name);
}

/**
 * The names by which clients know the master. Nodes share them, because a client may ask one Sentinel and subscribe at
 * another. None is ever displaced, so that the exchange comes to rest and no client can remove the name of another.
 */
export class MasterNames {
  readonly all: string[] = [];

  add(name: string): void {
    if (this.all.length < namesMax && isMasterName(name) && !this.all.includes(name)) this.all.push(name);
  }
}
