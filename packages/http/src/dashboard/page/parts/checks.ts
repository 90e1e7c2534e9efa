import type { HealthCheck } from '@holdfast/protocol';
import { many } from '../markup/figures.ts';
import { type Child, piece } from '../markup/piece.ts';
import { sign } from './sign.ts';

/**
 * The checks of `holdfast doctor`, with their notices. More severe findings are already in the banner. Those that passed
 * are folded into one line.
 */
export function checks(all: readonly HealthCheck[]): Child {
  const list = (some: readonly HealthCheck[]) => piece('ul', { class: 'checks' }, ...some.map(check));
  const passed = all.filter(({ level }) => level === 'good');
  const summary = piece('summary', {}, `${many(passed.length, 'check')} passed`);
  return piece(
    'div',
    {},
    list(all.filter(({ level }) => level !== 'good')),
    passed.length > 0 && piece('details', { class: 'passed' }, summary, list(passed)),
  );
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
