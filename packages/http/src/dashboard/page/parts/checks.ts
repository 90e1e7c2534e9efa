import type { HealthCheck } from '@holdfast/protocol';
import { type Child, piece } from '../markup/piece.ts';
import { sign } from './sign.ts';

/** The checks of `holdfast doctor`, with their notices. More severe findings are already in the banner. */
export function checks(all: readonly HealthCheck[]): Child {
  return piece('ul', { class: 'checks' }, ...all.map(check));
}

function check({ name, level, summary, findings }: HealthCheck): Child {
  const notices = findings.filter((finding) => finding.level === 'notice');
  return piece(
    'li',
    { 'data-level': level },
    sign(level),
    piece('b', {}, name),
    piece('div', {}, summary, ...notices.map(({ text }) => piece('p', { class: 'below' }, text))),
  );
}
