import { count } from '../markup/figures.ts';
import { type Child, piece } from '../markup/piece.ts';

/** A shard of twice the average is as dark as it gets. */
const HEATS = 8;

/** One cell each, coloured by its distance from the average: an even cluster looks even. */
export function shards(sizes: readonly number[]): Child {
  const average = sizes.reduce((sum, size) => sum + size, 0) / sizes.length;
  return piece(
    'div',
    { class: 'shards', role: 'group', 'aria-label': 'Sessions by shard', 'data-arrows': true },
    ...sizes.map((size, shard) => {
      const told = `Shard ${shard}: ${count(size)} sessions${size === 0 ? '' : `, ${distance(size / average)}`}`;
      return piece('a', {
        href: `#/sessions?shard=${shard}`,
        'aria-label': told,
        'data-hint': told,
        'data-heat': size === 0 ? 0 : Math.max(1, Math.min(HEATS, Math.round((size / average) * (HEATS / 2)))),
        tabindex: shard === 0 ? 0 : -1,
      });
    }),
  );
}

function distance(ratio: number): string {
  const percent = Math.round(Math.abs(ratio - 1) * 100);
  return percent === 0 ? 'average' : `${percent}% ${ratio > 1 ? 'above' : 'below'} average`;
}

export function shardsTitle(sizes: readonly number[]): string {
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)];
  return `${sizes.length} shards, ${count(least)}${least === most ? '' : ` to ${count(most)}`} sessions each`;
}
