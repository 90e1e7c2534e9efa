import type { HealthCheck } from '@holdfast/protocol';
import { many } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { sign } from './sign.ts';

/**
 * Lists the checks of `holdfast doctor` with their `notice`-level findings. More severe findings appear in the
 * dashboard's health banner instead. Checks that passed are collapsed into one line.
 */
export function checks(all: readonly HealthCheck[]): Child {
  const list = (some: readonly HealthCheck[]) => vnode('ul', { class: 'checks' }, ...some.map(check));
  const passed = all.filter(({ level }) => level === 'good');
  const summary = vnode('summary', {}, `${many(passed.length, 'check')} passed`);
  return vnode(
    'div',
    {},
    list(all.filter(({ level }) => level !== 'good')),
    passed.length > 0 && vnode('details', { class: 'passed' }, summary, list(passed)),
  );
}

function check({ name, level, summary, findings }: HealthCheck): Child {
  const notices = findings.filter((finding) => finding.level === 'notice');
  return vnode(
    'li',
    { 'data-level': level },
    sign(level),
    vnode('b', {}, name),
    vnode('div', {}, summary, ...notices.map(({ text }) => vnode('p', { class: 'below' }, text))),
  );
}
