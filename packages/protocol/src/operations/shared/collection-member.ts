import { bytes, members, type Part, rows } from '../../bytes/parts.ts';
import type { CollectionMember } from '../../collection.ts';

/** Scores are encoded as text, because the codec for numbers supports neither infinities nor -0. */
const score: Part<number> = {
  write: (value, to) => void to.push(Object.is(value, -0) ? '-0' : String(value)),
  read(from, name) {
    const value = Number(from.text(name));
    if (Number.isNaN(value)) throw from.wrong(name, 'a number');
    return value;
  },
};

export const collectionMembers = rows(members<CollectionMember>({ name: bytes, value: bytes, score }));
